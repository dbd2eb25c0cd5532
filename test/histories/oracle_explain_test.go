package histories

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/review"
)

// checkExplanation checks that the explanation of the plugin agrees with the decision. The explanation reads all evidence.
func (o *oracle) checkExplanation(d *decision) {
	facts, complete := d.completeFacts()
	if !complete {
		return
	}
	explanation := request.Explain(&d.Request.Status, facts, d.Settings, d.Now)
	decided := d.Step
	shown := explanation.Step
	if shown.Status.Phase != decided.Status.Phase || reasonOf(&shown.Status) != reasonOf(&decided.Status) || shown.Stamp != decided.Stamp {
		o.fail("%s is explained as %s/%s (restartedAt %q) and decided as %s/%s (restartedAt %q)", d.w.key, shown.Status.Phase,
			reasonOf(&shown.Status), shown.Stamp, decided.Status.Phase, reasonOf(&decided.Status), decided.Stamp)
	}
	o.checkExplainedGate(d, explanation)
	o.checkExplainedEvidence(d, explanation)
	o.checkWaitCommand(d, facts)
}

// checkWaitCommand checks that kubectl kick wait, called after the decision, agrees with the request: it ends when the request does, and
// with the same message.
func (o *oracle) checkWaitCommand(d *decision, facts assess.Facts) {
	status := &d.Step.Status
	templateOnly := d.duringOwnRollout() && d.Step.Status.Phase != v1alpha1.PhaseExecuting
	if d.Step.Stamp != "" || templateOnly {
		return // The facts do not show the restart yet, or only the template was checked.
	}
	if !facts.Policy.Managed() || reasonOf(status) == v1alpha1.ReasonNotManaged || len(facts.NeverRead) > 0 {
		return // The command refuses, or waits for the first read.
	}
	if len(facts.NewerVersionUnread) > 0 && !status.Phase.Terminal() {
		return // The command and the request both wait until KICK has read the last write.
	}
	reviewed := review.Of(status, &facts, d.Settings.TTL, d.Now)
	delivery := reviewed.Delivery()
	endsNow := !status.CompletedAt.Equal(d.Request.Status.CompletedAt)
	switch stage := requeststatus.StageOf(status); {
	case !stage.Ended() && delivery != review.InProgress:
		o.fail("the wait for %s ends (%d), and its request is %s/%s", d.w.key, delivery, status.Phase, reasonOf(status))
	case stage == requeststatus.Failed && delivery == review.InProgress && len(reviewed.Terminating.Pods) == 0:
		o.fail("the wait for %s goes on, and its restart has failed", d.w.key)
	case !stage.Ended(), stage == requeststatus.Failed, !endsNow:
	case delivery != review.Delivered:
		o.fail("the wait for %s goes on (%d), and its request says: %s", d.w.key, delivery, status.Ready().Message)
	case d.adoption != nil && d.adoption.requestWasOpen, facts.Policy.TrustsExistingPods() && d.Request.Status.Phase == v1alpha1.PhaseExecuting:
		// The request has checked a change that later counts as trusted.
	case len(requeststatus.Coverage(status.CurrentRollout).Changes.Without(freshness.Coverage{Changes: reviewed.RequiredChanges})) > 0:
		// The request also answers for a change that no longer counts.
	case reasonOf(status) != v1alpha1.ReasonWithdrawn && claimIn(reviewed.Message()) != claimIn(status.Ready().Message):
		o.fail("the wait for %s ends with %q, and its request with %q", d.w.key, reviewed.Message(), status.Ready().Message)
	}
}

// claimIn drops the remarks that claim nothing about content. They depend on the stage of the request, which the decision has changed.
func claimIn(message string) string {
	message, _, _ = strings.Cut(message, "; these Pods were already down before the restart")
	message, _, _ = strings.Cut(message, "; the workload has no replicas now")
	return strings.Replace(message, "recovered from a failure and is complete,", "is complete", 1)
}

