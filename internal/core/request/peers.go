package request

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Peers are the workloads that share changes with a workload under a policy with canaries.
type Peers struct {
	Self canary.ID
	// Of lists the changes of each source that the workload may lack. A later change of one key does not replace the change of another.
	Of map[deps.Source][]SharedChange
}

// SharedChange is one change of a source, with the workloads that could try it.
type SharedChange struct {
	At    time.Time
	Peers []Peer
}

// LackedAfter returns the instant after which the workload of an open request may lack the changes of a source.
func LackedAfter(status *v1alpha1.KickRequestStatus, source deps.Source, now time.Time) time.Time {
	if covered, known := coverageOf(status.CurrentRollout).Changes[source]; known {
		return covered
	}
	return instant.Earliest(status.OpenSince(), now).Add(-time.Minute) // A request opens a moment after its first change.
}

// Peer is what is on record about a workload that a change concerns.
type Peer struct {
	canary.ID
	Labelled bool
	Scope    policy.Scope
	Rollout  rollout.State
	// Stamp is the annotation on its Pod template.
	Stamp string
	// Request is nil for a workload that needs no restart.
	Request *v1alpha1.KickRequest
}

// canaries returns the place of the workload in the trials of the changes that its restart brings.
func (m *machine) canaries() canary.Verdict {
	peers := m.facts.Peers
	if peers == nil {
		return canary.Verdict{}
	}
	var trials []canary.Trial
	for _, source := range m.brings.Newest() {
		for _, change := range peers.Of[source] {
			trial := canary.Trial{Source: source}
			for i := range change.Peers {
				trial.Peers = append(trial.Peers, m.judgePeer(&change.Peers[i], freshness.Changes{source: change.At}))
			}
			trials = append(trials, trial)
		}
	}
	return canary.Judge(peers.Self, trials, m.facts.Scope.Canaries())
}

func (m *machine) judgePeer(peer *Peer, change freshness.Changes) canary.Peer {
	judged := canary.Peer{ID: peer.ID, Labelled: peer.Labelled, Surges: peer.Rollout.Surges, Replicas: peer.Rollout.Replicas}
	judged.Follows = peer.Request != nil && peer.Request.Status.Ready().Reason == v1alpha1.ReasonAwaitingCanary
	switch try := peer.tryOf(change); {
	case try != nil:
		judged.State, judged.TriedAt = m.outcomeOf(peer, try), try.at
	case peer.Rollout.Replicas == 0:
	case peer.ID == m.facts.Peers.Self && !peer.Rollout.Manual:
		judged.State = canary.Due // Its stored status is older than this decision.
	case peer.needs(change) && !peer.held(m.now):
		judged.State = canary.Due
	case !m.facts.Evidence.Rollout.Available: // This workload is down already, and may be what holds the peer.
	case peer.needs(change) || !peer.Rollout.Available:
		judged.State = canary.Held
	}
	return judged
}

// try sums up the restarts of a peer since a change.
type try struct {
	// at is the start of the first.
	at time.Time
	// succeeded is true if one of them completed. movedOn is true if another restart has followed that one.
	succeeded, movedOn bool
	// failed is true if the last one has failed, even if it completed later.
	failed bool
}

// tryOf returns nil unless KICK has restarted the peer with the change, or is writing that stamp.
func (p *Peer) tryOf(change freshness.Changes) (found *try) {
	if p.Request == nil || len(Uncovered(&p.Request.Status, change)) > 0 {
		return nil
	}
	status := &p.Request.Status
	for i, record := range slices.Backward(status.History) {
		if found == nil && len(change.Without(coverageOf(&v1alpha1.Rollout{Covers: record.Sources}))) == 0 {
			found = &try{at: record.StartedAt.Time}
		}
		if found != nil && !found.succeeded {
			found.succeeded, found.movedOn, found.failed = record.Result == v1alpha1.ReasonSucceeded, i > 0, record.Failure != ""
		}
	}
	switch {
	case found != nil:
		return found
	case p.stamped(): // The history does not have the restart yet, or does not name all its sources.
		return &try{at: timeOf(status.CurrentRollout.Stamp), succeeded: status.Phase == v1alpha1.PhaseSucceeded}
	case p.stillCrashes(change):
		return &try{at: status.History[0].StartedAt.Time, failed: true}
	default:
		return nil
	}
}

