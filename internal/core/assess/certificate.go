package assess

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
)

// withCertificate adds the certificate that the stale Pods run on.
func withCertificate(a Assessment, stale freshness.Changes) Assessment {
	s := a.subject
	renewals := s.facts.Renewals
	for _, source := range stale.Newest() {
		running := runningCertificate(s, source)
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

// runningCertificate returns the oldest certificate of a source that a Pod may run on, nil for none.
func runningCertificate(s *subject, source deps.Source) *v1alpha1.RunningCertificate {
	held, pods := s.facts.Renewals[source], s.facts.Pods
	if len(held) == 0 {
		return nil
	}
	for len(held) > 1 && !freshness.ReadBefore(source, held[1].Since, pods) {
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