func (d *decision) idle() bool { return assess.Idle(&d.Request.Status, &d.Facts, d.Now) }

// completeFacts adds the Pods and revision of an idle workload, which only the plugin reads. It returns false if the workload has changed.
func (d *decision) completeFacts() (assess.Facts, bool) {
	facts := d.Facts
	inspection := (&workloads.Client{Live: d.m.c}).Inspect(d.Workload)
	if d.w.generation != d.Workload.Generation() {
		return facts, false
	}
	if d.idle() {
		must(0, inspection.ListPods(quietCtx))
		facts.Pods = freshness.WithDeclaredSources(freshness.PodsOf(inspection.Pods), facts.References)
		if d.w.isArgoRollout() {
			evicted := must(inspection.EvictionProgress(quietCtx, d.Now))
			if evicted.State.Complete && facts.Rollout.Missing > 0 {
				return facts, false // The Pods are newer than the status. The manager checks them once that status is complete too.
			}
			facts.Rollout = evicted.State
			facts.Revision = evicted.Revision
			facts.Eviction = &evicted.Eviction
		} else {
			facts.Revision = must(inspection.Revision(quietCtx))
		}
		facts.PodSummary = must(inspection.SummarizePods(quietCtx, facts.Revision))
	}
	return facts, true
}

// checkExplainedGate checks that the explanation shows the reason of the status as a blocking check, and shows no blocking check for a
// restart.
func (o *oracle) checkExplainedGate(d *decision, explanation request.Explanation) {
	var blocking []string
	for _, check := range explanation.Gate {
		if check.Block != nil {
			blocking = append(blocking, check.Block.Reason)
		}
	}
	gateStatus := d.Step.Status.Gate
	switch {
	case gateStatus != nil && !slices.Contains(blocking, gateStatus.Reason):
		o.fail("%s is blocked by %s, and %v are shown as blocking", d.w.key, gateStatus.Reason, blocking)
	case d.Step.Stamp != "" && len(blocking) > 0 && !d.decidedBefore():
		o.fail("%s is restarted, and %v are shown as blocking", d.w.key, blocking)
	}
}

// decidedBefore reports whether the request had already recorded the restart. KICK then sets the annotation even if the gate blocks by now.
func (d *decision) decidedBefore() bool {
	current := d.Request.Status.CurrentRollout
	return d.Request.Status.Phase == v1alpha1.PhaseExecuting && current != nil && current.Stamp == d.Step.Stamp
}

// checkExplainedEvidence checks that the result follows from the evidence shown.
func (o *oracle) checkExplainedEvidence(d *decision, explanation request.Explanation) {
	if !d.Facts.Rollout.Complete {
		return // For a stuck rollout, KICK checks the template and not the Pods.
	}
	reason := reasonOf(&d.Step.Status)
	fresh := reason == v1alpha1.ReasonAlreadyFresh || reason == v1alpha1.ReasonSucceeded
	switch justEnded := !d.Request.Status.Phase.Terminal() && d.Step.Status.Phase.Terminal(); {
	case justEnded && fresh && len(explanation.ChangesToDeliver) > 0:
		o.fail("%s ends in %s, and is shown as stale: %+v", d.w.key, reason, explanation.ChangeResults)
	case d.Step.Stamp != "" && len(explanation.ChangesToDeliver) == 0:
		o.fail("%s is restarted, and is shown as fresh: %+v", d.w.key, explanation.ChangeResults)
	}
	for _, result := range explanation.ChangeResults {
		older := slices.ContainsFunc(result.Pods, func(r freshness.PodResult) bool { return r.Reason == freshness.ScheduledBeforeChange })
		if byTemplate := !result.CoveredUntil.IsZero(); !byTemplate && older != (result.Proof == freshness.Unproven) {
			o.fail("%s: %s is %s, with the readings %+v", d.w.key, result.Source, result.Proof, result.Pods)
		}
	}
}
