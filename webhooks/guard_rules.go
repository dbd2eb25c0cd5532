package webhooks

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// workloadUpdate holds the facts about an update of a workload that checkUpdate needs. A stamp is the value that triggers a restart: the
// restartedAt annotation, the annotation of a restart button, or spec.restartAt of an Argo Rollout.
type workloadUpdate struct {
	field stampField
	restartAtTiming
	// old and updated are the stamps before and after the update, nil if there is none.
	old, updated *string
	// byKICK is true if KICK makes the update. exempt is true if the user may restart any workload.
	byKICK, exempt bool
	// byLocalAccount is true for a service account of the workload's namespace. The editors of that namespace can act as that account.
	byLocalAccount bool
	// frozenForNamespace is true while a policy with overrideRight: Cluster blocks restarts.
	frozenForNamespace bool
	// stampIsNow is true if the new stamp is the current time, as kubectl writes it. No revision can have such a value yet.
	stampIsNow bool
	// templateChanged is true if the Pod template changes in more than the stamp. fromManifest is true if the stamp comes from an applied
	// manifest.
	templateChanged, fromManifest bool
	// flaggerPromotion is true if Flagger copies the template of its target to the primary.
	flaggerPromotion bool
	// guards are the policies that select the workload.
	guards []policy.Policy
	// stampHistory is read only if the result depends on it.
	stampHistory
	historyRead bool
	// templateUser is looked up only for a direct restart. It is nil if the workload runs its own Pod template.
	templateUser *templateUser
}

// rule is the reason for a result.
type rule string

// The rules, in the order in which they are checked.
const (
	// ruleUnchanged: the stamp keeps its value.
	ruleUnchanged rule = "Unchanged"
	// ruleRemoved: the stamp is removed, as when a manifest without it replaces the workload.
	ruleRemoved rule = "Removed"
	// ruleOwnAccount: KICK sets the stamp.
	ruleOwnAccount rule = "OwnAccount"
	// ruleExempt: the user is listed in --guard-exempt-users or --guard-exempt-groups.
	ruleExempt rule = "Exempt"
	// ruleNotGuarded: no policy manages the workload, or the guard mode is Off.
	ruleNotGuarded rule = "NotGuarded"
	// ruleEarlier: restartAt of an Argo Rollout goes back to a time that was already due, as when a manifest contains an old value.
	ruleEarlier rule = "Earlier"
	// rulePromoted: Flagger has already written the copies of the sources, so a denial would leave the old template with new content.
	rulePromoted rule = "Promoted"
	// ruleKnownRevision: a revision of the workload has the value, as in a rollback.
	ruleKnownRevision rule = "KnownRevision"
	// ruleDisplaced: KICK has overwritten the value on this workload, and a manifest that still contains the value is applied again.
	ruleDisplaced rule = "Displaced"
	// ruleCopied: a new template includes a stamp that KICK wrote, as when a tool promotes a canary.
	ruleCopied rule = "Copied"
	// ruleNewTemplate: the update replaces the Pods even without its stamp.
	ruleNewTemplate rule = "NewTemplate"
	// ruleDeclared: under Redirect, the stamp is in a manifest. Without the stamp, the workload would always differ from its manifest.
	ruleDeclared rule = "Declared"
	// ruleScheduled: under Redirect, restartAt is in the future. KICK would restart sooner than the user has asked.
	ruleScheduled rule = "Scheduled"
	// ruleTemplateOnly: another workload runs the Pod template, and no policy guards that other workload.
	ruleTemplateOnly rule = "TemplateOnly"
	// ruleForeignRestart: none of the above. A user or tool directly restarts a workload that KICK manages.
	ruleForeignRestart rule = "ForeignRestart"
)

// action is what the webhooks do with an update.
type action int

const (
	allow action = iota
	warn
	deny
	// redirect replaces the stamp with the annotation of a redirected restart.
	redirect
	// keepOwnStamp keeps KICK's stamp, and drops the value that KICK has overwritten before.
	keepOwnStamp
	// readHistory asks the caller to read the stampHistory and call checkUpdate again.
	readHistory
)

// guardResult is the action for an update, with the rule and the policy that decided it.
type guardResult struct {
	action action
	rule   rule
	policy policy.Policy
	// isDeploy is true if a denied update is more than a restart: it applies a manifest or changes the Pod template.
	isDeploy bool
	// field is the field that contains the stamp of a direct restart.
	field stampField
	// templateUser is the workload to restart instead of the updated workload, if any.
	templateUser workload.Key
}

