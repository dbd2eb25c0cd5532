package canary

import (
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

// Consumer is what is on record about a workload that consumes a source.
type Consumer struct {
	ID
	UID            types.UID
	HasCanaryLabel bool
	Scope          policy.Effective
	Rollout        rollout.State
	// Stamp is the annotation on its Pod template.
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
	// OwnChangedAt is the date under which its request knows the change. It is zero if the source has one date for all consumers.
	OwnChangedAt time.Time
}

// participates reports whether the consumer can be a canary or wait for one.
func (c *Consumer) participates() bool { return c.Scope.Canaries() > 0 || c.HasCanaryLabel }

func (c *Consumer) asPeer(state State) Peer {
	return Peer{ID: c.ID, UID: c.UID, State: state, HasCanaryLabel: c.HasCanaryLabel, Surges: c.Rollout.Surges, Replicas: c.Rollout.Replicas}
}

// peer says how far the consumer has come with a change.
func (c *Consumer) peer(change freshness.Changes, self bool, input Input) Peer {
	peer := c.asPeer(NotAffected)
	peer.WaitsForCanary = c.stage() == requeststatus.WaitingForCanary
	switch attempt := c.attemptOf(change); {
	case attempt != nil && attempt.inconclusive() && !input.hasProceed(c.Request): // It stays aside, so that it never displaces the next canary.
	case attempt != nil:
		peer.State = c.outcomeOf(attempt, input)
		peer.RestartedAt = attempt.at
		peer.Crashing = c.Request.Status.Ready().Reason == v1alpha1.ReasonPodsCrashing
	case c.Rollout.Replicas == 0, !self && c.isReferenced():
	case !self && c.restartingWithoutRecord(change, input):
		peer.State = Restarting
		peer.RestartedAt = requeststatus.StampTime(c.Stamp)
	case self && !c.Rollout.OnDelete:
		peer.State = AboutToRestart // Its stored status is older than this decision.
	case c.needsRestart(change) && !c.cannotRestartSoon(input.Now):
		peer.State = AboutToRestart
	case !input.Available: // The asking workload is down already, and may be what holds this one.
	case c.needsRestart(change) || !c.Rollout.Available:
		peer.State = Blocked
	}
	return peer
}

// restartingWithoutRecord reports whether only the template shows that the consumer is trying a change for a cluster policy. The editors of a
// namespace may delete requests, which must not rid them of a failed canary.
func (c *Consumer) restartingWithoutRecord(change freshness.Changes, input Input) bool {
	at := requeststatus.StampTime(c.Stamp)
	return input.Scope.ClusterRequiresCanaries() && !c.Rollout.Complete && !c.Rollout.OnDelete &&
		!at.Before(change.Latest()) && !at.After(input.Now)
}

// isReferenced reports whether another workload runs the consumer's template, so that KICK never restarts it.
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
	// at is the start of the first.
	at time.Time
	// succeeded is true if the last one completed, and served if a Pod was available then.
	succeeded, served bool
	// failed is true if one of them has failed, even if it completed later.
	failed bool
}

// inconclusive reports whether the restart has neither passed nor failed, because the workload was scaled to zero before its end.
func (t *restartAttempt) inconclusive() bool { return t.succeeded && !t.served && !t.failed }

// attemptIn sums up some restarts, newest first. The first restart that leaves a serving Pod settles the try.
func attemptIn(records []v1alpha1.RestartRecord) (found *restartAttempt) {
	for _, record := range slices.Backward(records) {
		if found == nil || found.inconclusive() {
			found = &restartAttempt{at: record.StartedAt.Time}
		}
		found.succeeded = record.Result == v1alpha1.ReasonSucceeded
		found.served = record.Served
		if found.failed = found.failed || requeststatus.HasFailed(&record); found.served {
			break
		}
	}
	return found
}

