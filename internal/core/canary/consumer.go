package canary

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Consumer is the recorded state of a workload that consumes a source.
type Consumer struct {
	ID
	UID            types.UID
	HasCanaryLabel bool
	Policy         policy.Effective
	Rollout        rollout.State
	// Stamp is the restartedAt annotation of its Pod template.
	Stamp string
	// HelmInProgress is true until Helm has applied the manifests of its release.
	HelmInProgress bool
	// Request is nil for a workload that needs no restart.
	Request *v1alpha1.KickRequest
	// Reference is its use of the source, and ChangedAt the last change that counts for it.
	Reference sourceref.Reference
	ChangedAt time.Time
	// TrustedByAdoption is true if it needs no restart for that change, because of adoption: Trust.
	TrustedByAdoption bool
	// OwnChangedAt is the timestamp of the change in the consumer's own request. It is zero if the source has one timestamp for all
	// consumers.
	OwnChangedAt time.Time
}

// participates reports whether the consumer can be a canary or wait for one.
func (c *Consumer) participates() bool { return c.Policy.Canaries() > 0 || c.HasCanaryLabel }

func (c *Consumer) asPeer(state State) Peer {
	return Peer{
		ID: c.ID, UID: c.UID, State: state, HasCanaryLabel: c.HasCanaryLabel,
		Surges: c.Rollout.Surges, Replicas: c.Rollout.Replicas,
	}
}

// peerOf says how far a consumer has come with a change.
func (p *Peers) peerOf(c *Consumer, change freshness.Changes, input Input) Peer {
	self := c.ID == p.Self
	peer := c.asPeer(NotAffected)
	peer.WaitsForCanary = c.stage() == requeststatus.WaitingForCanary
	switch attempt := c.attemptOf(change); {
	case attempt != nil && attempt.inconclusive() && !input.hasProceed(c.Request):
		// The consumer stays NotAffected, so that it never displaces the next canary.
	case attempt != nil:
		peer.State = c.outcomeOf(attempt, input)
		peer.RestartedAt = attempt.at
		peer.Crashing = c.Request.Status.Ready().Reason == v1alpha1.ReasonPodsCrashing
		verified := attempt.served || input.hasProceed(c.Request)
		if peer.State == Passed && !verified && c.servesUnsoaked() {
			peer = p.withStateOfPods(peer, c.soakEnd(p.Pods[c.ID], input.Now), input.Now)
		}
	case c.Rollout.Replicas == 0, !self && c.isReferenced():
	case !self && c.restartingWithoutRecord(change, input):
		peer.State = Restarting
		peer.RestartedAt = requeststatus.StampTime(c.Stamp)
	case self && !c.Rollout.OnDelete:
		peer.State = AboutToRestart // Its stored status is older than this decision.
	case c.needsRestart(change) && !c.cannotRestartSoon(input.Now):
		peer.State = AboutToRestart
	case !input.Available: // The workload being checked is down already, and may be what blocks this consumer.
	case c.needsRestart(change) || !c.Rollout.Available:
		peer.State = Blocked
	}
	return peer
}

// restartingWithoutRecord reports whether only the template shows that the consumer is trying a change for a cluster policy. The editors
// of a namespace may delete requests, and that must not clear a failed canary.
func (c *Consumer) restartingWithoutRecord(change freshness.Changes, input Input) bool {
	if !input.Policy.ClusterRequiresCanaries() || c.Rollout.Complete || c.Rollout.OnDelete {
		return false
	}
	at := requeststatus.StampTime(c.Stamp)
	return !at.Before(change.Latest()) && !at.After(input.Now)
}

// isReferenced reports whether the consumer is a Deployment behind an Argo Rollout's workloadRef. KICK never restarts such a Deployment.
func (c *Consumer) isReferenced() bool {
	return c.Request != nil && requeststatus.TemplateOnly(&c.Request.Status)
}

func (c *Consumer) stage() requeststatus.Stage {
	if c.Request == nil {
		return requeststatus.New
	}
	return requeststatus.StageOf(&c.Request.Status)
}

// restartAttempt sums up the restarts of a consumer since a change.
type restartAttempt struct {
	// at is the start of the first restart.
	at time.Time
	// completed is true if the last restart, or the rollout that took over, has completed. served is true if a Pod was available then.
	completed, served bool
	// failed is true if one of the restarts has failed, even if it completed later.
	failed bool
}

