package histories

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/skip"
)

// withCanary returns a scenario with a second, smaller workload, which reads the key a of the Secret db, and the ConfigMap.
func withCanary(t *testing.T) (*scenario, *workload) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.write(cfg, map[string]string{"a": contentMark})
	s.c.advance(time.Minute)
	small := s.c.create(v1alpha1.Deployment, "small", workloadSpec{replicas: 1, id: templateID{layout: 1}}, fastTiming)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
	s.startLeader()
	s.c.advance(time.Minute)
	return s, small
}

// changeKey changes one key of the Secret db, and advances the clock by an hour.
func (s *scenario) changeKey(key string) {
	data := maps.Clone(s.c.sources[db].data)
	data[key] += contentMark
	s.c.write(db, data)
	s.c.advance(time.Hour)
}

// restartByUser does what kubectl rollout restart does.
func (s *scenario) restartByUser(w *workload) {
	w.updateSpec(func(spec *workloadSpec) { spec.id.stamp = s.c.now.UTC().Format(time.RFC3339) })
}

func (s *scenario) expectCanaryFailed(w *workload) {
	s.Helper()
	if reason := reasonOf(&s.c.objects.request(w.key).Status); reason != v1alpha1.ReasonCanaryFailed || w.spec.id.stamp != "" {
		s.Fatalf("%s\n%s is %s, with restartedAt %q", s.c.recentLog(), w.key, reason, w.spec.id.stamp)
	}
}

func TestFailedCanaryBlocksUntilItRecovers(t *testing.T) {
	for name, then := range map[string]func(*scenario, *workload){
		"it is scaled to zero and back": func(s *scenario, small *workload) {
			for _, replicas := range []int32{0, 1} {
				small.updateSpec(func(spec *workloadSpec) { spec.replicas = replicas })
				s.c.advance(time.Hour)
			}
		},
		"it is rolled back":      func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.id.stamp = "" }) },
		"another key changes":    func(s *scenario, _ *workload) { s.changeKey("b") },
		"another source changes": func(s *scenario, _ *workload) { s.c.write(cfg, map[string]string{"b": contentMark}) },
		"the follower gets the label": func(s *scenario, _ *workload) {
			s.w.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
			s.w.store()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, small := withCanary(t)
			small.timing.stuck = true
			s.changeKey("a")
			s.expectCanaryFailed(s.w)
			then(s, small)
			s.c.advance(time.Hour)
			s.expectCanaryFailed(s.w)
			small.timing.stuck = false
			s.changeKey("a")
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

func TestACanaryReadsTheKeyThatChanged(t *testing.T) {
	s, small := withCanary(t)
	s.w.timing.stuck = true
	s.changeKey("b")
	s.expectCanaryFailed(small)
}

func TestACanaryThatHasPassedMayFailWithAnotherChange(t *testing.T) {
	s, small := withCanary(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.paused = true })
	s.changeKey("a")
	small.timing.stuck = true
	s.c.write(cfg, map[string]string{"b": contentMark})
	s.c.advance(time.Hour)
	s.w.updateSpec(func(spec *workloadSpec) { spec.paused = false })
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestTheCanariesOfTwoChangesDoNotWaitForEachOther(t *testing.T) {
	s, small := withCanary(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = 3 }) // This layout reads the whole Secret, and key a of the ConfigMap.
	s.c.advance(time.Hour)
	s.c.write(cfg, map[string]string{"a": contentMark, "b": contentMark})
	s.changeKey("b")
	s.expectPhase(v1alpha1.PhaseSucceeded)
	if small.spec.id.stamp == "" {
		s.Fatalf("%s\n%s is not restarted", s.c.recentLog(), small.key)
	}
}

