package replacement

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// objection speaks against replacing Pods now.
type objection struct {
	// reason is that of a block of the gate, PodsCrashing for failing Pods, and otherwise empty.
	reason, text string
	// wayOut is set if new Pods are known to fail.
	wayOut advice.Steps
}

func (o objection) warning() advice.Step { return advice.Step{Text: o.text, Block: o.reason} }

// pacingChecks only decide when and whether KICK itself restarts. They say nothing against a user's step.
var pacingChecks = []gate.CheckName{gate.CheckDryRun, gate.CheckQuietPeriod, gate.CheckMinInterval, gate.CheckConcurrency}

const fixValue = "if the new value is the cause, fix the Secret or ConfigMap"

func objections(in Input, input gate.Input, method Method) []objection {
	var found []objection
	for _, check := range gate.RunChecks(input) {
		if check.Block != nil && !slices.Contains(pacingChecks, check.Name) {
			found = append(found, ofBlock(check.Block, input))
		}
	}
	has := func(matches func(requeststatus.Wait) bool) bool {
		return slices.ContainsFunc(found, func(o objection) bool { return matches(requeststatus.WaitFor(o.reason)) })
	}
	// Without the ledger, only the request shows an emptied source, or one that the user may not read.
	reported := input.ReportedGate
	isMissing := func(wait requeststatus.Wait) bool { return wait == requeststatus.MissingSource }
	if in.LedgerForbidden && reported != nil && reported.Reason == v1alpha1.ReasonMissingSource && !has(isMissing) {
		found = append(found, ofBlock(&gate.Block{Wait: requeststatus.MissingSource, Message: reported.Message}, input))
	}
	if doubt := input.HelmDoubt(); doubt != nil && !has(requeststatus.Wait.IsRelease) {
		found = append(found, objection{reason: doubt.Reason, text: bypasses + "the wait for Helm: " + doubt.Message})
	}
	if failing := input.Canaries.SeenFailing; len(failing) > 0 {
		found = withFailingCanary(found, failing, input)
	}
	resumesFirst := method == RestartDirectly && in.Facts.Rollout.Paused && !in.Facts.RolloutAt(input.Now).AllPodsNew()
	if resumes := method.resumes() || resumesFirst; resumes && in.Facts.Rollout.Recreates {
		found = append(found, objection{text: "resuming deploys the changed Pod template, and Recreate stops every Pod first"})
	}
	return slices.Concat(found, ofOtherWorkloads(in, input), ofOwnPods(in, input, method))
}

const bypasses = "replacing Pods now bypasses "

func ofBlock(block *gate.Block, input gate.Input) objection {
	found := objection{reason: block.Reason, text: bypasses + block.Reason + ": " + textutil.FirstPart(block.Message)}
	crashes := slices.ContainsFunc(input.Canaries.WaitsFor, func(peer canary.Peer) bool { return peer.Crashing || peer.CopyChangedAgain })
	switch {
	case block.Wait == requeststatus.MissingSource, block.Wait == requeststatus.EvictionBlocked:
		found.wayOut = advice.Say(textutil.Parts(block.Message)[1:]...)
		if block.Wait == requeststatus.MissingSource || len(found.wayOut) == 0 {
			found.wayOut = block.Row().Advice(input.Target)
		}
	case block.Wait == requeststatus.PodSecurity:
		found.wayOut = advice.Say(block.Row().Step)
	case !block.IsCanary():
	case block.Wait == requeststatus.CanaryFailed, crashes, block.Reported: // A reported wait does not show whether the canary crashes.
		local := block.Canary
		if block.CanaryUID != "" {
			local = ""
		}
		found.wayOut = wayPastCanary(local, block.Steps, input)
	}
	return found
}

// withFailingCanary adds what the requests of other workloads show, unless the gate knows that already. The gate does not for a user
// who may not read the trials, nor under a policy that restarts nothing.
func withFailingCanary(found []objection, failing []string, input gate.Input) []objection {
	isCanary := func(o objection) bool { return requeststatus.WaitFor(o.reason).IsCanary() }
	if slices.ContainsFunc(found, func(o objection) bool { return isCanary(o) && o.wayOut != nil }) {
		return found
	}
	return append(slices.DeleteFunc(found, isCanary), objection{
		reason: v1alpha1.ReasonCanaryFailed, wayOut: wayPastCanary(failing[0], nil, input),
		text: bypasses + "the canary " + textutil.JoinShort(failing) + ", which is failing with this change",
	})
}