// inconclusive reports whether the restart has neither passed nor failed: the workload was scaled to zero before its end, all its Pods are
// below a partition, or an override bypassed the soak.
func (a *restartAttempt) inconclusive() bool { return a.completed && !a.served && !a.failed }

// attemptIn sums up some restarts, newest first. The first restart that leaves a serving Pod decides the attempt.
func attemptIn(records []v1alpha1.RestartRecord) (found *restartAttempt) {
	for _, record := range slices.Backward(records) {
		if found == nil || found.inconclusive() {
			found = &restartAttempt{at: record.StartedAt.Time}
		}
		found.completed = record.Result == v1alpha1.ReasonSucceeded
		found.served = record.Served
		found.failed = found.failed || requeststatus.HasFailed(&record)
		if found.served {
			break
		}
	}
	return found
}

// attemptOf returns nil unless KICK has restarted the consumer with the change, or is writing the restart annotation.
func (c *Consumer) attemptOf(change freshness.Changes) *restartAttempt {
	if c.Request == nil || len(requeststatus.Uncovered(&c.Request.Status, change)) > 0 {
		return nil
	}
	status := &c.Request.Status
	for i, record := range slices.Backward(status.History) {
		if len(change.Without(freshness.Coverage{Changes: requeststatus.Changes(record.Sources)})) == 0 {
			attempt := attemptIn(status.History[:i+1])
			attempt.completed = attempt.completed || c.endedSuperseded()
			return attempt
		}
	}
	switch inHistory := len(status.History) > 0 && status.CurrentRollout.Draft == nil; {
	case c.restartIssued() && inHistory && c.servedWithoutSoak(&status.History[0]):
		return nil
	case c.restartIssued() && inHistory: // A record names only some of its sources.
		attempt := attemptIn(status.History[:1])
		attempt.at = attemptStart(status, change)
		return attempt
	case c.restartIssued():
		at := requeststatus.StampTime(status.CurrentRollout.Stamp)
		succeeded := c.stage() == requeststatus.Succeeded
		if draft := status.CurrentRollout.Draft; draft != nil { // The restartAt of an Argo Rollout may lie long before its restart.
			at = draft.StartedAt.Time
		}
		return &restartAttempt{at: at, completed: succeeded, served: succeeded && c.Rollout.Serves()}
	case c.stillCrashes(change):
		return &restartAttempt{at: attemptStart(status, change), failed: true}
	default:
		return nil
	}
}

// endedSuperseded reports whether the request has ended since another rollout took over its last restart. It then drops the annotation.
func (c *Consumer) endedSuperseded() bool {
	status := &c.Request.Status
	return status.History[0].Result == v1alpha1.ResultSuperseded && status.CurrentRollout.Stamp == ""
}

// attemptStart returns since when the last restart counts as an attempt for a change that its record does not list. A restart from before
// the change counts only from the end of the request, so that it never displaces a canary that has started in between.
func attemptStart(status *v1alpha1.KickRequestStatus, change freshness.Changes) time.Time {
	last := &status.History[0]
	end := cmp.Or(status.CompletedAt, last.EndedAt)
	if last.SourcesOmitted == 0 && end != nil && change.Latest().After(last.StartedAt.Time) {
		return end.Time
	}
	return last.StartedAt.Time
}

// servedWithoutSoak reports whether a restart whose record does not list a change cannot verify that change. The new Pods have that
// change only because they started after it, so they may not have soaked.
func (c *Consumer) servedWithoutSoak(record *v1alpha1.RestartRecord) bool {
	return record.Served && record.SourcesOmitted == 0 && c.Policy.CanarySoak() > 0
}

// stillCrashes reports whether the consumer is down since a restart for an earlier change of the source. It needs no other restart,
// because its Pods started after the change.
func (c *Consumer) stillCrashes(change freshness.Changes) bool {
	history := c.Request.Status.History
	down := !c.Rollout.Complete && c.Rollout.Replicas > 0
	if c.stage() != requeststatus.NoLongerRequired || !down || len(history) == 0 {
		return false
	}
	neverRecovered := requeststatus.HasFailed(&history[0]) && history[0].Result != v1alpha1.ReasonSucceeded && !history[0].Served
	return neverRecovered && slices.ContainsFunc(history[0].Sources, func(s v1alpha1.SourceChange) bool {
		return !change[sourceref.Source{Kind: s.Kind, Name: s.Name}].IsZero()
	})
}