func TestACanaryThatHasPassedMayBeScaledToZero(t *testing.T) {
	s, small := withCanary(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.paused = true })
	s.changeKey("a")
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
	s.c.advance(time.Minute)
	s.w.updateSpec(func(spec *workloadSpec) { spec.paused = false })
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestACanaryWithAllItsPodsBelowThePartitionVerifiesNothing(t *testing.T) {
	for _, partition := range []int32{2, 5} {
		s, small := withCanary(t)
		held := s.c.create(v1alpha1.StatefulSet, "held", workloadSpec{replicas: 2, partition: partition}, fastTiming)
		held.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
		held.store()
		s.c.advance(time.Hour)
		s.rotate("2" + string(crashes))
		s.c.advance(time.Hour)
		if held.spec.id.stamp == "" || small.spec.id.stamp == "" {
			t.Fatalf("%s\nwith partition %d, %s is not the next canary after %s", s.c.recentLog(), partition, small.key, held.key)
		}
		s.expectCanaryFailed(s.w)
	}
}

func TestAnotherWorkloadReplacesACanaryThatLosesItsPodsMidway(t *testing.T) {
	scaled := func(replicas ...int32) func(*scenario, *workload) {
		return func(s *scenario, canary *workload) {
			for _, count := range replicas {
				canary.updateSpec(func(spec *workloadSpec) { spec.replicas = count })
				s.c.advance(time.Minute)
				canary.timing.stuck = false
			}
		}
	}
	restartedAndScaled := func(pause time.Duration, replicas ...int32) func(*scenario, *workload) {
		return func(s *scenario, canary *workload) {
			s.restartByUser(canary)
			s.c.advance(pause)
			scaled(replicas...)(s, canary)
		}
	}
	for name, then := range map[string]func(*scenario, *workload){
		"it is scaled to zero":                           scaled(0),
		"it is scaled to zero and back":                  scaled(0, 1),
		"a user restarts it and scales it to zero":       restartedAndScaled(0, 0),
		"a user restarts it and later scales it to zero": restartedAndScaled(5*time.Second, 0),
		"a user restarts it, scales it to zero and back": restartedAndScaled(5*time.Second, 0, 1),
		"it is deleted":                                  func(s *scenario, canary *workload) { s.c.deleteWorkload(canary) },
	} {
		t.Run(name, func(t *testing.T) {
			s, all := withClusterPolicy(t, 1, v1alpha1.Restart{})
			s.rotate("2")
			s.c.advance(20 * time.Second)
			then(s, all[0])
			s.c.advance(time.Hour)
			s.expectRestarts(2) // The second canary fails, and the recovery of the first does not clear that failure.
			s.expectCanaryFailed(s.w)
		})
	}
}

func TestACanaryThatPassesAfterAUsersRestartMayBeScaledToZero(t *testing.T) {
	s, small := withCanary(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.paused = true })
	small.timing.stuck = true
	s.rotate("2")
	s.c.advance(20 * time.Second)
	s.expectRestarts(1)
	small.timing.stuck = false
	s.restartByUser(small)
	s.c.advance(time.Hour)
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
	s.c.advance(time.Minute)
	s.w.updateSpec(func(spec *workloadSpec) { spec.paused = false })
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	if role := s.c.objects.request(s.w.key).Status.CurrentRollout.Canary; role != "" {
		t.Errorf("%s is another canary: %s", s.w.key, role)
	}
}

func TestACanaryThatFailsAroundAUsersRestartStaysFailedAtZeroReplicas(t *testing.T) {
	skip.IfShort(t)
	for name, tc := range map[string]struct {
		value         string
		before, after time.Duration
	}{
		"it crashes before the user's restart": {"2" + string(crashes), 2 * time.Minute, time.Second},
		"it crashes afterwards":                {"2" + string(crashes), 10 * time.Second, 2 * time.Minute},
		"it hangs beyond the deadline":         {"2" + string(staysNotReady), 10 * time.Second, time.Hour},
	} {
		for _, soak := range []time.Duration{0, time.Minute} {
			t.Run(name+"/"+soak.String(), func(t *testing.T) {
				s, small := withCanary(t)
				s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: soak} })
				s.rotate(tc.value)
				s.c.advance(tc.before)
				s.expectRestarts(1)
				s.restartByUser(small)
				s.c.advance(tc.after)
				small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
				s.c.advance(4 * s.c.ttl) // Longer than a request keeps its history.
				s.expectCanaryFailed(s.w)
			})
		}
	}
}