// attemptOf returns nil unless KICK has restarted the consumer with the change, or is writing that stamp.
func (c *Consumer) attemptOf(change freshness.Changes) *restartAttempt {
	if c.Request == nil || len(requeststatus.Uncovered(&c.Request.Status, change)) > 0 {
		return nil
	}
	status := &c.Request.Status
	for i, record := range slices.Backward(status.History) {
		if len(change.Without(freshness.Coverage{Changes: requeststatus.Changes(record.Sources)})) == 0 {
			return attemptIn(status.History[:i+1])
		}
	}
	switch inHistory := len(status.History) > 0 && status.CurrentRollout.Draft == nil; {
	case c.restartIssued() && inHistory && c.servedWithoutSoak(&status.History[0]):
		return nil
	case c.restartIssued() && inHistory: // A record names only some of its sources.
		return attemptIn(status.History[:1])
	case c.restartIssued():
		at := requeststatus.StampTime(status.CurrentRollout.Stamp)
		succeeded := c.stage() == requeststatus.Succeeded
		if draft := status.CurrentRollout.Draft; draft != nil { // The restartAt of an Argo Rollout may lie long before its restart.
			at = draft.StartedAt.Time
		}
		return &restartAttempt{at: at, succeeded: succeeded, served: succeeded && c.Rollout.Available}
	case c.stillCrashes(change):
		return &restartAttempt{at: status.History[0].StartedAt.Time, failed: true}
	default:
		return nil
	}
}

// servedWithoutSoak reports whether a restart that does not name a change is no proof of it. The new Pods have that change only because they
// started after it, so they may not have soaked.
func (c *Consumer) servedWithoutSoak(record *v1alpha1.RestartRecord) bool {
	return record.Served && record.SourcesOmitted == 0 && c.Scope.CanarySoak() > 0
}

// stillCrashes reports whether the consumer is down since a restart for an earlier change of the source. It needs no other restart,
// because its Pods came after the change.
func (c *Consumer) stillCrashes(change freshness.Changes) bool {
	history := c.Request.Status.History
	if c.stage() != requeststatus.NoLongerRequired || c.Rollout.Complete || len(history) == 0 {
		return false
	}
	return history[0].Result != v1alpha1.ReasonSucceeded && slices.ContainsFunc(history[0].Sources, func(s v1alpha1.SourceChange) bool {
		return !change[sourceref.Source{Kind: s.Kind, Name: s.Name}].IsZero()
	})
}

// restartIssued reports whether the restart on record was made, or is being written.
func (c *Consumer) restartIssued() bool {
	last := c.Request.Status.CurrentRollout
	return c.stage() != requeststatus.NoLongerRequired && last.Stamp != "" &&
		(last.Issued || last.Attempts > 0 || last.Stamp == c.Stamp || requeststatus.Restarting(&c.Request.Status))
}

// outcomeOf says what became of a try. Only serving Pods prove a change, so scaling a failed canary to zero does not clear it. What
// has passed stays passed.
func (c *Consumer) outcomeOf(attempt *restartAttempt, input Input) State {
	switch stage := c.stage(); {
	case input.hasProceed(c.Request), attempt.served:
		return Passed
	case c.Rollout.Available && attempt.succeeded, c.Rollout.Available && c.recovered():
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

// recovered reports whether the consumer has rolled out the change after its request stopped following the restart.
func (c *Consumer) recovered() bool {
	stage := c.stage()
	if !c.Rollout.Complete || stage.Executing() || stage == requeststatus.Failed || c.soaking() {
		return false
	}
	return stage.Ended() || !requeststatus.StampTime(c.Stamp).Before(requeststatus.StampTime(c.Request.Status.CurrentRollout.Stamp))
}

// soaking reports whether the consumer has rolled out, and its Pods have yet to last.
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
	postponed := !c.stage().Ended() && last != nil && last.Stamp != "" && !last.Issued
	return postponed || len(requeststatus.ReopeningChanges(&c.Request.Status, change)) > 0
}

// cannotRestartSoon reports whether the consumer cannot restart soon. It asks the policies and not the status: when a window opens for all
// consumers, most requests still show it closed.
func (c *Consumer) cannotRestartSoon(now time.Time) bool {
	status := &c.Request.Status
	closed := status.Gate != nil && (status.Gate.Reason == v1alpha1.ReasonNeverOpens || requeststatus.StampTime(status.Gate.RequeueAt).After(now))
	longBlocked := c.blockedExternally() || status.Owner != nil && closed
	return longBlocked || c.Rollout.Paused || c.Rollout.OnDelete || c.Scope.Suspended() || c.Scope.DryRun() ||
		!c.Scope.ScheduleOpen(now) && (status.Certificate == nil || closed) // schedule.expiry may have opened it.
}

// blockedExternally reports whether something outside the policies holds the consumer.
func (c *Consumer) blockedExternally() bool {
	stage := c.stage()
	return stage == requeststatus.BlockedExternally || stage == requeststatus.RestartDenied || stage == requeststatus.AwaitingRollout ||
		stage == requeststatus.AwaitingHelm && c.HelmInProgress
}
