package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAWorkloadThatTrustsAChangeIsNoCanaryForIt(t *testing.T) {
	s := newScene(t, v1alpha1.Deployment, 1)
	s.policy(func(p *v1alpha1.KickPolicySpec) {
		p.Adoption, p.Restart.Canary = v1alpha1.AdoptionTrust, 1
		p.Restart.QuietPeriod, p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}, &v1alpha1.Duration{Duration: time.Hour}
	})
	s.lead()
	s.c.pass(time.Minute)
	s.rotate("2")
	s.c.pass(10 * time.Second)
	s.c.create(workloadKey{v1alpha1.Deployment, "small"}, workloadSpec{replicas: 1}, brisk)
	s.c.pass(time.Hour)
	s.expectRestarts(1)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// The Pods have the first value and are trusted to have the third. Nothing says that they have the second.
func TestAReturnToContentFromBeforeTheAdoptionRestarts(t *testing.T) {
	s := newScene(t, v1alpha1.Deployment, 1)
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.DryRun = true })
	s.lead()
	for _, value := range []string{"2", "3"} {
		s.c.pass(time.Minute)
		s.rotate(value)
	}
	s.c.pass(time.Minute)
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.DryRun, p.Adoption = false, v1alpha1.AdoptionTrust })
	s.c.drop(requestAddress(s.w.key))
	s.c.pass(time.Minute)
	s.expectRestarts(0)
	s.rotate("2")
	s.c.pass(time.Hour)
	s.expectRestarts(1)
	s.expectCurrent()
}