// restartIssued reports whether the annotation of the recorded restart was written, or is being written.
func (c *Consumer) restartIssued() bool {
	last := c.Request.Status.CurrentRollout
	if c.stage() == requeststatus.NoLongerRequired || last.Stamp == "" {
		return false
	}
	sent := last.Issued || last.Attempts > 0
	return sent || last.Stamp == c.Stamp || requeststatus.Restarting(&c.Request.Status)
}

// restarts lists the restarts of a consumer that has a request, newest first. The history lacks the last one if the leader stopped right
// after it had set the annotation.
func (c *Consumer) restarts() []v1alpha1.RestartRecord {
	status := &c.Request.Status
	if last := status.CurrentRollout; last != nil && last.Draft != nil && last.Stamp == c.Stamp {
		return slices.Concat([]v1alpha1.RestartRecord{*last.Draft}, status.History)
	}
	return status.History
}

// outcomeOf returns the state after an attempt. Only serving Pods verify a change, so scaling a failed canary to zero does not clear the
// failure. A canary that has passed stays passed.
func (c *Consumer) outcomeOf(attempt *restartAttempt, input Input) State {
	switch stage := c.stage(); {
	case input.hasProceed(c.Request), attempt.served, c.Rollout.Serves() && c.recovered():
		return Passed
	case stage.Executing():
		return Restarting
	case attempt.failed, stage == requeststatus.Failed, c.Rollout.Replicas == 0:
		return Failed
	case stage == requeststatus.AwaitingRollout, stage == requeststatus.AwaitingResume, c.soaking():
		return Restarting
	default:
		return Failed
	}
}

// recovered reports whether the consumer has rolled out the change after its request stopped tracking the restart.
func (c *Consumer) recovered() bool {
	stage := c.stage()
	executingOrFailed := stage.Executing() || stage == requeststatus.Failed
	if !c.Rollout.Complete || executingOrFailed || c.soaking() {
		return false
	}
	return stage.Ended() || !requeststatus.StampTime(c.Stamp).Before(requeststatus.StampTime(c.Request.Status.CurrentRollout.Stamp))
}

// soaking reports whether the consumer has rolled out, and its Pods have yet to stay ready for the soak time.
func (c *Consumer) soaking() bool {
	last := c.Request.Status.CurrentRollout
	return last.Soaking && last.Issued && c.Rollout.Complete
}

// needsRestart reports whether the consumer's request is open for the change, or is about to open.
func (c *Consumer) needsRestart(change freshness.Changes) bool {
	if c.Request == nil || c.TrustedByAdoption {
		return false
	}
	last := c.Request.Status.CurrentRollout
	notIssued := last != nil && last.Stamp != "" && !last.Issued
	postponed := !c.stage().Ended() && notIssued
	return postponed || len(requeststatus.ReopeningChanges(&c.Request.Status, change)) > 0
}

// cannotRestartSoon reports whether the restart of the consumer is blocked for a long time. It checks the policies and not the status,
// because when a window opens for all consumers, most requests still show it closed.
func (c *Consumer) cannotRestartSoon(now time.Time) bool {
	status := &c.Request.Status
	closed := gateClosedAt(status.Gate, now)
	switch {
	case c.blockedExternally(), status.Owner != nil && closed:
		return true
	case c.Rollout.Paused, c.Rollout.OnDelete, c.Policy.Suspended(), c.Policy.DryRun():
		return true
	case c.Policy.ScheduleOpen(now):
		return false
	default: // schedule.expiry may bypass the closed schedule.
		return status.Certificate == nil || closed
	}
}

// gateClosedAt reports whether the gate in a status never opens, or is not checked again until after now. The gate may be nil.
func gateClosedAt(gate *v1alpha1.Gate, now time.Time) bool {
	if gate == nil {
		return false
	}
	return gate.Reason == v1alpha1.ReasonNeverOpens || requeststatus.StampTime(gate.RequeueAt).After(now)
}

// blockedExternally reports whether something outside the policies blocks the consumer.
func (c *Consumer) blockedExternally() bool {
	stage := c.stage()
	if stage == requeststatus.AwaitingHelm {
		return c.HelmInProgress
	}
	return stage == requeststatus.BlockedExternally || stage == requeststatus.RestartDenied || stage == requeststatus.AwaitingRollout
}
