package assess

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
)

// withCertificate adds the certificate that the stale Pods run on. The request's record is as good as the finding that the Pods are
// stale, so a long wait lists no Pods.
func withCertificate(a Assessment, verdict freshness.Verdict) Assessment {
	s := a.subject
	renewed := slices.DeleteFunc(verdict.Stale.Newest(), func(source deps.Source) bool { return len(s.facts.Renewals[source]) == 0 })
	known, latest := s.status.Certificate, s.status.LatestObservedDependencyChange
	switch {
	case len(renewed) == 0:
		return a
	case s.evidence.PodsRead:
		if found := firstToEnd(s, renewed); known == nil || found == nil || found.Name != known.Name || !found.EndsAt.Equal(&known.EndsAt) {
			known = found
		}
	case known == nil && s.facts.Scope.Open(s.now) && len(s.facts.Scope.Providers()) == 0:
		a.CertificateUnknown = true
	case !verdict.Recalled || known == nil || latest == nil || !latest.Time.Equal(s.Changes.Latest()):
		return s.needs(NeedPods)
	}
	a.Certificate, a.Renews = known, renewable(s.facts.Renewals, known)
	return a
}

// firstToEnd returns the running certificate that ends first. It prefers one that a restart would replace by a longer one.
func firstToEnd(s *subject, sources []deps.Source) (first *v1alpha1.RunningCertificate) {
	renewals := s.facts.Renewals
	for _, source := range sources {
		held := renewals[source]
		for len(held) > 1 && !freshness.ReadBefore(source, held[1].Since, s.evidence.Pods) {
			held = held[1:]
		}
		running := &v1alpha1.RunningCertificate{Kind: source.Kind, Name: source.Name, EndsAt: metav1.NewTime(held[0].EndsAt)}
		if known := s.status.Certificate; known != nil && known.Kind == source.Kind && known.Name == source.Name &&
			freshness.ReadBefore(source, held[0].Since, s.evidence.Pods) {
			running = known // The Pods are older than all that the ledger still holds.
		}
		sooner := !renewable(renewals, first) || renewable(renewals, running) && running.EndsAt.Before(&first.EndsAt)
		if sooner && !running.EndsAt.IsZero() {
			first = running
		}
	}
	return first
}

// renewable reports whether the source holds a certificate that ends later than the running one.
func renewable(renewals map[deps.Source][]observation.Certificate, running *v1alpha1.RunningCertificate) bool {
	if running == nil {
		return false
	}
	held := renewals[deps.Source{Kind: running.Kind, Name: running.Name}]
	return len(held) > 0 && held[len(held)-1].EndsAt.After(running.EndsAt.Time)
}
