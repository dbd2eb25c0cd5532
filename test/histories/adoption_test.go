package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAWorkloadThatIsAdoptedAfterAChangeIsNoCanaryForIt(t *testing.T) {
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

func TestTrustDropsNoRestartThatWaits(t *testing.T) {
	selecting := func(s *scene, app string) {
		s.policy(func(p *v1alpha1.KickPolicySpec) {
			p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": app}
		})
		s.c.pass(time.Minute)
	}
	deleteRequest := func(s *scene) { s.c.drop(requestAddress(s.w.key)) }
	rotation := func(s *scene) { s.rotate("2") }
	creation := func(s *scene) { s.c.write(mail, map[string]string{"a": contentMark}) }
	recreate := func(s *scene) {
		former := s.w
		s.c.orphan(former)
		s.w = s.c.create(former.key, former.spec, brisk)
		s.w.takeOver(former)
	}
	for name, tc := range map[string]struct{ change, then func(*scene) }{
		"the workload is recreated around its Pods":      {rotation, recreate},
		"the request is deleted":                         {rotation, deleteRequest},
		"the request for a new source is deleted":        {creation, deleteRequest},
		"the workload is unselected, and selected again": {rotation, func(s *scene) { selecting(s, "other"); selecting(s, "web") }},
	} {
		for _, newLeader := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", new leader: ", newLeader), func(t *testing.T) {
				s := newScene(t, v1alpha1.StatefulSet, 1)
				s.w.respec(func(spec *workloadSpec) { spec.declared = mail })
				s.policy(func(p *v1alpha1.KickPolicySpec) { p.Adoption, p.Suspend = v1alpha1.AdoptionTrust, true })
				m := s.lead()
				s.c.pass(time.Minute)
				tc.change(s)
				if s.c.pass(10 * time.Minute); newLeader {
					m.stop()
				}
				tc.then(s)
				if s.c.pass(time.Minute); newLeader {
					s.lead()
				}
				s.policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
				s.c.pass(time.Hour)
				s.expectRestarts(1)
				s.expectCurrent()
			})
		}
	}
}
