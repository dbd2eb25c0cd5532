package request

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
)

// permission asks the gate for a restart, and returns the step to take instead if it may not run. Facts about other workloads are
// gathered only for a restart that nothing else holds.
func (m *machine) permission(verdict freshness.Verdict) (instead Step, granted bool) {
	m.brings = verdict.Stale
	if need := m.noteCertificate(verdict.Recalled); need != NeedNothing {
		return Step{Need: need}, false
	}
	doubtful := func(budget disruption.Budget) bool { return budget.Doubtful(m.facts.Evidence.Rollout) }
	switch block := m.blocked(); {
	case block != nil:
		return m.waitForGate(block), false
	case m.overridden():
	case m.facts.Scope.RespectsBudgets() && !m.facts.Budgets.PodsRead && slices.ContainsFunc(m.facts.Budgets.Selecting, doubtful):
		return Step{Need: NeedBudgetPods}, false
	case m.facts.Scope.Canaries() > 0 && m.facts.Peers == nil:
		return Step{Need: NeedPeers}, false
	}
	return Step{}, true
}

// claim is what the restart counts against. A canary needs its place only until its request shows that it has begun.
func (m *machine) claim(step Step) gate.Claim {
	if step.Status.Phase.Terminal() {
		return gate.Claim{}
	}
	claim := gate.ClaimOf(m.facts.Namespace, m.facts.Scope, m.facts.Budgets.Selecting, m.overridden())
	// An urgent restart keeps a slot free, but not through a long quiet period.
	claim.Urgent = step.RecheckAt.Before(m.now.Add(clockGlance)) && freshness.Failing(m.brings, m.facts.Evidence.Pods)
	if step.Need == NeedRoom {
		return claim.Leading(m.canaries().Leads)
	}
	return claim
}

// budgetHold says which budget has no room, empty if all have or nobody has asked yet.
func (m *machine) budgetHold() string {
	if !m.facts.Budgets.PodsRead {
		return ""
	}
	return disruption.Hold(m.facts.Budgets.Selecting, m.facts.Evidence.Rollout, m.brings.Newest())
}

// blocked asks the gate.
func (m *machine) blocked() *gate.Block {
	m.status.Owner = gate.OwnerOf(m.facts.Scope, &m.facts.Owners)
	input := m.gateInput()
	block := gate.Evaluate(input)
	m.explainUnchecked(block, input)
	return block
}

// gateInput is what the gate looks at.
func (m *machine) gateInput() gate.Input {
	open := Uncovered(&m.status, m.facts.Changes)
	return gate.Input{
		Scope:    m.facts.Scope,
		Now:      m.now,
		Latest:   m.collecting(open).Latest(),
		Since:    m.since(),
		Manual:   m.asked(),
		Override: m.overridden(),
		Last:     m.lastRestart(),
		Writers:  m.writers(open),
		Stale:    true,
		Missing:  m.facts.Missing,
		Full:     m.facts.Room.Full,
		Owners:   m.facts.Owners,
		Budget:   m.budgetHold(),
		Canaries: m.canaries(),

		Namespace:         m.facts.Namespace,
		CertificateEndsAt: m.certificateEnd(),
	}
}

// collecting returns the changes that the quiet period counts from. A request that ended without a restart has not waited for the
// changes that it covers.
func (m *machine) collecting(open freshness.Changes) freshness.Changes {
	if m.standing == undecided {
		return open.And(m.brings)
	}
	return open
}

// clockDifference is by how much the clock that stamped a restart may be ahead of this one.
const clockDifference = time.Minute

// lastRestart is the later of the restart on record and the stamp on the template. A stamp may be older than its restart, and a
// stamp far in the future means nothing.
func (m *machine) lastRestart() gate.Restart {
	var last gate.Restart
	switch current := m.status.CurrentRollout; {
	case current == nil:
	case m.standing.unwritten():
		// The restart before it has a streak that is lower by at most one.
		last.Streak = max(0, current.Streak-1)
	case m.standing == undecided:
		// The request ended without a restart. The streak expires as it does after a restart.
		ended := gate.Restart{At: current.StartedAt.Time, Streak: current.Streak}
		last.Streak = ended.FollowedAt(m.since()).Streak
	default:
		last = gate.Restart{At: m.latest(timeOf(current.Stamp), current.StartedAt.Time), Streak: current.Streak}
	}
	if at := m.latest(timeOf(m.facts.Stamp)); at.After(last.At) {
		last = last.FollowedAt(at)
	}
	return last
}

// latest returns the latest of some times that are not far in the future, the zero time for none.
func (m *machine) latest(times ...time.Time) time.Time {
	var latest time.Time
	for _, at := range times {
		if at.After(latest) && !at.After(m.now.Add(clockDifference)) {
			latest = at
		}
	}
	return latest
}

// writers says who writes the changed sources.
func (m *machine) writers(changes freshness.Changes) string {
	var writers []string
	for _, source := range changes.Newest() {
		if names := m.facts.Writers[source]; names != "" {
			writers = append(writers, fmt.Sprintf("%s (%s %s)", names, source.Kind, source.Name))
		}
	}
	if len(writers) == 0 {
		return "managers that the API server does not name"
	}
	return strings.Join(writers, "; ")
}

// waitForGate holds a restart back. It checks again soon even if the gate opens much later, because the clock may be set.
func (m *machine) waitForGate(block *gate.Block) Step {
	m.warnOfCertificate(block)
	step := m.waitWith(block.Phase, block.Reason, block.Message)
	step.Status.Gate = &v1alpha1.Gate{
		Reason: block.Reason, Message: cut(block.Message, maxMessage), RequeueAt: block.OpensAt,
		Policies: block.Policies, Canary: block.Canary,
	}
	if block.Canary != "" {
		step.Awaited = m.canaries().Awaited
	}
	step.RecheckAt = block.RecheckAt
	if glance := m.now.Add(clockGlance); block.Phase == v1alpha1.PhaseWaitingForGate && step.RecheckAt.After(glance) {
		step.RecheckAt = glance
	}
	return step
}
