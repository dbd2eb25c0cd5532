package request

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// readPause is the longest pause while a restart waits for a source to be read.
const readPause = time.Second

// restart is a restart that the assessment calls for.
type restart struct {
	decision
	// override is true if the manual restart bypasses windows and GitOps. Without the webhook, every editor could set it.
	override bool
	// scope are the policies that the gate asks. A manual restart may override the suspension of some.
	scope policy.Scope
	// binding are the policies whose budgets and canaries block the restart in spite of that.
	binding policy.Scope
}

func restartOf(d decision) restart {
	r := restart{decision: d, scope: d.facts.Scope, binding: d.facts.Scope}
	if d.asksForOverride() && !d.settings.OverrideUnchecked {
		r.override = true
		r.scope = d.facts.Scope.ResumedFor(d.Manual)
		r.binding = r.scope.Despite(true, d.Manual.ClusterOverride)
	}
	return r
}

func (d decision) asksForOverride() bool { return d.Manual != nil && d.Manual.Override }

// try asks the gate and decides a new stamp. It is the only way to a stamp.
func (r restart) try() Step {
	step := r.pass(r.gateInput())
	if step.Need == assess.NeedNothing {
		step.Status.Owner = gate.OwnerOf(r.facts.Scope, &r.facts.Owners)
	}
	return step
}

// lacking names the next fact that the gate needs, given its answer so far. Facts that cost requests or concern other workloads are
// gathered only for a restart that nothing else holds.
func (r restart) lacking(block *gate.Block, place canary.Verdict) assess.Need {
	facts := r.facts
	doubtful := func(budget disruption.Budget) bool { return budget.Doubtful(r.Rollout) }
	recordsUnread := !facts.Release.Supplied && !facts.Release.ByRequest
	switch {
	case block != nil && block.Reason == v1alpha1.ReasonHelmInProgress && recordsUnread:
		return assess.NeedHelmRecords
	case slices.ContainsFunc(place.Awaited, func(peer canary.Peer) bool { return peer.Unlisted }):
		return assess.NeedCanaryPods
	case block != nil:
		return assess.NeedNothing
	case len(facts.Unchecked) > 0:
		return assess.NeedKeys
	case r.binding.RespectsBudgets() && !facts.Budgets.Counted && slices.ContainsFunc(facts.Budgets.Selecting, doubtful):
		return assess.NeedBudgetPods
	case r.binding.Canaries() > 0 && facts.Peers == nil:
		return assess.NeedPeers
	default:
		return assess.NeedNothing
	}
}

// pass takes a restart through the gate.
func (r restart) pass(input gate.Input) Step {
	facts, block := r.facts, gate.Evaluate(input)
	switch need := r.lacking(block, input.Canaries); {
	case need != assess.NeedNothing:
		return Step{Need: need, Awaited: input.Canaries.Awaited}
	case block != nil:
		return r.hold(block, input)
	case r.Rollout.Paused:
		return r.awaitResume()
	case len(facts.Unread)+len(facts.Unobserved) > 0: // Another source may have changed too, or lack a key that new Pods need.
		unread := cmp.Or(strings.Join(facts.Unread, ", "), "the Secrets and ConfigMaps that are new to KICK")
		step := r.wait(v1alpha1.PhasePending, v1alpha1.ReasonProgressing, "the restart waits until KICK has read "+unread)
		step.RecheckAt = r.now.Add(readPause)
		return step
	case !facts.Live:
		return Step{Need: assess.NeedLive}
	case !facts.Room.Asked: // A canary needs its place only until its request shows that it has begun.
		return Step{Need: assess.NeedRoom, Claim: r.claim(time.Time{}).Leading(input.Canaries.Leads)}
	default:
		return r.stamp(input.Canaries)
	}
}