func TestACrashingCanaryThatGetsANewImageStaysFailedAtZeroReplicas(t *testing.T) {
	s, small := withCanary(t)
	s.rotate("2" + string(crashes))
	s.c.advance(2 * time.Minute)
	small.updateSpec(func(spec *workloadSpec) {
		spec.id.image++
		spec.id.imageMissing = true
	})
	s.c.advance(time.Minute)
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
}

// A change of the ConfigMap reopens the canary's failed request, and the next Pod has that change without a restart. That Pod is ready for
// some seconds after each start.
func TestAFailedCanaryStillOwesItsSoakWhenItNeedsNoOtherRestart(t *testing.T) {
	for _, paused := range []bool{false, true} {
		s, small := withCanary(t)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
			p.Restart.CanarySoak = &v1alpha1.Duration{Duration: time.Minute}
			p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Minute}
			p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
		})
		s.rotate("2" + string(exits))
		s.c.advance(time.Hour)
		s.expectCanaryFailed(s.w)

		small.updateSpec(func(spec *workloadSpec) { spec.paused = paused })
		s.c.write(cfg, map[string]string{"a": contentMark + "-2"})
		s.c.advance(2 * time.Second)
		small.deletePod(small.live()[0])
		small.resync()
		s.c.advance(time.Hour)
		s.expectCanaryFailed(s.w)

		small.updateSpec(func(spec *workloadSpec) { spec.paused = false })
		s.rotate("3")
		s.c.advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseSucceeded)
	}
}

// The Pod of the canary is ready for some seconds after each start.
func TestAFailedCanaryStillOwesItsSoakAfterItWasScaledToZero(t *testing.T) {
	for name, meanwhile := range map[string]func(*scenario, *workload){
		"nothing happens":        func(*scenario, *workload) {},
		"another source changes": func(s *scenario, _ *workload) { s.c.write(cfg, map[string]string{"a": contentMark + "-2"}) },
		"it is rolled back":      func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.id.stamp = "" }) },
		"it gets a new image":    func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.id.image++ }) },
	} {
		t.Run(name, func(t *testing.T) {
			s, small := withCanary(t)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: time.Minute} })
			s.rotate("2" + string(exits))
			s.c.advance(time.Hour)
			small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
			s.c.advance(time.Minute)
			meanwhile(s, small)
			s.c.advance(time.Minute)
			small.updateSpec(func(spec *workloadSpec) { spec.replicas = 1 })
			s.c.advance(time.Hour)
			s.expectRestarts(1)

			s.rotate("3")
			s.c.advance(time.Hour)
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

// The status of a Deployment is complete for a moment, while it still counts the last Pod.
func TestAFailedCanaryDoesNotPassIfItIsScaledToZeroWhileItsPodsAreReady(t *testing.T) {
	s, small := withCanary(t)
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 2 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: time.Minute} })
	s.rotate("2" + string(exits))
	s.c.advance(time.Hour)
	for countReady(small.live()) < 2 {
		s.c.advance(time.Second)
	}
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
}

func TestACanaryThatRecoversAfterItWasScaledToZeroPassesAfterItsSoak(t *testing.T) {
	s, small := withCanary(t)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: 5 * time.Minute} })
	small.timing.stuck = true
	s.changeKey("a")
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
	s.c.advance(time.Minute)
	if request := s.c.describeRequest(small); !strings.Contains(request, "may fail again when you scale it up") {
		t.Errorf("the request of the canary is %s", request)
	}
	small.timing.stuck = false
	small.updateSpec(func(spec *workloadSpec) { spec.replicas = 1 })
	s.c.advance(4 * time.Minute)
	s.expectRestarts(1)
	s.c.advance(2 * time.Minute)
	s.expectRestarts(2)
}

