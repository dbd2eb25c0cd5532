package assess

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// withReadiness returns the input with the result for its unready Pods. The record of a restart excuses no Pod of another rollout.
func (in input) withReadiness() *input {
	in.Readiness = in.rollout().Readiness(in.baseline())
	ofRollout := in.Readiness
	if in.Stamp.Written() && !in.concernsOwnRestart() {
		ofRollout = in.rollout().Readiness(progress.Restart{RecordedNodes: in.recordedNodes()})
	}
	in.RolloutDone = ofRollout.RolloutDone()
	switch {
	case !in.RolloutDone, len(ofRollout.Counting) > 0:
	case !in.facts.Rollout.Complete:
		in.NotReadyNodes = ofRollout.Unready.NotReadyNodes()
		in.UnrelatedNotReady = ofRollout.Unready.Without(progress.NodeNotReady)
	case in.concernsOwnRestart():
		in.UnrelatedNotReady = ofRollout.Unready
	}
	return &in
}

// concernsOwnRestart reports whether the request is about the restart on the template: it follows that restart, or has ended with it.
func (in *input) concernsOwnRestart() bool {
	switch {
	case in.Stamp != OnTemplate:
		return false
	case in.Stage.Ended():
		return len(in.reopeningChanges()) == 0
	default:
		return in.Stage.Executing()
	}
}

// baseline is what the Pods are checked against: the record of the last restart, if its stamp was written.
func (in *input) baseline() progress.Restart {
	if !in.Stamp.Written() {
		return progress.Restart{RecordedNodes: in.recordedNodes()}
	}
	return progress.Restart{
		Before: in.Restart.Before, StartedAt: in.Restart.StartedAt.Time, Progress: in.status.Progress, RecordedNodes: in.recordedNodes(),
		SoakingSince: ptr.Deref(in.Restart.SoakingSince, metav1.Time{}).Time,
		OwesSoak:     in.Restart.Soaking && in.facts.Policy.CanarySoak() > 0, Succeeded: in.Stage == requeststatus.Succeeded,
	}
}

// recordedNodes gives a user who may not read nodes those that were not ready when the request ended.
func (in *input) recordedNodes() []string {
	if in.facts.Nodes.Forbidden == "" || !in.Stage.Ended() || in.Restart == nil {
		return nil
	}
	return in.Restart.SilentNodes
}
