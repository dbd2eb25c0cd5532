package gate

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// checkCanaries blocks a workload until the canaries of its changes have passed.
func checkCanaries(input Input) *Block {
	if !input.Stale || input.Policy.Canaries() == 0 {
		return nil
	}
	assignment := input.Canaries
	if wait, reported := requeststatus.CanaryWait(input.ReportedGate); reported {
		status := input.ReportedGate
		return &Block{Wait: wait, Message: status.Message, Canary: status.Canary, CanaryUID: status.CanaryUID, Trial: status.Trial}
	}
	if len(assignment.WaitsFor) == 0 {
		return nil
	}
	first := assignment.WaitsFor[0]
	superseded := slices.IndexFunc(assignment.WaitsFor, func(peer canary.Peer) bool { return peer.SupersededBy != "" })
	if superseded >= 0 && first.State != canary.Failed && first.State != canary.CopyOutdated {
		first = assignment.WaitsFor[superseded]
	}
	source := assignment.Source.DisplayName()
	block := &Block{Wait: requeststatus.AwaitingCanary, RecheckAt: input.Now.Add(workloadRecheckInterval), Canary: first.String()}
	name := "the canary " + first.String()
	why := "; it is the canary because " + first.Why()
	block.Trial = assignment.Trial()
	if first.Namespace != input.Namespace { // The readers of this request may have no access to that namespace.
		block.Canary = ""
		block.CanaryUID = first.UID
		name = canary.InOtherNamespace
		why = ", which is copied between namespaces"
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
	case assignment.Failed():
		block.Wait = requeststatus.CanaryFailed
		block.Message = fmt.Sprintf("%[1]s failed after the change to %[2]s, so this restart is blocked; fix %[2]s, fix the canary, or "+
			"let all workloads that wait for the canary restart anyway: %[3]s", name, source, proceedCommand(input))
	case first.SupersededBy != "":
		block.Wait = requeststatus.CanarySuperseded
		block.Message = fmt.Sprintf("%s keeps changing before %s has finished its restart and soak time, so this restart cannot begin; "+
			"change it less often, label it kick.dev/ignore=true, or shorten restart.canarySoak", supersedingSource(input, first), name)
	case first.Crashing:
		block.Message = fmt.Sprintf("waiting for %s, whose new Pods were down or blocked after the change to %s; "+
			"fix %[2]s if it is the cause", name, source)
	default:
		block.Message = fmt.Sprintf("waiting for %s to restart successfully with the change to %s%s", name, source, why)
	}
	return block
}

// proceedCommand names the failed canary if a decision on its request ends the wait, and otherwise the waiting workload.
func proceedCommand(input Input) string {
	target := input.Canaries.WaitsFor[0].ID
	outOfReach := func(peer canary.Peer) bool {
		return peer.ID != target || peer.NoRequest || peer.Namespace != input.Namespace
	}
	if slices.ContainsFunc(input.Canaries.WaitsFor, outOfReach) {
		target = input.Canaries.Self
	}
	command := fmt.Sprintf("kubectl kick proceed -n %s %s", input.Namespace, target)
	if input.Policy.ClusterRequiresCanaries() {
		command += " --override"
	}
	return command
}

// supersedingSource names the source that keeps changing, unless only another namespace knows that name.
func supersedingSource(input Input, peer canary.Peer) string {
	isIt := func(source sourceref.Source) bool { return source.DisplayName() == peer.SupersededBy }
	if peer.Namespace == input.Namespace || slices.ContainsFunc(input.ChangesToDeliver.NewestFirst(), isIt) {
		return peer.SupersededBy
	}
	return "a Secret or ConfigMap in the canary's namespace"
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
