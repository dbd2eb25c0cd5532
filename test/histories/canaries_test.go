package histories

import (
	"maps"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// withCanary adds a smaller workload to a scene. It reads the key a of the Secret db, and the ConfigMap.
func withCanary(t *testing.T) (*scene, *workload) {
	s := newScene(t, v1alpha1.Deployment, 1)
	s.c.write(cfg, map[string]string{"a": contentMark})
	s.c.pass(time.Minute)
	small := s.c.create(workloadKey{v1alpha1.Deployment, "small"}, workloadSpec{replicas: 1, id: templateID{shape: 1}}, brisk)
	s.policy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
	s.lead()
	s.c.pass(time.Minute)
	return s, small
}

// set changes one key of the Secret db, and lets the consequences unfold.
func (s *scene) set(key string) {
	data := maps.Clone(s.c.sources[db].data)
	data[key] += contentMark
	s.c.write(db, data)
	s.c.pass(time.Hour)
}

func (s *scene) expectHeld(w *workload) {
	s.Helper()
	if reason := reasonOf(&s.c.objects.request(w.key).Status); reason != v1alpha1.ReasonCanaryFailed || w.spec.id.stamp != "" {
		s.Fatalf("%s\n%s is %s, with the stamp %q", s.j.story(), w.key, reason, w.spec.id.stamp)
	}
}

func TestNothingButRecoveryLetsAChangePastAFailedCanary(t *testing.T) {
	for name, then := range map[string]func(*scene, *workload){
		"it is scaled to zero and back": func(s *scene, small *workload) {
			for _, replicas := range []int32{0, 1} {
				small.respec(func(spec *workloadSpec) { spec.replicas = replicas })
				s.c.pass(time.Hour)
			}
		},
		"it is rolled back":      func(_ *scene, small *workload) { small.respec(func(spec *workloadSpec) { spec.id.stamp = "" }) },
		"another key changes":    func(s *scene, _ *workload) { s.set("b") },
		"another source changes": func(s *scene, _ *workload) { s.c.write(cfg, map[string]string{"b": contentMark}) },
		"the follower gets the label": func(s *scene, _ *workload) {
			s.w.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
			s.w.moved()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, small := withCanary(t)
			small.pace.stuck = true
			s.set("a")
			s.expectHeld(s.w)
			then(s, small)
			s.c.pass(time.Hour)
			s.expectHeld(s.w)
			small.pace.stuck = false
			s.set("a")
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

func TestACanaryReadsTheKeyThatChanged(t *testing.T) {
	s, small := withCanary(t)
	s.w.pace.stuck = true
	s.set("b")
	s.expectHeld(small)
}

func TestACanaryThatHasPassedMayFailWithAnotherChange(t *testing.T) {
	s, small := withCanary(t)
	s.w.respec(func(spec *workloadSpec) { spec.paused = true })
	s.set("a")
	small.pace.stuck = true
	s.c.write(cfg, map[string]string{"b": contentMark})
	s.c.pass(time.Hour)
	s.w.respec(func(spec *workloadSpec) { spec.paused = false })
	s.c.pass(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestTheCanariesOfTwoChangesDoNotWaitForEachOther(t *testing.T) {
	s, small := withCanary(t)
	s.w.respec(func(spec *workloadSpec) { spec.id.shape = 3 }) // It reads all of the Secret, and the key a of the ConfigMap.
	s.c.pass(time.Hour)
	s.c.write(cfg, map[string]string{"a": contentMark, "b": contentMark})
	s.set("b")
	s.expectPhase(v1alpha1.PhaseSucceeded)
	if small.spec.id.stamp == "" {
		s.Fatalf("%s\n%s is not restarted", s.j.story(), small.key)
	}
}

func TestACanaryThatHasPassedMayBeScaledToZero(t *testing.T) {
	s, small := withCanary(t)
	s.w.respec(func(spec *workloadSpec) { spec.paused = true })
	s.set("a")
	small.respec(func(spec *workloadSpec) { spec.replicas = 0 })
	s.c.pass(time.Minute)
	s.w.respec(func(spec *workloadSpec) { spec.paused = false })
	s.c.pass(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestAnotherWorkloadReplacesACanaryThatLosesItsPodsMidway(t *testing.T) {
	scaled := func(replicas ...int32) func(*scene, *workload) {
		return func(s *scene, canary *workload) {
			for _, count := range replicas {
				canary.respec(func(spec *workloadSpec) { spec.replicas = count })
				s.c.pass(time.Minute)
				canary.pace.stuck = false
			}
		}
	}
	for name, then := range map[string]func(*scene, *workload){
		"it is scaled to zero":          scaled(0),
		"it is scaled to zero and back": scaled(0, 1),
		"it is deleted":                 func(s *scene, canary *workload) { s.c.destroy(canary) },
	} {
		t.Run(name, func(t *testing.T) {
			s, all := underCluster(t, 1, v1alpha1.Restart{})
			s.rotate("2")
			s.c.pass(20 * time.Second)
			then(s, all[0])
			s.c.pass(time.Hour)
			s.expectRestarts(2) // The second canary fails, and the first does not clear it by serving again.
			s.expectHeld(s.w)
		})
	}
}
