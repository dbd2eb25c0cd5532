package canary

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Consumer is what is on record about a workload that consumes a source.
type Consumer struct {
	ID
	UID      types.UID
	Labelled bool
	Scope    policy.Scope
	Rollout  rollout.State
	// Stamp is the annotation on its Pod template.
	Stamp string
	// Releasing is true until Helm has applied the manifests of its release.
	Releasing bool
	// Request is nil for a workload that needs no restart.
	Request *v1alpha1.KickRequest
	// Reference is its use of the source, and ChangedAt the last change that counts for it.
	Reference deps.Reference
	ChangedAt time.Time
	// Trusts is true if it needs no restart for that change, because of adoption: Trust.
	Trusts bool
	// OwnDate is the date under which its request knows the change. It is zero if the source has one date for all consumers.
	OwnDate time.Time
}

// takesPart reports whether the consumer can be a canary or wait for one.
func (c *Consumer) takesPart() bool { return c.Scope.Canaries() > 0 || c.Labelled }

func (c *Consumer) in(state State) Peer {
	return Peer{ID: c.ID, UID: c.UID, State: state, Labelled: c.Labelled, Surges: c.Rollout.Surges, Replicas: c.Rollout.Replicas}
}

// peer says how far the consumer has come with a change.
func (c *Consumer) peer(change freshness.Changes, self bool, q Question) Peer {
	peer := c.in(Aside)
	peer.Follows = c.stage() == stored.Following
	switch try := c.tryOf(change); {
	case try != nil && try.inconclusive() && !q.waives(c.Request): // It stays aside, so that it never displaces the next canary.
	case try != nil:
		peer.State, peer.TriedAt = c.outcomeOf(try, q), try.at
		peer.Crashing = c.Request.Status.Ready().Reason == v1alpha1.ReasonPodsCrashing
	case c.Rollout.Replicas == 0, !self && c.lends():
	case !self && c.triesUnrecorded(change, q):
		peer.State, peer.TriedAt = Trying, stored.TimeOf(c.Stamp)
	case self && !c.Rollout.OnDelete:
		peer.State = Due // Its stored status is older than this decision.
	case c.needs(change) && !c.held(q.Now):
		peer.State = Due
	case !q.Available: // The asking workload is down already, and may be what holds this one.
	case c.needs(change) || !c.Rollout.Available:
		peer.State = Held
	}
	return peer
}

// triesUnrecorded reports whether only the template shows that the consumer is trying a change for a cluster policy. The editors of a
// namespace may delete requests, which must not rid them of a failed canary.
func (c *Consumer) triesUnrecorded(change freshness.Changes, q Question) bool {
	at := stored.TimeOf(c.Stamp)
	return q.Scope.ClusterAsksForCanaries() && !c.Rollout.Complete && !c.Rollout.OnDelete &&
		!at.Before(change.Latest()) && !at.After(q.Now)
}

// lends reports whether another workload runs the consumer's template, so that KICK never restarts it.
func (c *Consumer) lends() bool { return c.Request != nil && stored.TemplateOnly(&c.Request.Status) }

func (c *Consumer) stage() stored.Stage {
	if c.Request == nil {
		return stored.New
	}
	return stored.StageOf(&c.Request.Status)
}

// try sums up the restarts of a consumer since a change.
type try struct {
	// at is the start of the first.
	at time.Time
	// succeeded is true if the last one completed, and served if a Pod was available then.
	succeeded, served bool
	// failed is true if one of them has failed, even if it completed later.
	failed bool
}

// inconclusive reports whether the restart has neither passed nor failed, because the workload was scaled to zero before its end.
func (t *try) inconclusive() bool { return t.succeeded && !t.served && !t.failed }

// tryIn sums up some restarts, newest first. The first restart that leaves a serving Pod settles the try.
func tryIn(records []v1alpha1.RestartRecord) (found *try) {
	for _, record := range slices.Backward(records) {
		if found == nil || found.inconclusive() {
			found = &try{at: record.StartedAt.Time}
		}
		found.succeeded, found.served = record.Result == v1alpha1.ReasonSucceeded, record.Served
		if found.failed = found.failed || stored.HasFailed(&record); found.served {
			break
		}
	}
	return found
}

