package assess

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
)

// withCertificate adds the certificate that the stale Pods run on.
func withCertificate(a Assessment, stale freshness.Lines) Assessment {
	s := a.subject
	renewals := s.facts.Renewals
	for _, line := range stale {
		running := runningCertificate(s, line)
		if running == nil {
			continue
		}
		// The certificate that expires first counts, among those that a restart would renew.
		renews := renewable(renewals, running)
		if a.Renews && !renews {
			continue
		}
		if !a.Renews || running.EndsAt.Before(&a.Certificate.EndsAt) {
			a.Certificate, a.Renews = running, renews
		}
	}
	return a
}

// runningCertificate returns the oldest certificate of a changed source that a Pod may run on, nil for none.
func runningCertificate(s *subject, change *freshness.Line) *v1alpha1.RunningCertificate {
	source, pods := change.Source, s.facts.Pods
	held := s.facts.Renewals[source]
	if len(held) == 0 {
		return nil
	}
	lacked := func(renewal observation.Certificate) bool {
		if renewal.Since.Equal(change.ChangedAt) { // The check also doubts a Pod from the second of the renewal.
			return !change.InPods
		}
		return freshness.ReadBefore(source, renewal.Since, pods)
	}
	for len(held) > 1 && !lacked(held[1]) {
		held = held[1:]
	}
	if known := s.status.Certificate; known != nil && source == (deps.Source{Kind: known.Kind, Name: known.Name}) {
		olderThanLedger := freshness.ReadBefore(source, held[0].Since, pods)
		if olderThanLedger || known.EndsAt.Time.Equal(held[0].EndsAt) {
			return known // It also says whether KICK has warned.
		}
	}
	if held[0].EndsAt.IsZero() {
		return nil
	}
	return &v1alpha1.RunningCertificate{Kind: source.Kind, Name: source.Name, EndsAt: metav1.NewTime(held[0].EndsAt)}
}

// renewable reports whether the source holds a certificate that expires later than the running one.
func renewable(renewals map[deps.Source][]observation.Certificate, running *v1alpha1.RunningCertificate) bool {
	held := renewals[deps.Source{Kind: running.Kind, Name: running.Name}]
	return len(held) > 0 && held[len(held)-1].EndsAt.After(running.EndsAt.Time)
}
