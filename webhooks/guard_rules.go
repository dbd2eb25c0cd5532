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

// workloadUpdate is an update of a workload, reduced to what the guard looks at.
type workloadUpdate struct {
	field stampField
	restartAtTiming
	// old and updated are the stamps before and after, nil if there is none.
	old, updated *string
	// byKICK is true if KICK is the writer. exempt is true if the writer may restart any workload.
	byKICK, exempt bool
	// stampIsNow is true if the value is the current time, as kubectl writes it. No revision carries such a value yet.
	stampIsNow bool
	// templateChanged is true if the Pod template changes in more than the stamp. declared is true if the stamp comes from an applied manifest.
	templateChanged, fromManifest bool
	// flaggerPromotion is true if Flagger copies the template of its target to the primary.
	flaggerPromotion bool
	// guards are the policies that select the workload.
	guards []policy.Policy
	// past is read only where the verdict depends on it.
	stampHistory
	historyRead bool
	// templateUser is looked up only for a foreign restart. It is nil if the workload runs its own template.
	templateUser *templateUser
}

// rule names the reason of a verdict.
type rule string

// The rules, in the order in which they are asked.
const (
	// ruleUnchanged: the stamp keeps its value.
	ruleUnchanged rule = "Unchanged"
	// ruleRemoved: the stamp is removed, as when a manifest without it replaces the workload.
	ruleRemoved rule = "Removed"
	// ruleOwnAccount: it is KICK's stamp.
	ruleOwnAccount rule = "OwnAccount"
	// ruleExempt: the writer is listed by --guard-exempt-users or --guard-exempt-groups.
	ruleExempt rule = "Exempt"
	// ruleNotGuarded: no policy manages the workload, or the guard is Off.
	ruleNotGuarded rule = "NotGuarded"
	// ruleEarlier: the restartAt of a Rollout goes back to a date that was due already, as when a manifest holds an old one.
	ruleEarlier rule = "Earlier"
	// rulePromoted: Flagger has written the copies of the sources already, so a refusal would leave the old template on new content.
	rulePromoted rule = "Promoted"
	// ruleKnownRevision: a revision of the workload carries the value; this is how a rollback writes.
	ruleKnownRevision rule = "KnownRevision"
	// ruleDisplaced: KICK has overwritten the value on this workload, and a manifest that still holds it is applied again.
	ruleDisplaced rule = "Displaced"
	// ruleCopied: a new template brings a stamp of KICK's along, as when a tool promotes a canary.
	ruleCopied rule = "Copied"
	// ruleNewTemplate: the write replaces the Pods even without its stamp.
	ruleNewTemplate rule = "NewTemplate"
	// ruleDeclared: under Redirect, a manifest holds the stamp. Without the stamp the workload would differ from its manifest for good.
	ruleDeclared rule = "Declared"
	// ruleScheduled: under Redirect, restartAt lies in the future. KICK would restart sooner than the writer has asked.
	ruleScheduled rule = "Scheduled"
	// ruleTemplateOnly: another workload runs the template, and no policy guards that one.
	ruleTemplateOnly rule = "TemplateOnly"
	// ruleForeignRestart: none of the above. Somebody restarts a workload that KICK manages.
	ruleForeignRestart rule = "ForeignRestart"
)

// action is the guard's action on a write.
type action int

const (
	allow action = iota
	warn
	deny
	// redirect replaces the stamp by a wish.
	redirect
	// keepOwnStamp leaves KICK's stamp in place of the value that it has displaced.
	keepOwnStamp
	// readHistory asks the caller to read the history and call judge again.
	readHistory
)

// guardResult is the answer to a write, with the rule and the policy behind it.
type guardResult struct {
	action action
	rule   rule
	policy policy.Policy
	// isDeploy is true if a refused write is more than a restart: it applies a manifest or changes the Pod template.
	isDeploy bool
	// field is where the stamp of a foreign restart stands.
	field stampField
	// templateUser is the workload to restart instead of the written one, if any.
	templateUser workload.Key
}