// tryOf returns nil unless KICK has restarted the consumer with the change, or is writing that stamp.
func (c *Consumer) tryOf(change freshness.Changes) *try {
	if c.Request == nil || len(stored.Uncovered(&c.Request.Status, change)) > 0 {
		return nil
	}
	status := &c.Request.Status
	for i, record := range slices.Backward(status.History) {
		if len(change.Without(freshness.Coverage{Changes: stored.Changes(record.Sources)})) == 0 {
			return tryIn(status.History[:i+1])
		}
	}
	switch inHistory := len(status.History) > 0 && status.CurrentRollout.Draft == nil; {
	case c.stamped() && inHistory && c.servedByChance(&status.History[0]):
		return nil
	case c.stamped() && inHistory: // A record names only some of its sources.
		return tryIn(status.History[:1])
	case c.stamped():
		at, succeeded := stored.TimeOf(status.CurrentRollout.Stamp), c.stage() == stored.Succeeded
		if draft := status.CurrentRollout.Draft; draft != nil { // The restartAt of an Argo Rollout may lie long before its restart.
			at = draft.StartedAt.Time
		}
		return &try{at: at, succeeded: succeeded, served: succeeded && c.Rollout.Available}
	case c.stillCrashes(change):
		return &try{at: status.History[0].StartedAt.Time, failed: true}
	default:
		return nil
	}
}

// servedByChance reports whether a restart that does not name a change is no proof of it. The new Pods have that change only because they
// started after it, so they may not have soaked.
func (c *Consumer) servedByChance(record *v1alpha1.RestartRecord) bool {
	return record.Served && record.SourcesOmitted == 0 && c.Scope.CanarySoak() > 0
}

// stillCrashes reports whether the consumer is down since a restart for an earlier change of the source. It needs no other restart,
// because its Pods came after the change.
func (c *Consumer) stillCrashes(change freshness.Changes) bool {
	history := c.Request.Status.History
	if c.stage() != stored.Unneeded || c.Rollout.Complete || len(history) == 0 {
		return false
	}
	return history[0].Result != v1alpha1.ReasonSucceeded && slices.ContainsFunc(history[0].Sources, func(s v1alpha1.SourceChange) bool {
		return !change[deps.Source{Kind: s.Kind, Name: s.Name}].IsZero()
	})
}

// stamped reports whether the restart on record was made, or is being written.
func (c *Consumer) stamped() bool {
	last := c.Request.Status.CurrentRollout
	return c.stage() != stored.Unneeded && last.Stamp != "" &&
		(last.Issued || last.Attempts > 0 || last.Stamp == c.Stamp || stored.Restarting(&c.Request.Status))
}

// outcomeOf says what became of a try. Only serving Pods prove a change, so scaling a failed canary to zero does not clear it. What
// has passed stays passed.
func (c *Consumer) outcomeOf(try *try, q Question) State {
	switch stage := c.stage(); {
	case q.waives(c.Request), try.served:
		return Passed
	case c.Rollout.Available && try.succeeded, c.Rollout.Available && c.recovered():
		return Passed
	case stage.Executing():
		return Trying
	case try.failed, stage == stored.Failed, c.Rollout.Replicas == 0:
		return Failed
	case stage == stored.AwaitingRollout, stage == stored.AwaitingResume, c.soaks():
		return Trying
	default:
		return Failed
	}
}

// recovered reports whether the consumer has rolled out the change after its request stopped following the restart.
func (c *Consumer) recovered() bool {
	stage := c.stage()
	if !c.Rollout.Complete || stage.Executing() || stage == stored.Failed || c.soaks() {
		return false
	}
	return stage.Ended() || !stored.TimeOf(c.Stamp).Before(stored.TimeOf(c.Request.Status.CurrentRollout.Stamp))
}

// soaks reports whether the consumer has rolled out, and its Pods have yet to last.
func (c *Consumer) soaks() bool {
	last := c.Request.Status.CurrentRollout
	return last.Soaking && last.Issued && c.Rollout.Complete
}

// needs reports whether the consumer's request is open for the change, or is about to open.
func (c *Consumer) needs(change freshness.Changes) bool {
	if c.Request == nil || c.Trusts {
		return false
	}
	last := c.Request.Status.CurrentRollout
	postponed := !c.stage().Ended() && last != nil && last.Stamp != "" && !last.Issued
	return postponed || len(stored.Reopening(&c.Request.Status, change)) > 0
}

// held reports whether the consumer cannot restart soon. It asks the policies and not the status: when a window opens for all
// consumers, most requests still show it closed.
func (c *Consumer) held(now time.Time) bool {
	status := &c.Request.Status
	closed := status.Gate != nil && (status.Gate.Reason == v1alpha1.ReasonNeverOpens || stored.TimeOf(status.Gate.RequeueAt).After(now))
	lasting := c.blocked() || status.Owner != nil && closed
	return lasting || c.Rollout.Paused || c.Rollout.OnDelete || c.Scope.Suspended() || c.Scope.DryRun() ||
		!c.Scope.Open(now) && (status.Certificate == nil || closed) // schedule.expiry may have opened it.
}

// blocked reports whether something outside the policies holds the consumer.
func (c *Consumer) blocked() bool {
	stage := c.stage()
	return stage == stored.Blocked || stage == stored.Refused || stage == stored.AwaitingRollout ||
		stage == stored.AwaitingHelm && c.Releasing
}
