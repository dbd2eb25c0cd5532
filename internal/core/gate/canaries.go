package gate

import (
	"cmp"
	"fmt"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// checkCanaries blocks a workload until the canaries of its changes have passed.
func checkCanaries(input Input) *Block {
	if !input.Stale || input.Policy.Canaries() == 0 {
		return nil
	}
	assignment := input.Canaries
	if wait, reported := requeststatus.CanaryWait(input.ReportedGate); reported {
		status := input.ReportedGate
		return &Block{Wait: wait, Message: status.Message, Canary: status.Canary, CanaryUID: status.CanaryUID}
	}
	if len(assignment.WaitsFor) == 0 {
		return nil
	}
	first := assignment.WaitsFor[0]
	source := assignment.Source.DisplayName()
	block := &Block{Wait: requeststatus.AwaitingCanary, RecheckAt: input.Now.Add(workloadRecheckInterval), Canary: first.String()}
	name := "the canary " + first.String()
	why := "; it is the canary because " + first.Why()
	proceed := first.String()
	if first.Namespace != input.Namespace { // The readers of this request may have no access to that namespace.
		block.Canary = ""
		block.CanaryUID = first.UID
		name = canary.InOtherNamespace
		why = ", which is copied between namespaces"
		proceed = assignment.Self.String()
	}
	switch {
	case first.State == canary.CopyOutdated:
		block.Wait = requeststatus.AwaitingCopy
		block.Message = fmt.Sprintf("other namespaces have had the same content of %s, so %s has to try it first; waiting for a running "+
			"workload in the policy's canaryNamespaces to use that content", source, name)
	case first.CopyChangedAgain && assignment.Failed():
		block.Wait = requeststatus.CanaryFailed
		block.Message = fmt.Sprintf("%s in this namespace still has content that %s did not restart successfully with; the canary's own "+
			"copy has changed since then, so update this copy too", source, name)
	case assignment.Failed() && first.NoRequest:
		block.Wait = requeststatus.CanaryFailed
		block.Message = fmt.Sprintf("%[1]s failed after the change to %[2]s, and KICK no longer follows that restart; fix %[2]s, fix "+
			"the canary, or restart this workload anyway: kubectl kick restart -n %[3]s %[4]s --override",
			name, source, input.Namespace, assignment.Self)
	case assignment.Failed():
		block.Wait = requeststatus.CanaryFailed
		block.Message = fmt.Sprintf("%[1]s failed after the change to %[2]s, so this restart is blocked; fix %[2]s, fix the canary, or "+
			"let all workloads that wait for the canary restart anyway: kubectl kick proceed -n %[3]s %[4]s",
			name, source, input.Namespace, proceed)
		if input.Policy.ClusterRequiresCanaries() {
			block.Message += " --override"
		}
	case first.Crashing:
		block.Message = fmt.Sprintf("waiting for %s, whose new Pods were down or blocked after the change to %s; "+
			"fix %[2]s if it is the cause", name, source)
	default:
		block.Message = fmt.Sprintf("waiting for %s to restart successfully with the change to %s%s", name, source, why)
	}
	return block
}

func whyCanariesAllow(input Input) string {
	switch {
	case input.Policy.Canaries() == 0:
		return notApplicable
	case input.Canaries.Incomplete:
		return "the KickRequest is not waiting for a canary; only KICK itself can compare copies, and read every result"
	default:
		return cmp.Or(input.Canaries.DescribeRole(), "the workload is not waiting for a canary")
	}
}
