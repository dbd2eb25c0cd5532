package gate

import "github.com/kick-dev/kick/api/v1alpha1"

// release holds a workload while Helm works on its release. Helm may yet bring a new template, and the old one may not suit the new
// content. Failing Pods do not wait, because Helm may be waiting for them.
func release(input Input) *Block {
	if !input.Stale || input.Failing || !input.Scope.WaitsForHelm() {
		return nil
	}
	hold := input.Release.Hold(input.Scope.RolloutDeadline(), input.Now)
	if hold == nil {
		return nil
	}
	return &Block{
		Phase: v1alpha1.PhaseWaitingForGate, Reason: v1alpha1.ReasonHelmInProgress, Message: hold.Message, RecheckAt: hold.RecheckAt,
		transient: true,
	}
}