func TestACanaryThatIsScaledToZeroAndBackWhileItsPodsTerminateHasToSoak(t *testing.T) {
	s, small := withCanary(t)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: 5 * time.Minute} })
	small.timing.stop = 25 * time.Second
	s.rotate("2")
	for _, replicas := range []int32{0, 1} {
		s.c.advance(10 * time.Second)
		small.updateSpec(func(spec *workloadSpec) { spec.replicas = replicas })
	}
	s.c.advance(4 * time.Minute)
	s.expectRestarts(1)
	s.c.advance(2 * time.Minute)
	s.expectRestarts(2)
}

func TestNothingThatAnEditorDoesToAFailedCanaryLetsTheOthersFollow(t *testing.T) {
	skip.IfShort(t)
	scaleToZero := func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 }) }
	for name, then := range map[string]func(*scenario, *workload){
		"nothing else":         func(*scenario, *workload) {},
		"it is scaled to zero": scaleToZero,
		"it is deleted":        func(s *scenario, small *workload) { s.c.deleteWorkload(small) },
		"it drops the Secret":  func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.id.layout = 8 }) },
		"it is rolled back":    func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.id.stamp = "" }) },
		"it is replaced": func(s *scenario, small *workload) {
			s.c.deleteWorkload(small)
			s.c.create(small.key.kind, small.key.name, workloadSpec{replicas: 1}, fastTiming)
		},
	} {
		for _, flaw := range []defect{crashes, staysNotReady, exits} {
			t.Run(name+string(flaw), func(t *testing.T) {
				s, small := withCanary(t)
				s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: time.Minute} })
				s.rotate("2" + string(flaw))
				s.c.advance(time.Hour)
				s.c.managers[0].stop()
				then(s, small)
				small.deleteRequest()
				s.w.deleteRequest()
				s.startLeader()
				s.c.advance(4 * s.c.ttl)
				s.expectCanaryFailed(s.w)
				s.rotate("3")
				s.c.advance(time.Hour)
				s.expectPhase(v1alpha1.PhaseSucceeded)
			})
		}
	}
}

func TestACanaryWhoseRequestIsDeletedDuringItsRestartStillGetsAResult(t *testing.T) {
	for value, want := range map[string]string{"2": v1alpha1.ReasonSucceeded, "2" + string(staysNotReady): v1alpha1.ReasonCanaryFailed} {
		s, small := withCanary(t)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: time.Minute} })
		s.rotate(value)
		s.c.advance(10 * time.Second)
		small.deleteRequest()
		s.c.advance(45 * time.Second)
		s.expectRestarts(1)
		s.c.advance(time.Hour)
		if got := reasonOf(&s.c.objects.request(s.w.key).Status); got != want {
			t.Errorf("%s\nwith %s the follower is %s, want %s", s.c.recentLog(), value, got, want)
		}
	}
}

// An older release has left the same requests, and no trials.
func TestANewLeaderRecoversTheTrialsFromTheRequests(t *testing.T) {
	for name, tc := range map[string]struct {
		value    string
		after    time.Duration
		replicas int32
	}{
		"during the soak":            {"2", 30 * time.Second, 1},
		"after a failure":            {"2" + string(crashes), time.Hour, 1},
		"after a failure, at zero":   {"2" + string(crashes), time.Hour, 0},
		"while its Pod is not ready": {"2" + string(staysNotReady), time.Minute, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s, small := withCanary(t)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: time.Hour} })
			s.rotate(tc.value)
			s.c.advance(tc.after)
			small.updateSpec(func(spec *workloadSpec) { spec.replicas = tc.replicas })
			s.c.advance(time.Minute)
			s.c.managers[0].stop()
			s.c.deleteObject(address{"KickLedger", namespace + ".canaries"})
			s.startLeader()
			s.c.advance(30 * time.Minute)
			s.expectRestarts(1)
			if s.c.objects[address{"KickLedger", namespace + ".canaries"}] == nil {
				t.Error("the trials are not stored")
			}
		})
	}
}
