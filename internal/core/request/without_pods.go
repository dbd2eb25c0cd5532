package request

import (
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// FollowsDeploy reports whether the workload's status may be enough for a decision: its controller has not observed somebody else's
// template yet, or the request already waits for that rollout and old Pods are left. Next asks for the Pods if it needs them after all.
func FollowsDeploy(status *v1alpha1.KickRequestStatus, state rollout.State, observed bool) bool {
	if status == nil || state.Complete || state.ProgressFromPods || state.OnDelete {
		return false
	}
	switch stage := requeststatus.StageOf(status); {
	case stage.Executing(), stage == requeststatus.Failed, requeststatus.IsStalled(status):
		return false
	case !observed:
		return true
	default:
		return stage == requeststatus.AwaitingRollout && state.Progress.Remaining > 0
	}
}

// holdsWithoutPods reports whether a step that was decided without the Pods may be taken. Only the wait for a deploy that moves may: no
// Pod can make a restart due while the template has every change. The step records nothing that Pods could contradict. It changes the
// status only before the rollout has a revision, and it ends before the wait becomes long, because only stale Pods get that event.
func (d decision) holdsWithoutPods(step Step) bool {
	if step.Need != assess.NeedNothing || d.Situation != assess.OtherRollout {
		return false
	}
	if becomesLong := step.ReportAt.IsZero() && !d.before.WaitReported; becomesLong {
		return false
	}
	if d.facts.Revision == nil {
		return true
	}
	return len(d.RequiredResults().NotInTemplate()) == 0 && equality.Semantic.DeepEqual(d.before, &step.Status)
}
