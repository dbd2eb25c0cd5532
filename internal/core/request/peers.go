package request

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Peers are the workloads that share changes with a workload under a policy with canaries.
type Peers struct {
	Self canary.ID
	// Of lists the workloads that the last change of a source concerns, including Self.
	Of map[deps.Source][]Peer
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
		trial := canary.Trial{Source: source}
		for i := range peers.Of[source] {
			trial.Peers = append(trial.Peers, m.judgePeer(&peers.Of[source][i], freshness.Changes{source: m.brings[source]}))
		}
		trials = append(trials, trial)
	}
	return canary.Judge(peers.Self, trials, m.facts.Scope.Canaries())
}

func (m *machine) judgePeer(peer *Peer, change freshness.Changes) canary.Peer {
	judged := canary.Peer{ID: peer.ID, Labelled: peer.Labelled, Surges: peer.Rollout.Surges, Replicas: peer.Rollout.Replicas}
	switch {
	case peer.Rollout.Replicas == 0:
	case peer.tried(change):
		judged.State, judged.TriedAt = m.outcomeOf(peer), timeOf(peer.Request.Status.CurrentRollout.Stamp)
	case peer.ID == m.facts.Peers.Self && !peer.Rollout.Manual:
		judged.State = canary.Due // Its stored status is older than this decision.
	case !peer.needs(change):
	case peer.held(m.now):
		judged.State = canary.Held
	default:
		judged.State = canary.Due
	}
	return judged
}

// tried reports whether KICK has restarted the peer with the change, or is writing that stamp.
func (p *Peer) tried(change freshness.Changes) bool {
	if p.Request == nil || p.Request.Status.Phase == v1alpha1.PhaseNoLongerRequired || len(Uncovered(&p.Request.Status, change)) > 0 {
		return false
	}
	status := &p.Request.Status
	last := status.CurrentRollout
	return last.Stamp != "" && (last.Issued || last.Attempts > 0 || last.Stamp == p.Stamp || Restarting(status))
}

// outcomeOf says what became of the restart of a peer.
func (m *machine) outcomeOf(peer *Peer) canary.State {
	status := &peer.Request.Status
	switch {
	case status.Phase == v1alpha1.PhaseSucceeded || m.waived(peer.Request):
		return canary.Passed
	case status.Phase == v1alpha1.PhaseFailed:
		return canary.Failed
	case status.Phase == v1alpha1.PhaseExecuting:
		return canary.Trying
	case peer.Rollout.Complete && !timeOf(peer.Stamp).Before(timeOf(status.CurrentRollout.Stamp)):
		return canary.Passed // Another change has opened its request again.
	case status.Phase == v1alpha1.PhaseWaitingForRollout:
		return canary.Trying
	default:
		return canary.Failed
	}
}

// waived reports whether a person lets the others follow this very restart. Against a cluster policy that takes an override.
func (m *machine) waived(of *v1alpha1.KickRequest) bool {
	word := of.Spec.Proceed
	return word != nil && word.Stamp == of.Status.CurrentRollout.Stamp &&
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
	byOwner := status.Phase == v1alpha1.PhaseWaitingForOwner || status.Phase == v1alpha1.PhaseWaitingForApplicationSync ||
		status.Owner != nil && status.Gate != nil && (status.Gate.Reason == v1alpha1.ReasonNeverOpens || timeOf(status.Gate.RequeueAt).After(now))
	return byOwner || p.Rollout.Paused || p.Rollout.Manual || p.Scope.Suspended() || p.Scope.DryRun() || !p.Scope.Open(now) ||
		slices.Contains(lasting, status.Ready().Reason)
}
