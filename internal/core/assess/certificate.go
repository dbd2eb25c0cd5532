package assess

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// withCertificate adds the certificate that the stale Pods use.
func withCertificate(in *input, a Assessment, stale freshness.ChangeResults) Assessment {
	renewals := in.facts.Renewals
	for _, result := range stale {
		running := runningCertificate(in, result)
		if running == nil {
			continue
		}
		// The certificate that expires first counts, among those that a restart would renew.
		renews := hasRenewal(renewals, running)
		if a.RenewsCertificate && !renews {
			continue
		}
		if !a.RenewsCertificate || running.EndsAt.Before(&a.Certificate.EndsAt) {
			a.Certificate = running
			a.RenewsCertificate = renews
		}
	}
	return a
}

// runningCertificate returns the oldest certificate of a changed source that a Pod may use, nil for none.
func runningCertificate(in *input, change *freshness.ChangeResult) *v1alpha1.RunningCertificate {
	source := change.Source
	pods := in.facts.Pods
	certificates := in.facts.Renewals[source]
	if len(certificates) == 0 {
		return nil
	}
	missed := func(renewal sourcerecord.Certificate) bool {
		if renewal.Since.Equal(change.ChangedAt) { // A Pod from the same second as the renewal counts as stale too.
			return !change.InPods
		}
		return freshness.ReadBefore(source, renewal.Since, pods)
	}
	for len(certificates) > 1 && !missed(certificates[1]) {
		certificates = certificates[1:]
	}
	if known := in.status.Certificate; known != nil && source == (sourceref.Source{Kind: known.Kind, Name: known.Name}) {
		olderThanLedger := freshness.ReadBefore(source, certificates[0].Since, pods)
		if olderThanLedger || known.EndsAt.Time.Equal(certificates[0].ExpiresAt) {
			return known // It also says whether KICK has warned.
		}
	}
	if certificates[0].ExpiresAt.IsZero() {
		return nil
	}
	return &v1alpha1.RunningCertificate{Kind: source.Kind, Name: source.Name, EndsAt: metav1.NewTime(certificates[0].ExpiresAt)}
}

// hasRenewal reports whether the source holds a certificate that expires later than the running one.
func hasRenewal(renewals map[sourceref.Source][]sourcerecord.Certificate, running *v1alpha1.RunningCertificate) bool {
	certificates := renewals[sourceref.Source{Kind: running.Kind, Name: running.Name}]
	return len(certificates) > 0 && certificates[len(certificates)-1].ExpiresAt.After(running.EndsAt.Time)
}
