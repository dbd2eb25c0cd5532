package webhooks

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/webhooks/registration"
)

// write is an update of a workload, reduced to what the guard looks at.
type write struct {
	place place
	timing
	// old and updated are the stamps before and after, nil if there is none.
	old, updated *string
	// own is true if KICK is the writer. exempt is true if the writer may restart any workload.
	own, exempt bool
	// momentary is true if the value is the current time, as kubectl writes it. No revision carries such a value yet.
	momentary bool
	// rolls is true if the Pod template changes in more than the stamp. declared is true if the stamp comes from an applied manifest.
	rolls, declared bool
	// promoted is true if Flagger copies the template of its target to the primary.
	promoted bool
	// guards are the policies that select the workload.
	guards []policy.Policy
	// past is read only where the verdict depends on it.
	past
	historyRead bool
	// runner is looked up only for a foreign restart. It is nil if the workload runs its own template.
	runner *runner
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

// effect is the guard's action on a write.
type effect int

const (
	allow effect = iota
	warn
	deny
	// redirect replaces the stamp by a wish.
	redirect
	// keep leaves KICK's stamp in place of the value that it has displaced.
	keep
	// readHistory asks the caller to read the history and call judge again.
	readHistory
)

// verdict is the answer to a write, with the rule and the policy behind it.
type verdict struct {
	effect effect
	rule   rule
	policy policy.Policy
	// deploy is true if a refused write is more than a restart: it applies a manifest or changes the Pod template.
	deploy bool
	// place is where the stamp of a foreign restart stands.
	place place
	// runner is the workload to restart instead of the written one, if any.
	runner workload.Key
}

// judge applies the rules to an update of a workload.
func judge(w write) verdict {
	deciding, guarded := policy.Strictest(w.guards)
	switch {
	case ptr.Equal(w.old, w.updated):
		return verdict{rule: ruleUnchanged}
	case w.updated == nil:
		return verdict{rule: ruleRemoved}
	case w.own:
		return verdict{rule: ruleOwnAccount}
	case w.exempt:
		return verdict{rule: ruleExempt}
	case !guarded || deciding.Guard == v1alpha1.GuardOff:
		return verdict{rule: ruleNotGuarded, policy: deciding}
	case w.earlier:
		return verdict{rule: ruleEarlier, policy: deciding}
	case w.promoted:
		return verdict{rule: rulePromoted, policy: deciding}
	case !w.historyRead && !w.momentary:
		return verdict{effect: readHistory}
	case w.reapplies && !w.rolls && w.returns() && deciding.Guard != v1alpha1.GuardWarn:
		return verdict{effect: keep, rule: ruleDisplaced, policy: deciding}
	case slices.Contains(w.history, *w.updated):
		return verdict{rule: ruleKnownRevision, policy: deciding}
	case w.returns():
		return verdict{rule: ruleDisplaced, policy: deciding}
	case w.issued && w.rolls:
		return verdict{rule: ruleCopied, policy: deciding}
	case w.runner != nil:
		return judgeLent(w)
	default:
		decision := judgeForeign(w, deciding)
		decision.place = w.place
		return decision
	}
}

// returns reports whether a displaced value comes back. By itself it may only take the place of KICK's stamp. That can happen once for
// each restart by KICK, like the removal of the stamp. Otherwise two displaced values could take turns, and restart at will.
func (w write) returns() bool {
	return w.displacedBy != "" && (w.rolls || w.old != nil && *w.old == w.displacedBy)
}

// judgeForeign applies the deciding policy to a foreign restart.
func judgeForeign(w write, deciding policy.Policy) verdict {
	// Rancher writes its annotation with ordinary edits. A policy that only restricts yields to Redirect, which allows a deploy, so it
	// must not refuse that deploy beside a more lenient guard.
	allowsDeploys := deciding.Guard == v1alpha1.GuardRedirect || deciding.OnlyRestrains || w.place == registration.RancherAnnotation
	switch {
	case w.rolls && allowsDeploys:
		return verdict{rule: ruleNewTemplate, policy: deciding}
	case deciding.Guard == v1alpha1.GuardWarn:
		return verdict{effect: warn, rule: ruleForeignRestart, policy: deciding}
	case deciding.Guard != v1alpha1.GuardRedirect:
		return verdict{effect: deny, rule: ruleForeignRestart, policy: deciding, deploy: w.rolls || w.declared}
	case w.declared:
		return verdict{effect: deny, rule: ruleDeclared, policy: deciding}
	case w.scheduled:
		return verdict{effect: deny, rule: ruleScheduled, policy: deciding}
	default:
		return verdict{effect: redirect, rule: ruleForeignRestart, policy: deciding}
	}
}

// moment is how far a new restartedAt may lie from now. kubectl drops the fraction of a second, and clocks differ a little.
const moment = 2 * time.Second

// momentary reports whether a value names the present moment in whole seconds, as kubectl writes it. The stamps of KICK have a
// fraction, so that a rollback to one of them is never taken for a new restart, however soon it comes.
func momentary(value *string, now time.Time) bool {
	at, err := time.Parse(time.RFC3339Nano, ptr.Deref(value, ""))
	return err == nil && at.Nanosecond() == 0 && now.Sub(at).Abs() <= moment
}
