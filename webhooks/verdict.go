package webhooks

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// write is an update of a workload, reduced to what the guard looks at.
type write struct {
	// old and updated are the values of the annotation restartedAt before and after, nil if it is absent.
	old, updated *string
	// own is true if KICK is the writer. exempt is true if the writer may restart any workload.
	own, exempt bool
	// momentary is true if the value is the current time, as kubectl writes it. No revision carries such a value yet.
	momentary bool
	// rolls is true if the Pod template changes in more than the stamp. declared is true if the stamp comes from an applied manifest.
	rolls, declared bool
	// guards are the policies that select the workload.
	guards []guarding
	// history holds the values that revisions of the workload carry. It is read only where the verdict depends on it.
	history     []string
	historyRead bool
}

// guarding holds the settings of a policy that the guard needs.
type guarding struct {
	policy                     string
	mode                       v1alpha1.GuardMode
	cluster, suspended, dryRun bool
}

// rule names the reason of a verdict.
type rule string

// The rules, in the order in which they are asked.
const (
	// ruleUnchanged: the annotation keeps its value.
	ruleUnchanged rule = "Unchanged"
	// ruleRemoved: the annotation is removed, as when a manifest without it replaces the workload.
	ruleRemoved rule = "Removed"
	// ruleOwnAccount: it is KICK's stamp.
	ruleOwnAccount rule = "OwnAccount"
	// ruleExempt: the writer is listed by --guard-exempt-users or --guard-exempt-groups.
	ruleExempt rule = "Exempt"
	// ruleNotGuarded: no policy manages the workload, or the guard is Off.
	ruleNotGuarded rule = "NotGuarded"
	// ruleKnownRevision: a revision of the workload carries the value; this is how a rollback writes.
	ruleKnownRevision rule = "KnownRevision"
	// ruleNewTemplate: under Redirect, the write replaces the Pods even without its stamp.
	ruleNewTemplate rule = "NewTemplate"
	// ruleDeclared: under Redirect, a manifest holds the stamp. Without the stamp the workload would differ from its manifest for good.
	ruleDeclared rule = "Declared"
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
	// readHistory asks the caller to read the history and call judge again.
	readHistory
)

// verdict is the answer to a write, with the rule and the policy behind it.
type verdict struct {
	effect effect
	rule   rule
	guarding
}

// judge applies the rules to an update of a workload.
func judge(w write) verdict {
	deciding, guarded := strictest(w.guards)
	switch {
	case w.updated == nil && w.old == nil, w.updated != nil && w.old != nil && *w.updated == *w.old:
		return verdict{rule: ruleUnchanged}
	case w.updated == nil:
		return verdict{rule: ruleRemoved}
	case w.own:
		return verdict{rule: ruleOwnAccount}
	case w.exempt:
		return verdict{rule: ruleExempt}
	case !guarded || deciding.mode == v1alpha1.GuardOff:
		return verdict{rule: ruleNotGuarded, guarding: deciding}
	case !w.historyRead && !w.momentary:
		return verdict{effect: readHistory}
	case slices.Contains(w.history, *w.updated):
		return verdict{rule: ruleKnownRevision, guarding: deciding}
	default:
		return judgeForeign(w, deciding)
	}
}

// judgeForeign applies the deciding policy to a foreign restart.
func judgeForeign(w write, deciding guarding) verdict {
	switch {
	case deciding.mode == v1alpha1.GuardWarn:
		return verdict{effect: warn, rule: ruleForeignRestart, guarding: deciding}
	case deciding.mode != v1alpha1.GuardRedirect:
		return verdict{effect: deny, rule: ruleForeignRestart, guarding: deciding}
	case w.rolls:
		return verdict{rule: ruleNewTemplate, guarding: deciding}
	case w.declared:
		return verdict{effect: deny, rule: ruleDeclared, guarding: deciding}
	default:
		return verdict{effect: redirect, rule: ruleForeignRestart, guarding: deciding}
	}
}

// moment is how far a new restartedAt may lie from now. kubectl drops the fraction of a second, and clocks differ a little.
const moment = 2 * time.Second

// momentary reports whether a value names the present moment in whole seconds, as kubectl writes it. The stamps of KICK have a
// fraction, so that a rollback to one of them is never taken for a new restart, however soon it comes.
func momentary(value *string, now time.Time) bool {
	if value == nil {
		return false
	}
	at, err := time.Parse(time.RFC3339Nano, *value)
	return err == nil && at.Nanosecond() == 0 && now.Sub(at).Abs() <= moment
}

// strictest returns the deciding policy, false if there is none. Active policies come first, then dry runs, then suspended
// policies. Among equals the strictest guard wins. A dry run only warns.
func strictest(policies []guarding) (guarding, bool) {
	ordered := slices.Clone(policies)
	for i := range ordered {
		if ordered[i].dryRun && strictness(ordered[i].mode) > strictness(v1alpha1.GuardWarn) {
			ordered[i].mode = v1alpha1.GuardWarn
		}
	}
	slices.SortFunc(ordered, func(a, b guarding) int {
		return cmp.Or(
			cmp.Compare(rank(a), rank(b)),
			-cmp.Compare(strictness(a.mode), strictness(b.mode)),
			cmp.Compare(a.policy, b.policy))
	})
	if len(ordered) == 0 {
		return guarding{}, false
	}
	return ordered[0], true
}

// rank ranks policies. Only the lowest rank counts. A suspended cluster policy stays in force beside active ones.
func rank(g guarding) int {
	switch {
	case g.suspended && !g.cluster:
		return 2
	case g.dryRun:
		return 1
	default:
		return 0
	}
}

// strictness orders the modes. An unknown mode counts as the default, Enforce.
func strictness(mode v1alpha1.GuardMode) int {
	switch mode {
	case v1alpha1.GuardOff:
		return 0
	case v1alpha1.GuardWarn:
		return 1
	case v1alpha1.GuardRedirect:
		return 2
	default:
		return 3
	}
}

// guardsOf returns the policies that reach the workload before or after the write. Removing a label in the same write
// therefore does not bypass the guard.
func guardsOf(policies []policy.Policy, old, updated labels.Set) []guarding {
	var managing, restraining []guarding
	for _, p := range policies {
		guard := guarding{policy: p.Name, mode: p.Guard, cluster: p.Cluster, suspended: p.Suspended, dryRun: p.DryRun}
		stays := p.Reaches(updated, policies)
		if guard.mode == v1alpha1.GuardRedirect && !stays {
			guard.mode = v1alpha1.GuardEnforce // The policy could not make the restart any more.
		}
		switch {
		case !stays && !p.Reaches(old, policies):
		case p.OnlyRestrains:
			restraining = append(restraining, guard)
		default:
			managing = append(managing, guard)
		}
	}
	// A policy that only restrains can only tighten the guard. A redirected restart waits for it anyway, and a dry run has no restart
	// to send people to.
	deciding, _ := strictest(managing)
	return append(managing, slices.DeleteFunc(restraining, func(g guarding) bool {
		return g.dryRun || deciding.dryRun || deciding.mode == v1alpha1.GuardRedirect || strictness(g.mode) <= strictness(deciding.mode)
	})...)
}