// wayPastCanary offers the proceed in the steps of a block only if the request waits at that block. Otherwise the canary may have no
// follower, and proceed then needs --override.
func wayPastCanary(name string, ofBlock advice.Steps, input gate.Input) advice.Steps {
	steps := advice.Say(fixValue)
	target := advice.In(input.Namespace, name)
	if name != "" {
		steps = append(steps, advice.Explain.On(target, "to see how the canary is doing")...)
	}
	_, follows := requeststatus.CanaryWait(input.ReportedGate)
	proceed := slices.IndexFunc(ofBlock, func(step advice.Step) bool { return step.Action.Verb == advice.Proceed.Verb })
	switch {
	case follows && proceed >= 0:
		return append(steps, ofBlock[proceed])
	case !follows && name != "":
		return append(steps, advice.ProceedOverride.On(target, "to accept the value for all workloads anyway")...)
	default:
		return steps
	}
}

// ofOwnPods objects while the workload's own Pods show that a further new Pod may not become ready.
func ofOwnPods(in Input, input gate.Input, method Method) []objection {
	explanation := in.Explanation
	pods := in.Facts.RolloutAt(input.Now)
	unready := slices.IndexFunc(pods.Pods, func(pod freshness.Pod) bool { return pod.NotReady })
	failing := in.failingPod(input)
	follows := method == DeletePods && explanation.Situation == assess.AwaitingReplacement
	switch excused := follows && explanation.Replacement.MayDeletePods(); {
	case in.PodsForbidden, excused && failing == nil:
		return nil
	case excused: // The Pod was down before the restart, and may never recover. So the user decides.
		return []objection{in.ofFailingPod(failing)}
	case failing != nil && in.Facts.Revision == nil && method != DeletePods: // A new template may be the fix.
		found := in.ofFailingPod(failing)
		if in.SpecUnobserved { // The template may be the one that fails.
			found.wayOut = advice.Say("run this command again when the workload's controller has observed the current spec")
		}
		return []objection{found}
	case failing != nil && in.Facts.Revision != nil:
		found := in.ofFailingPod(failing)
		describe := advice.Describe.On(advice.In(input.Namespace, "pod/"+failing.Name), "to find out why")
		found.wayOut = slices.Concat(describe, advice.Say(fixValue))
		return []objection{found}
	case follows && explanation.Replacement.OldPodsRemain:
		return []objection{{text: textutil.FirstPart(explanation.Step.Cause), wayOut: explanation.Step.Advice}}
	case method != DeletePods:
		return nil
	case unready >= 0:
		name := pods.Pods[unready].Name
		return []objection{{
			text: "Pod " + name + " is not ready", wayOut: advice.Say("wait for that Pod, or delete it first if it has an old value"),
		}}
	case pods.LacksReadyPods(): // Kubernetes may not replace the next Pod either.
		events := advice.Events.On(input.Target, "if that lasts, to find out why")
		return []objection{{text: "a Pod is missing or shutting down", wayOut: events}}
	default:
		return nil
	}
}

// unchecked names the checks whose facts the user cannot see, apart from those that the warnings name.
func unchecked(in Input, input gate.Input, warnings advice.Steps) (steps advice.Steps) {
	add := func(applies bool, reason, what string) {
		if applies {
			steps = append(steps, advice.Step{Text: "not checked: " + what, Block: reason, Unchecked: true})
		}
	}
	canaryNamed := slices.ContainsFunc(warnings, func(step advice.Step) bool { return requeststatus.WaitFor(step.Block).IsCanary() })
	unread := slices.Concat(in.Facts.NewerVersionUnread, in.Facts.NeverRead)
	add(canaryUnknown(in, input) && !canaryNamed, v1alpha1.ReasonAwaitingCanary,
		"whether a canary has passed with this change, because only KICK can see all results")
	add(in.SourceForbidden, v1alpha1.ReasonMissingSource, "whether the required Secrets and keys exist, because you may not read them")
	add(input.Owners.FromRequestStatus, v1alpha1.ReasonSyncInProgress, "Argo CD or Flux, because you may not read their objects")
	add(in.PoliciesForbidden, v1alpha1.ReasonPolicySuspended, "the ClusterKickPolicies, because you may not read all of them")
	add(in.PodsForbidden, v1alpha1.ReasonPodsCrashing, "whether the Pods are ready, because you may not list them")
	add(len(unread) > 0, v1alpha1.ReasonProgressing, "the last write to "+textutil.JoinShort(unread)+", because KICK has not read it")
	return steps
}

// canaryUnknown reports whether the workload may have to wait for a canary that the plugin cannot see. A KickRequest shows only its first
// block, so it hides that wait behind a pause, a freeze or a dry run.
func canaryUnknown(in Input, input gate.Input) bool {
	return input.MayWaitForCanary() && input.Canaries.Incomplete && !passedGate(in, input)
}

// passedGate reports whether KICK's own restart covers every change, and has not bypassed a canary for that.
func passedGate(in Input, input gate.Input) bool {
	e := in.Explanation
	overridden := len(input.History) > 0 && input.History[0].Manual != nil && input.History[0].Manual.Override
	return e.Stamp == assess.OnTemplate && len(e.UncoveredChanges) == 0 && !overridden
}