// checkUpdate applies the rules to an update of a workload.
func checkUpdate(u workloadUpdate) guardResult {
	strictest, guarded := policy.StrictestGuard(u.guards)
	onlyReapplies := u.reappliesManifest && !u.templateChanged && u.restoresOverwritten()
	exemptionVoid := u.byLocalAccount && u.frozenForNamespace
	switch {
	case ptr.Equal(u.old, u.updated):
		return guardResult{rule: ruleUnchanged}
	case u.updated == nil:
		return guardResult{rule: ruleRemoved}
	case u.byKICK:
		return guardResult{rule: ruleOwnAccount}
	case u.exempt && !exemptionVoid:
		return guardResult{rule: ruleExempt}
	case !guarded || strictest.Guard == v1alpha1.GuardOff:
		return guardResult{rule: ruleNotGuarded, policy: strictest}
	case u.alreadyDue:
		return guardResult{rule: ruleEarlier, policy: strictest}
	case u.flaggerPromotion:
		return guardResult{rule: rulePromoted, policy: strictest}
	case !u.historyRead && !u.stampIsNow:
		return guardResult{action: readHistory}
	case onlyReapplies && strictest.Guard != v1alpha1.GuardWarn:
		return guardResult{action: keepOwnStamp, rule: ruleDisplaced, policy: strictest}
	case slices.Contains(u.revisionStamps, *u.updated):
		return guardResult{rule: ruleKnownRevision, policy: strictest}
	case u.restoresOverwritten():
		return guardResult{rule: ruleDisplaced, policy: strictest}
	case u.writtenByKICK && u.templateChanged:
		return guardResult{rule: ruleCopied, policy: strictest}
	case u.templateUser != nil:
		return checkReferencedDeployment(u)
	default:
		result := checkDirectRestart(u, strictest)
		result.field = u.field
		return result
	}
}

// restoresOverwritten reports whether a value that KICK has overwritten is written again. Without a new template, the value may only
// replace KICK's stamp. That can happen once for each restart by KICK, like the removal of the stamp. Otherwise a user could alternate
// between two overwritten values, and restart at any time.
func (u workloadUpdate) restoresOverwritten() bool {
	if u.overwrittenBy == "" {
		return false
	}
	replacesOwnStamp := u.old != nil && *u.old == u.overwrittenBy
	return u.templateChanged || replacesOwnStamp
}

// checkDirectRestart applies the strictest policy to a direct restart, such as kubectl rollout restart.
func checkDirectRestart(u workloadUpdate, strictest policy.Policy) guardResult {
	_, byButton := registration.RestartButtonOf(u.field)
	// Rancher writes its annotation with ordinary edits. A restrict-only policy gives way to Redirect, which allows a deploy, so that
	// policy must not deny the deploy when it is combined with a more lenient guard mode.
	allowsDeploys := strictest.Guard == v1alpha1.GuardRedirect || strictest.RestrictOnly || byButton
	switch {
	case u.templateChanged && allowsDeploys:
		return guardResult{rule: ruleNewTemplate, policy: strictest}
	case strictest.Guard == v1alpha1.GuardWarn:
		return guardResult{action: warn, rule: ruleForeignRestart, policy: strictest}
	case strictest.Guard != v1alpha1.GuardRedirect:
		return guardResult{action: deny, rule: ruleForeignRestart, policy: strictest, isDeploy: u.templateChanged || u.fromManifest}
	case u.fromManifest:
		return guardResult{action: deny, rule: ruleDeclared, policy: strictest}
	case u.inFuture:
		return guardResult{action: deny, rule: ruleScheduled, policy: strictest}
	default:
		return guardResult{action: redirect, rule: ruleForeignRestart, policy: strictest}
	}
}

// nowTolerance is how far a new restartedAt may differ from now. kubectl drops the fraction of a second, and clocks differ a little.
const nowTolerance = 2 * time.Second

// isCurrentSecond reports whether a value is the current time in whole seconds, as kubectl writes it. KICK's stamps have a fraction, so
// that even an immediate rollback to such a stamp is never mistaken for a new restart.
func isCurrentSecond(value *string, now time.Time) bool {
	at, err := time.Parse(time.RFC3339Nano, ptr.Deref(value, ""))
	return err == nil && at.Nanosecond() == 0 && now.Sub(at).Abs() <= nowTolerance
}
