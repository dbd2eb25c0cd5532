package histories

import (
	"bytes"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// I1: the first read of content that is older than the Pods restarts nothing, however late that read is.
func TestFirstReadDoesNotRestartFreshPods(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.c.Advance(time.Hour)
		s.startLeader()
		s.c.Advance(time.Hour)
		s.expectRestarts(0)
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	})
}

// I1, the converse: content that is newer than the Pods restarts them once, although KICK did not see the write.
func TestFirstReadRestartsStalePodsOnce(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.startLeader()
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		s.expectFresh()
	})
}

// I2: KICK eventually acts on every change, including a change during a rollout, after a request has finished, while the gate blocks, while
// there is no leader, or just before the manager crashes.
func TestEveryChangeIsEventuallyDelivered(t *testing.T) {
	cases := map[string]func(*scenario, *runner.Manager){
		"after a request has ended": func(s *scenario, _ *runner.Manager) {
			s.rotate("2")
			s.c.Advance(time.Minute)
			s.rotate("3")
		},
		"during the rollout": func(s *scenario, _ *runner.Manager) {
			s.rotate("2")
			s.c.Advance(300 * time.Millisecond)
			s.rotate("3")
		},
		"while the gate blocks": func(s *scenario, _ *runner.Manager) {
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
			s.rotate("2")
			s.c.Advance(time.Hour)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
		},
		"until a window opens": func(s *scenario, _ *runner.Manager) {
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Schedule.Windows = []v1alpha1.Window{simulator.DenyWindow} })
			s.rotate("2")
		},
		"while there is no leader": func(s *scenario, m *runner.Manager) {
			m.Stop()
			s.rotate("2")
			s.c.Advance(time.Hour)
			s.startLeader()
		},
		"by a removed key, which gets no timestamp": func(s *scenario, _ *runner.Manager) {
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark, "b": simulator.ContentMark})
			s.c.Advance(time.Minute)
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark})
		},
		"within a second of another one": func(s *scenario, _ *runner.Manager) {
			s.rotate("2")
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-3"})
		},
		"while its source comes into scope": func(s *scenario, _ *runner.Manager) {
			s.c.Relabel(simulator.DB, map[string]string{"kick.dev/ignore": "true"})
			s.rotate("2")
			s.c.Advance(time.Minute)
			s.c.Relabel(simulator.DB, nil)
		},
		"while the only Pod pulls its image for longer than the deadline": func(s *scenario, _ *runner.Manager) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
				spec.ID.Layout = 2
				spec.Replicas = 1
			})
			s.c.Advance(time.Minute)
			s.w.Timing.Pull = 20 * time.Minute
			s.w.DeletePod(s.w.Live()[0])
			s.c.Advance(time.Minute)
			s.w.Timing = simulator.FastTiming
			s.rotate("2")
		},
		"seen by a clock that is late": func(s *scenario, m *runner.Manager) {
			m.Skew = -1700 * time.Millisecond
			s.c.Advance(time.Minute)
			s.w.Live()[0].Crash(s.w.Live()[0].Containers[0])
			s.c.Advance(700 * time.Millisecond)
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
		},
	}
	for name, change := range cases {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				m := s.startLeader()
				s.c.Advance(time.Minute)
				change(s, m)
				s.c.Advance(2 * time.Hour)
				if s.restarts() == 0 {
					s.Error("nothing was restarted")
				}
				s.expectPhase(v1alpha1.PhaseSucceeded)
				s.expectFresh()
			})
		})
	}
}

// writesPerRestart counts the writes for one restart: the change, the request, the decision, the restartedAt annotation, the rollout, the
// flush of the ledger, and the success.
const writesPerRestart = 7

// I2, I6: a manager may crash before any of its writes. Its successor continues, and the workload restarts exactly once.
func TestAKillBeforeAnyWriteNeitherLosesNorRepeatsARestart(t *testing.T) {
	for write := 1; write <= writesPerRestart; write++ {
		forEachKind(t, func(s *scenario) {
			m := s.startLeader()
			s.c.Advance(s.c.TTL + time.Hour) // The request of the first read expires.
			m.BeforeWrite = runner.AtCall(write, m.Stop)
			s.rotate("2")
			s.c.Advance(time.Minute)
			if !m.Stopped {
				s.Fatalf("the restart has no write %d", write)
			}
			s.startLeader()
			s.c.Advance(time.Hour)
			s.expectRestarts(1)
			s.expectFresh()
		})
	}
}

// I3: one change restarts a workload of any kind once.
func TestAChangeRestartsEveryKindOnce(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.Advance(time.Minute)
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectFresh()
	})
}

// I4: two leaders, two sources and two references lead to one request.
func TestTwoLeadersMakeOneRequest(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 5 })
		s.c.Write(simulator.Mail, map[string]string{"b": simulator.ContentMark + "-1"})
		s.c.Advance(time.Minute)
		s.startLeader()
		s.c.StartManager(40*time.Millisecond, 0)
		s.c.Advance(time.Minute)
		s.rotate("2")
		s.c.Write(simulator.Mail, map[string]string{"b": simulator.ContentMark + "-2"})
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		if len(s.c.Objects.All("KickRequest")) != 1 {
			s.Errorf("%d requests", len(s.c.Objects.All("KickRequest")))
		}
	})
}

