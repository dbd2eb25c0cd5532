package request

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
)

// noteCertificate records which certificate the stale Pods run on, where windows can keep its renewal from them. The record is as
// good as the finding that the Pods are stale, so a long wait lists no Pods.
func (m *machine) noteCertificate(recalled bool) Need {
	renewed := slices.DeleteFunc(m.brings.Newest(), func(source deps.Source) bool { return len(m.facts.Renewals[source]) == 0 })
	known, latest := m.status.Certificate, m.status.LatestObservedDependencyChange
	switch {
	case len(renewed) == 0 || known == nil && m.facts.Scope.Open(m.now) && len(m.facts.Scope.Providers()) == 0:
		m.status.Certificate = nil
	case m.facts.Evidence.PodsRead:
		if found := m.firstToEnd(renewed); known == nil || found == nil || found.Name != known.Name || !found.EndsAt.Equal(&known.EndsAt) {
			m.status.Certificate = found
		}
	case !recalled || known == nil || latest == nil || !latest.Time.Equal(m.facts.Changes.Latest()):
		return NeedPods
	}
	return NeedNothing
}

// firstToEnd returns the running certificate that ends first. It prefers one that a restart would replace by a longer one.
func (m *machine) firstToEnd(sources []deps.Source) *v1alpha1.RunningCertificate {
	var first *v1alpha1.RunningCertificate
	for _, source := range sources {
		held := m.facts.Renewals[source]
		for len(held) > 1 && !freshness.ReadBefore(source, held[1].Since, m.facts.Evidence.Pods) {
			held = held[1:]
		}
		running := &v1alpha1.RunningCertificate{Kind: source.Kind, Name: source.Name, EndsAt: metav1.NewTime(held[0].EndsAt)}
		if known := m.status.Certificate; known != nil && known.Kind == source.Kind && known.Name == source.Name &&
			freshness.ReadBefore(source, held[0].Since, m.facts.Evidence.Pods) {
			running = known // The Pods are older than all that the ledger still holds.
		}
		if !running.EndsAt.IsZero() && (!m.renewable(first) || m.renewable(running) && running.EndsAt.Before(&first.EndsAt)) {
			first = running
		}
	}
	return first
}

// renewable reports whether the source holds a certificate that ends later than the running one.
func (m *machine) renewable(running *v1alpha1.RunningCertificate) bool {
	if running == nil {
		return false
	}
	held := m.facts.Renewals[deps.Source{Kind: running.Kind, Name: running.Name}]
	return len(held) > 0 && held[len(held)-1].EndsAt.After(running.EndsAt.Time)
}

// certificateEnd is when a certificate ends that the restart would renew, zero for none.
func (m *machine) certificateEnd() time.Time {
	if !m.renewable(m.status.Certificate) {
		return time.Time{}
	}
	return m.status.Certificate.EndsAt.Time
}

// warnOfCertificate says so if the running certificate ends before closed windows open.
func (m *machine) warnOfCertificate(block *gate.Block) {
	endsAt, running := m.certificateEnd(), m.status.Certificate
	closed := block.Reason == v1alpha1.ReasonOutsideSchedule || block.Reason == v1alpha1.ReasonNeverOpens
	inTime := !block.ForCertificate && block.OpensAt != "" && timeOf(block.OpensAt).Before(endsAt)
	if endsAt.IsZero() || !closed || inTime {
		return
	}
	block.Message += fmt.Sprintf("; the Pods run on a certificate of %s %s that ends at %s",
		running.Kind, running.Name, endsAt.UTC().Format(time.RFC3339))
	if block.ForCertificate {
		block.Message += ", so schedule.expiry lets the restart pass at " + block.OpensAt
		return
	}
	block.Message += ", before the schedule opens; set schedule.expiry, or restart with an override"
	if running.WarnedAt == nil {
		running.WarnedAt = new(metav1.NewMicroTime(m.now))
	}
}