// checkUpdate applies the rules to an update of a workload.
func checkUpdate(w workloadUpdate) guardResult {
	strictest, guarded := policy.StrictestGuard(w.guards)
	switch {
	case ptr.Equal(w.old, w.updated):
		return guardResult{rule: ruleUnchanged}
	case w.updated == nil:
		return guardResult{rule: ruleRemoved}
	case w.byKICK:
		return guardResult{rule: ruleOwnAccount}
	case w.exempt:
		return guardResult{rule: ruleExempt}
	case !guarded || strictest.Guard == v1alpha1.GuardOff:
		return guardResult{rule: ruleNotGuarded, policy: strictest}
	case w.alreadyDue:
		return guardResult{rule: ruleEarlier, policy: strictest}
	case w.flaggerPromotion:
		return guardResult{rule: rulePromoted, policy: strictest}
	case !w.historyRead && !w.stampIsNow:
		return guardResult{action: readHistory}
	case w.reappliesManifest && !w.templateChanged && w.restoresOverwritten() && strictest.Guard != v1alpha1.GuardWarn:
		return guardResult{action: keepOwnStamp, rule: ruleDisplaced, policy: strictest}
	case slices.Contains(w.revisionStamps, *w.updated):
		return guardResult{rule: ruleKnownRevision, policy: strictest}
	case w.restoresOverwritten():
		return guardResult{rule: ruleDisplaced, policy: strictest}
	case w.writtenByKICK && w.templateChanged:
		return guardResult{rule: ruleCopied, policy: strictest}
	case w.templateUser != nil:
		return checkReferencedDeployment(w)
	default:
		decision := checkDirectRestart(w, strictest)
		decision.field = w.field
		return decision
	}
}

// restoresOverwritten reports whether a displaced value comes back. By itself it may only take the place of KICK's stamp. That can happen once for
// each restart by KICK, like the removal of the stamp. Otherwise two displaced values could take turns, and restart at will.
func (w workloadUpdate) restoresOverwritten() bool {
	return w.overwrittenBy != "" && (w.templateChanged || w.old != nil && *w.old == w.overwrittenBy)
}

// checkDirectRestart applies the deciding policy to a foreign restart.
func checkDirectRestart(w workloadUpdate, strictest policy.Policy) guardResult {
	// Rancher writes its annotation with ordinary edits. A policy that only restricts yields to Redirect, which allows a deploy, so it
	// must not refuse that deploy beside a more lenient guard.
	allowsDeploys := strictest.Guard == v1alpha1.GuardRedirect || strictest.RestrictOnly || w.field == registration.RancherAnnotation
	switch {
	case w.templateChanged && allowsDeploys:
		return guardResult{rule: ruleNewTemplate, policy: strictest}
	case strictest.Guard == v1alpha1.GuardWarn:
		return guardResult{action: warn, rule: ruleForeignRestart, policy: strictest}
	case strictest.Guard != v1alpha1.GuardRedirect:
		return guardResult{action: deny, rule: ruleForeignRestart, policy: strictest, isDeploy: w.templateChanged || w.fromManifest}
	case w.fromManifest:
		return guardResult{action: deny, rule: ruleDeclared, policy: strictest}
	case w.inFuture:
		return guardResult{action: deny, rule: ruleScheduled, policy: strictest}
	default:
		return guardResult{action: redirect, rule: ruleForeignRestart, policy: strictest}
	}
}

// nowTolerance is how far a new restartedAt may lie from now. kubectl drops the fraction of a second, and clocks differ a little.
const nowTolerance = 2 * time.Second

// isCurrentSecond reports whether a value names the present moment in whole seconds, as kubectl writes it. The stamps of KICK have a
// fraction, so that a rollback to one of them is never taken for a new restart, however soon it comes.
func isCurrentSecond(value *string, now time.Time) bool {
	at, err := time.Parse(time.RFC3339Nano, ptr.Deref(value, ""))
	return err == nil && at.Nanosecond() == 0 && now.Sub(at).Abs() <= nowTolerance
}