// stamp puts the restart on record.
func (r restart) stamp(place canary.Verdict) Step {
	due := &v1alpha1.Rollout{
		Stamp: r.newStamp(), StartedAt: metav1.NewMicroTime(r.now), Manual: r.Manual != nil, Before: r.Health,
		Canary: place.Role(), Soaking: r.mayBeCanary(place) && r.facts.Scope.CanarySoak() > 0,
	}
	due.Streak, due.StreakWriters = r.streak()
	cover(due, r.Changes)
	if coversTheSame(r.Restart, due) {
		switch {
		case r.Stamp == assess.Decided && r.Stage.Executing():
			return r.retry()
		case r.Stamp.Unwritten():
			due.Attempts = r.Restart.Attempts
		case r.Stamp.Gone():
			due.Attempts = r.Restart.Attempts + 1
		}
	}
	if due.Attempts > assess.MaxAttempts {
		return r.end(v1alpha1.PhaseFailed, v1alpha1.ReasonStampRemoved,
			fmt.Sprintf(stampKeptAway, removal(r.facts), due.Attempts, whyGone(r.facts, r.Restart.Stamp)))
	}
	if r.Stage.Delayed() {
		due.WaitedFor = r.before.Ready().Reason
	} else if r.Stamp.Unwritten() {
		due.WaitedFor = r.Restart.WaitedFor
	}
	status := r.status(v1alpha1.PhaseExecuting, v1alpha1.ReasonStamping, "restarting: setting "+r.place())
	r.setCauses(&status, r.Brings)
	status.CurrentRollout = due
	return Step{Status: status, Stamp: due.Stamp}
}

// mayBeCanary reports whether other workloads may follow this restart. That includes a restart that no canary has gone before, because
// of an override or a label, and one that replaces a canary's restart before the end of its soak.
func (r restart) mayBeCanary(place canary.Verdict) bool {
	if r.Restart != nil && r.Restart.Soaking {
		return true
	}
	if r.facts.Peers != nil && len(place.Awaited) == 0 {
		return len(place.Leads) > 0
	}
	takesPart := r.facts.Scope.Canaries() > 0 || r.facts.Labelled
	bringsSource := len(r.Brings.Without(freshness.Coverage{Changes: stored.Wish(r.facts.Manual)})) > 0
	return takesPart && bringsSource
}

func coversTheSame(last, next *v1alpha1.Rollout) bool {
	return last != nil && equality.Semantic.DeepEqual(last.Covers, next.Covers) && last.CoversThrough.Equal(next.CoversThrough)
}

// place says where the stamp goes.
func (r restart) place() string {
	switch {
	case !r.Rollout.Evicts:
		return "the restartedAt annotation"
	case r.scheduled() != "":
		return "spec.restartAt, in place of the restart that was scheduled for " + r.scheduled()
	default:
		return "spec.restartAt"
	}
}

// scheduled returns the future restartAt of an Argo Rollout that the restart overwrites, empty for none.
func (r restart) scheduled() string {
	if r.Rollout.Evicts && argo.Scheduled(r.facts.Stamp, r.now) {
		return r.facts.Stamp
	}
	return ""
}

// retry writes the decided stamp again, so that a repeated step cannot make two revisions. It pauses after a refusal.
func (r restart) retry() Step {
	if denial := r.facts.Denied; denial.Stamp == r.Restart.Stamp && r.now.Before(denial.Until) {
		status := r.status(v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied, denial.Message)
		return r.warnOfCertificate(Step{Status: status, RecheckAt: denial.Until})
	}
	status := *r.before.DeepCopy()
	status.Progress, status.Certificate = r.Progress.Record.DeepCopy(), r.Certificate.DeepCopy()
	return Step{Status: status, Stamp: r.Restart.Stamp}
}

// newStamp is the present time, except for an Argo Rollout. It differs from the present stamp, which would roll nothing. It has a
// fraction of a second, which tells it from the stamps of kubectl.
func (r restart) newStamp() string {
	if r.Rollout.Evicts {
		return argo.NextStamp(r.Changes.Latest(), r.now, r.facts.Stamp, ptr.Deref(r.Restart, v1alpha1.Rollout{}).Stamp)
	}
	at := r.now.UTC()
	for at.Nanosecond() == 0 || at.Format(time.RFC3339Nano) == r.facts.Stamp {
		at = at.Add(time.Nanosecond)
	}
	return at.Format(time.RFC3339Nano)
}