var (
	nightlyWindow = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "0 3 * * *", Duration: "1h"}
	invalidWindow = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "always", Duration: "1h"}
)

// I5: no restart happens while any check of the gate blocks.
func TestNoRestartWhileTheGateBlocks(t *testing.T) {
	policy := func(change func(*v1alpha1.KickPolicySpec)) func(*scenario) {
		return func(s *scenario) { s.editPolicy(change) }
	}
	gates := map[string]func(*scenario){
		"suspended": policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true }),
		"dry run":   policy(func(p *v1alpha1.KickPolicySpec) { p.DryRun = true }),
		"closed windows": policy(func(p *v1alpha1.KickPolicySpec) {
			p.Schedule.Windows = []v1alpha1.Window{nightlyWindow}
		}),
		"invalid windows": policy(func(p *v1alpha1.KickPolicySpec) { p.Schedule.Windows = []v1alpha1.Window{invalidWindow} }),
		"paused":          func(s *scenario) { s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Paused = true }) },
		"missing source": func(s *scenario) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 4 })
			s.c.Remove(simulator.Mail)
		},
		"quiet period": policy(func(p *v1alpha1.KickPolicySpec) {
			day := &v1alpha1.Duration{Duration: 24 * time.Hour}
			p.Restart = v1alpha1.Restart{QuietPeriod: day, MaxQuiet: day}
		}),
	}
	for name, closes := range gates {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				if name == "paused" && s.w.Key.Kind != v1alpha1.Deployment {
					s.Skip("only Deployments are paused")
				}
				s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark + "-1"})
				s.startLeader()
				s.c.Advance(time.Minute)
				closes(s)
				s.c.Advance(time.Minute)
				s.rotate("2")
				s.c.Advance(2 * time.Hour)
				s.expectRestarts(0)
				if r := s.c.Objects.Request(s.w.Key); r.Status.Phase.Terminal() {
					s.Errorf("%s/%s while the gate blocks", r.Status.Phase, simulator.ReasonOf(&r.Status))
				}
			})
		})
	}
}

// I6: one change causes one restart, however often the change is delivered, whatever else is written, and even if the request is deleted.
func TestOneChangeIsOneRestart(t *testing.T) {
	noise := map[string]func(*scenario){
		"annotations": func(s *scenario) { s.c.Annotate(simulator.DB, true) },
		"the same content again": func(s *scenario) {
			s.c.Remove(simulator.DB)
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
		},
		"another leader":         func(s *scenario) { s.c.Managers[0].Stop(); s.startLeader() },
		"the request is deleted": func(s *scenario) { s.w.DeleteRequest() },
		"the ledger is lost": func(s *scenario) {
			s.c.Managers[0].Stop()
			s.c.LoseLedger()
			s.startLeader()
		},
		"scaling": func(s *scenario) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 5 })
			s.w.Resync()
		},
		"a Pod is lost":           func(s *scenario) { s.w.DeletePod(s.w.Live()[0]); s.w.Resync() },
		"a new policy selects it": func(s *scenario) { s.c.EditPolicy("more", func(*v1alpha1.KickPolicySpec) {}) },
		"somebody else restarts it": func(s *scenario) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Stamp = "2100-01-01T00:00:00Z" })
		},
	}
	for name, makes := range noise {
		t.Run(name, func(t *testing.T) {
			forEachKind(t, func(s *scenario) {
				s.startLeader()
				s.c.Advance(time.Minute)
				s.rotate("2")
				s.c.Advance(time.Minute)
				makes(s)
				s.c.Advance(12 * time.Hour)
				s.expectRestarts(1)
				s.expectFresh()
			})
		})
	}
}

// I7: the request shows no digest of a value. The simulator checks each patch, and the judge searches all output for values.
func TestOnlyTheAnnotationIsWrittenAndNoValueLeaks(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		m := s.startLeader()
		s.c.Advance(time.Minute)
		s.rotate("2")
		s.c.Advance(time.Minute)
		s.expectRestarts(1)
		shown := must.JSON(s.c.Objects.Request(s.w.Key))
		record := m.Ledger.Get(runner.SourceKey(simulator.DB))
		key, known := record.Keys.Get("a")
		if !known {
			s.Error("the key is not in the ledger")
		}
		for _, digest := range [][]byte{record.Fingerprint, key.Digest} {
			if bytes.Contains(shown, bytes.Trim(must.JSON(digest), `"`)) {
				s.Errorf("the request shows a digest: %s", shown)
			}
		}
	})
}

// I8: a workload that is created after KICK has read all its sources has no request, until one of those sources changes.
func TestAWorkloadAfterItsSourcesHasNoRequest(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.Advance(time.Minute)
		s.c.DeleteWorkload(s.w)
		s.c.Advance(time.Minute)
		s.w = s.c.Create(s.w.Key.Kind, "later", simulator.WorkloadSpec{Replicas: 2}, simulator.FastTiming)
		s.c.Advance(time.Hour)
		if len(s.c.Objects.All("KickRequest")) != 0 {
			s.Errorf("%d requests", len(s.c.Objects.All("KickRequest")))
		}
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseSucceeded)
		s.expectRestarts(1)
	})
}