// stillCrashes reports whether the peer is down since a restart for an earlier change of the source. It needs no other restart,
// because its Pods came after the change.
func (p *Peer) stillCrashes(change freshness.Changes) bool {
	status := &p.Request.Status
	if status.Phase != v1alpha1.PhaseNoLongerRequired || p.Rollout.Complete || len(status.History) == 0 {
		return false
	}
	last := &status.History[0]
	return last.Result != v1alpha1.ReasonSucceeded && slices.ContainsFunc(last.Sources, func(s v1alpha1.SourceChange) bool {
		return !change[deps.Source{Kind: s.Kind, Name: s.Name}].IsZero()
	})
}

// stamped reports whether the restart on record was made, or is being written.
func (p *Peer) stamped() bool {
	status := &p.Request.Status
	last := status.CurrentRollout
	return status.Phase != v1alpha1.PhaseNoLongerRequired && last.Stamp != "" &&
		(last.Issued || last.Attempts > 0 || last.Stamp == p.Stamp || Restarting(status))
}

// outcomeOf says what became of the try of a peer. Only serving Pods prove a change: a rollout also completes if it is scaled to zero.
func (m *machine) outcomeOf(peer *Peer, try *try) canary.State {
	phase, state := peer.Request.Status.Phase, peer.Rollout
	switch {
	case m.waived(peer.Request), try.succeeded && try.movedOn, state.Available && (try.succeeded || peer.recovered()):
		return canary.Passed
	case phase == v1alpha1.PhaseExecuting:
		return canary.Trying
	case try.failed, phase == v1alpha1.PhaseFailed, state.Replicas == 0:
		return canary.Failed
	case try.succeeded, phase == v1alpha1.PhaseWaitingForRollout:
		return canary.Trying
	default:
		return canary.Failed
	}
}

// recovered reports whether the peer has rolled out the change after its request stopped following the restart.
func (p *Peer) recovered() bool {
	status := &p.Request.Status
	if !p.Rollout.Complete || status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseFailed {
		return false
	}
	return status.Phase.Terminal() || !timeOf(p.Stamp).Before(timeOf(status.CurrentRollout.Stamp))
}

// waived reports whether a person lets the others follow this very restart. Against a cluster policy that takes an override.
func (m *machine) waived(of *v1alpha1.KickRequest) bool {
	word := of.Spec.Proceed
	return word != nil && word.Stamp == of.Status.CurrentRollout.ID() &&
		(!m.facts.Scope.ClusterAsksForCanaries() || word.Override && !m.settings.OverrideUnchecked)
}

// needs reports whether the peer's request is open for the change, or is about to open.
func (p *Peer) needs(change freshness.Changes) bool {
	if p.Request == nil {
		return false
	}
	status := &p.Request.Status
	last := status.CurrentRollout
	postponed := !status.Phase.Terminal() && last != nil && last.Stamp != "" && !last.Issued
	return postponed || len(reopening(status, change)) > 0
}

// lasting are the reasons to wait that may hold a workload for hours, beside its policies and GitOps.
var lasting = []string{
	v1alpha1.ReasonMissingSource, v1alpha1.ReasonDisruptionBudget, v1alpha1.ReasonCanaryFailed, v1alpha1.ReasonRestartDenied,
	v1alpha1.ReasonRolloutInProgress, v1alpha1.ReasonConfigurationError,
}

// held reports whether the peer cannot restart soon. It asks the policies and not the status: when a window opens for all peers,
// most requests still show it closed.
func (p *Peer) held(now time.Time) bool {
	status := &p.Request.Status
	closed := status.Gate != nil && (status.Gate.Reason == v1alpha1.ReasonNeverOpens || timeOf(status.Gate.RequeueAt).After(now))
	byOwner := status.Phase == v1alpha1.PhaseWaitingForOwner || status.Phase == v1alpha1.PhaseWaitingForApplicationSync ||
		status.Owner != nil && closed
	return byOwner || p.Rollout.Paused || p.Rollout.Manual || p.Scope.Suspended() || p.Scope.DryRun() ||
		!p.Scope.Open(now) && (status.Certificate == nil || closed) || // schedule.expiry may have opened it.
		slices.Contains(lasting, status.Ready().Reason)
}
