package restarts

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/report"
)

// reportTransition reports a stored change of status in traces, metrics, events and the log.
func (p *reconciliation) reportTransition(ctx context.Context, old, stored *v1alpha1.KickRequest, now time.Time) {
	target := p.gathering.Workload
	phase := stored.Status.Phase
	p.Traces.RecordStatus(&p.attempts.waits, old, stored, now)
	if restarted := startedRestart(old, stored, p.attempts.issued, target.Stamp()); restarted != nil {
		p.Metrics.RecordRestart(target.Key.Kind, report.OutcomeStamped)
		p.Events.Kicked(target.Object(), restarted)
	}
	if stored.Status.WaitReported && !old.Status.WaitReported {
		p.Events.Delayed(target.Object(), stored)
	}
	logEnd(ctx, old.Status.History, stored.Status.History)
	before := meta.FindStatusCondition(old.Status.Conditions, v1alpha1.ConditionReady)
	after := meta.FindStatusCondition(stored.Status.Conditions, v1alpha1.ConditionReady)
	moved := before == nil || before.Reason != after.Reason || old.Status.Phase != phase
	dryRun := after.Reason == v1alpha1.ReasonDryRun
	if dryRun && (moved || !equality.Semantic.DeepEqual(old.Status.Causes, stored.Status.Causes)) {
		p.Events.DryRun(target.Object(), stored)
	}
	if !moved {
		return
	}
	log := ctrl.LoggerFrom(ctx)
	needsNoRestart := after.Reason == v1alpha1.ReasonAlreadyFresh || after.Reason == v1alpha1.ReasonSecretsNotFollowed
	if before == nil && needsNoRestart { // A first start would write this line for every workload.
		log = log.V(1)
	}
	log.Info("request moved", "from", string(old.Status.Phase), "to", string(phase), "reason", after.Reason, "message", after.Message)
	switch phase {
	case v1alpha1.PhaseSucceeded:
		p.Metrics.RecordRestart(target.Key.Kind, report.OutcomeSucceeded)
		if current := stored.Status.CurrentRollout; current != nil {
			p.Metrics.RecordRolloutDuration(now.Sub(current.StartedAt.Time))
		}
	case v1alpha1.PhaseFailed:
		p.Metrics.RecordRestart(target.Key.Kind, report.OutcomeFailed)
	default:
	}
	if !dryRun && shouldEmitEvent(phase, before, after) {
		stalled := meta.IsStatusConditionTrue(stored.Status.Conditions, v1alpha1.ConditionStalled)
		p.Events.RequestStatusChanged(target.Object(), stored, after.Reason, after.Message, stalled)
	}
}

// logEnd writes one line about a restart that has just got its result. Only the newest restart of a history changes.
func logEnd(ctx context.Context, old, stored []v1alpha1.RestartRecord) {
	if len(stored) > 0 && stored[0].EndedAt != nil && (len(old) == 0 || !equality.Semantic.DeepEqual(old[0], stored[0])) {
		ctrl.LoggerFrom(ctx).Info("restart ended", report.LogValues(&stored[0])...)
	}
}

// startedRestart returns the version of the request that holds a restart to announce, nil for none. The issued stamps are known to have been
// written. A restart is announced when the status records it as issued, so a successor announces it if this process dies first.
func startedRestart(old, stored *v1alpha1.KickRequest, issued ...string) *v1alpha1.KickRequest {
	before := old.Status.CurrentRollout
	after := stored.Status.CurrentRollout
	same := before != nil && after != nil && before.Stamp == after.Stamp
	switch {
	case !same && stampRestored(before, after):
		return nil
	case after != nil && after.Issued && !(same && before.Issued):
		return stored
	case before != nil && !before.Issued && before.Stamp != "" && slices.Contains(issued, before.Stamp) && !same:
		return old // The next restart, or the end, took its place on record before it was looked at.
	default:
		return nil
	}
}

// stampRestored reports whether a removed stamp came back before KICK wrote its replacement. That restart is announced already.
func stampRestored(before, after *v1alpha1.Rollout) bool {
	return before != nil && before.Attempts > 0 && !before.Issued && after != nil && after.Issued
}

// shouldEmitEvent leaves out the transitions that would only clutter the events of a workload.
func shouldEmitEvent(phase v1alpha1.Phase, before, after *metav1.Condition) bool {
	switch phase {
	case v1alpha1.PhasePending:
		return false
	case v1alpha1.PhaseNoLongerRequired:
		return before != nil // Found fresh at first sight: nothing has happened.
	case v1alpha1.PhaseWaitingForGate:
		return after.Reason != v1alpha1.ReasonQuietPeriod // Seconds before every restart.
	case v1alpha1.PhaseExecuting:
		// The event of the restart says it.
		return !slices.Contains([]string{v1alpha1.ReasonStamping, v1alpha1.ReasonRollingOut, v1alpha1.ReasonSoaking}, after.Reason)
	default:
		return true
	}
}
