package histories

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

const day = 24 * time.Hour

// renew gives the Secret a certificate that is valid for a time.
func (s *scenario) renew(validFor time.Duration) {
	s.c.Advance(1500 * time.Millisecond)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotAfter: s.c.Now.Add(validFor)}
	block := pem.Block{Type: "CERTIFICATE", Bytes: must.Value(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))}
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-1", corev1.TLSCertKey: string(pem.EncodeToMemory(&block))})
}

func TestAWaitForSomebodyElseWarnsOfTheCertificateInItsLastWeek(t *testing.T) {
	for name, tc := range map[string]struct {
		kind   v1alpha1.WorkloadKind
		edit   func(*simulator.WorkloadSpec)
		reason string
	}{
		"OnDelete": {
			v1alpha1.StatefulSet, func(spec *simulator.WorkloadSpec) { spec.OnDelete = true }, v1alpha1.ReasonAwaitingManualReplacement,
		},
		"a pause": {
			v1alpha1.Deployment, func(spec *simulator.WorkloadSpec) { spec.Paused = true }, v1alpha1.ReasonPaused,
		},
		"a stuck deploy": {
			v1alpha1.Deployment, func(spec *simulator.WorkloadSpec) { spec.ID.ImageMissing = true }, v1alpha1.ReasonRolloutBlocked,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, tc.kind, 1)
			s.withDefaults().withLeader()
			s.renew(7*day + 2*time.Hour)
			s.c.Advance(time.Hour)
			s.w.UpdateSpec(tc.edit)
			s.renew(90 * day)
			expectWarning := func(want bool) {
				t.Helper()
				status := s.c.Objects.Request(s.w.Key).Status
				warns := status.CertificateWarnedAt() != nil && strings.Contains(status.Ready().Message, "that expires at")
				if status.Ready().Reason != tc.reason || warns != want {
					t.Errorf("warns: %t, want %t; the request is %s", warns, want, s.c.DescribeRequest(s.w))
				}
			}
			s.c.Advance(50 * time.Minute)
			expectWarning(false)
			s.c.Advance(20 * time.Minute)
			expectWarning(true)
		})
	}
}
