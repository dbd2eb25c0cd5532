package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestWorkloadAdoptedAfterAChangeIsNotItsCanary(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Adoption = v1alpha1.AdoptionTrust
		p.Restart.Canary = 1
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Minute}
		p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Hour}
	})
	s.startLeader()
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(10 * time.Second)
	s.c.create(v1alpha1.Deployment, "small", workloadSpec{replicas: 1}, fastTiming)
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestTrustKeepsAPendingRestart(t *testing.T) {
	selecting := func(s *scenario, app string) {
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
			p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": app}
		})
		s.c.advance(time.Minute)
	}
	deleteRequest := func(s *scenario) { s.w.deleteRequest() }
	rotation := func(s *scenario) { s.rotate("2") }
	creation := func(s *scenario) { s.c.write(mail, map[string]string{"a": contentMark}) }
	recreate := func(s *scenario) {
		previous := s.w
		s.c.orphan(previous)
		s.w = s.c.create(previous.key.kind, previous.key.name, previous.spec, fastTiming)
		s.w.adoptPods(previous)
	}
	for name, tc := range map[string]struct{ change, then func(*scenario) }{
		"the workload is recreated around its Pods":      {rotation, recreate},
		"the request is deleted":                         {rotation, deleteRequest},
		"the request for a new source is deleted":        {creation, deleteRequest},
		"the workload is unselected, and selected again": {rotation, func(s *scenario) { selecting(s, "other"); selecting(s, "web") }},
	} {
		for _, newLeader := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", new leader: ", newLeader), func(t *testing.T) {
				s := newScenario(t, v1alpha1.StatefulSet, 1)
				s.w.updateSpec(func(spec *workloadSpec) { spec.extraSource = mail })
				s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
					p.Adoption = v1alpha1.AdoptionTrust
					p.Suspend = true
				})
				m := s.startLeader()
				s.c.advance(time.Minute)
				tc.change(s)
				s.c.advance(10 * time.Minute)
				if newLeader {
					m.stop()
				}
				tc.then(s)
				s.c.advance(time.Minute)
				if newLeader {
					s.startLeader()
				}
				s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
				s.c.advance(time.Hour)
				s.expectRestarts(1)
				s.expectFresh()
			})
		}
	}
}

// The Pods lack the content that KICK has trusted, and a revert brings that content back.
func TestARevertToTrustedContentIsCheckedAgainWithoutTrust(t *testing.T) {
	for name, withoutPolicy := range map[string]time.Duration{"edited": 0, "recreated": time.Minute, "recreated after the TTL": 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.rotate("2")
			s.c.advance(time.Minute)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
				p.Adoption = v1alpha1.AdoptionTrust
				p.Suspend = true
			})
			s.startLeader()
			for _, value := range []string{"3", "2"} {
				s.c.advance(time.Minute)
				s.rotate(value)
			}
			s.c.advance(time.Minute)
			s.expectPhase(v1alpha1.PhaseNoLongerRequired)
			s.c.trace.Successes = nil // They rest on the assumption that the user has chosen.
			if withoutPolicy > 0 {
				s.c.deletePolicy("all")
				s.c.advance(withoutPolicy)
			}
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { *p = v1alpha1.KickPolicySpec{} })
			s.expectOneRestartFixes()
		})
	}
}
