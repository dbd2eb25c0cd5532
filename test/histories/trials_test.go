package histories

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/skip"
)

func (s *scenario) setCanarySoak(soak time.Duration) {
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.CanarySoak = &v1alpha1.Duration{Duration: soak} })
}

func (s *scenario) replaceLeader() {
	s.c.managers[len(s.c.managers)-1].stop()
	s.startLeader()
}

func (s *scenario) storedTrials(in string) []v1alpha1.Trial {
	if stored, exists := s.c.objects[address{"KickLedger", in + ".canaries"}].(*v1alpha1.KickLedger); exists {
		return stored.Trials
	}
	return nil
}

// withCanaryNamespace is withCopies with canaryNamespaces. first is in team1, and the scenario's workload in team2.
func withCanaryNamespace(t *testing.T, name string) (s *scenario, first *workload) {
	s, first = withCopies(t, 1, defaultQuiet)
	staging := map[string]string{"stage": "staging"}
	s.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: staging}})
	s.c.setClusterPolicy("copies", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}, Restart: v1alpha1.Restart{
		Canary: 1, SharedSources: []string{"secret/db"}, CanaryNamespaces: &metav1.LabelSelector{MatchLabels: staging},
	}})
	s.c.advance(time.Minute)
	return s, first
}

func (s *scenario) deleteTeam1(first *workload) {
	s.c.deleteWorkload(first)
	s.c.remove(first.localSource(db))
	s.c.deleteObject(address{"Namespace", "team1"})
}

func TestAFailedTrialOutlivesItsNamespace(t *testing.T) {
	skip.IfShort(t)
	for name, remove := range map[string]func(*scenario, *workload){
		"deleted": (*scenario).deleteTeam1,
		"relabeled": func(s *scenario, _ *workload) {
			s.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "team1"}})
		},
		"corrected and deleted": func(s *scenario, first *workload) {
			s.copyTo("3", "3", first)
			s.c.advance(time.Hour)
			s.deleteTeam1(first)
		},
		"deleted, and the policy is renamed": func(s *scenario, first *workload) {
			s.deleteTeam1(first)
			old := address{"ClusterKickPolicy", "copies"}
			s.c.setClusterPolicy("renamed", s.c.objects[old].(*v1alpha1.ClusterKickPolicy).Spec)
			s.c.deleteObject(old)
		},
		"corrected and deleted, and the bad content comes again": func(s *scenario, first *workload) {
			s.copyTo("3", "3", first)
			s.c.advance(time.Hour)
			s.deleteTeam1(first)
			s.c.advance(time.Minute)
			s.copyTo("1", "1", s.w)
			s.copyTo("2"+string(crashes), "2", s.w)
		},
		"deleted before an upgrade": func(s *scenario, first *workload) {
			s.c.managers[0].stop()
			s.storeInFirstTrialFormat()
			s.deleteTeam1(first)
			s.startLeader()
		},
	} {
		for wayOut, take := range map[string]func(*scenario){
			"correction": func(s *scenario) { s.copyTo("4", "4", s.w) },
			"proceed":    func(s *scenario) { s.w.proceedAsFollower() },
		} {
			t.Run(name+"/"+wayOut, func(t *testing.T) {
				s, first := withCanaryNamespace(t, "team1")
				s.copyTo("2"+string(crashes), "2", first, s.w)
				s.c.advance(time.Hour)
				remove(s, first)
				s.c.advance(2 * time.Hour)
				s.replaceLeader()
				for _, tooWeak := range []v1alpha1.Proceed{{Override: true, ClusterOverride: true}, {AllNamespaces: true}} {
					s.w.proceedWith(tooWeak)
					s.c.advance(5 * time.Minute)
					s.expectCanaryFailed(s.w)
				}
				take(s)
				s.c.advance(20 * time.Second)
				if s.w.spec.id.stamp == "" {
					t.Errorf("the follower is %s", s.c.describeRequest(s.w))
				}
			})
		}
	}
}

func TestAFailedTrialOutlivesItsNamespaceBeforeTheContentArrivesElsewhere(t *testing.T) {
	s, first := withCanaryNamespace(t, "team1")
	s.copyTo("own", "own", s.w)
	s.c.advance(time.Hour)
	s.copyTo("2"+string(crashes), "2", first)
	s.c.advance(time.Hour)
	s.deleteTeam1(first)
	s.c.advance(2 * time.Hour)
	s.copyTo("2"+string(crashes), "2", s.w)
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonCanaryFailed, "kubectl kick proceed")
}

func TestAFailedTrialOutsideTheCanaryNamespacesStaysThere(t *testing.T) {
	s, outsider := withCanaryNamespace(t, "team2")
	outsider.timing.stuck = true
	s.copyTo("2", "2", outsider)
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.c.deleteObject(address{"Namespace", "team1"})
	s.c.deleteWorkload(outsider)
	s.copyTo("2", "2", s.w)
	s.c.advance(10 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestAHealthyCanaryGoesFirstAndAWorkloadThatIsDownFollows(t *testing.T) {
	for _, healthyIsPaused := range []bool{false, true} {
		s, small := withCanary(t)
		small.timing.stuck = true
		small.deletePod(small.live()[0])
		small.resync()
		s.w.updateSpec(func(spec *workloadSpec) { spec.paused = healthyIsPaused })
		s.c.advance(time.Hour)
		s.rotate("2")
		s.c.advance(5 * time.Minute)
		if !healthyIsPaused {
			s.expectPhase(v1alpha1.PhaseSucceeded)
		}
		if small.spec.id.stamp == "" {
			t.Errorf("the workload that is down is %s", s.c.describeRequest(small))
		}
	}
}

func TestOneProceedOnAFollowerFreesAllFollowersOfThatChange(t *testing.T) {
	for name, then := range map[string]func(*workload){
		"the canaries stay": func(*workload) {}, "they are deleted": func(w *workload) { w.c.deleteWorkload(w) },
		"they are scaled to zero": (*workload).scaleToZero,
	} {
		t.Run(name, func(t *testing.T) {
			s, all := withClusterPolicy(t, 2, v1alpha1.Restart{})
			s.changeKey("a")
			then(all[0])
			then(all[1])
			for _, w := range all[2:] {
				w.timing.stuck = false
			}
			s.c.advance(time.Hour)
			s.expectCanaryFailed(s.w)
			s.w.proceedWith(v1alpha1.Proceed{})
			s.c.advance(10 * time.Second)
			s.expectRestarts(5)
			s.c.advance(time.Minute)
			if got := s.c.objects.request(all[2].key).Status.History[0].Proceeded; len(got) != 2 {
				t.Errorf("the history has %+v", got)
			}

			s.rotate("3" + string(crashes))
			s.c.advance(time.Hour)
			s.expectStalled(v1alpha1.ReasonCanaryFailed, "kubectl kick proceed")
		})
	}
}

func TestACanaryThatStopsUsingTheSourceDoesNotFail(t *testing.T) {
	for name, stop := range map[string]func(*scenario, *workload){
		"removed": func(_ *scenario, small *workload) { small.updateSpec(func(spec *workloadSpec) { spec.id.layout = 8 }) },
		"ignored for a while": func(s *scenario, _ *workload) {
			s.c.relabel(db, map[string]string{"kick.dev/ignore": "true"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, small := withCanary(t)
			s.setCanarySoak(time.Minute)
			s.w.updateSpec(func(spec *workloadSpec) { spec.paused = true })
			s.rotate("2")
			s.c.advance(30 * time.Second)
			s.expectRestarts(1)
			stop(s, small)
			s.c.advance(20 * time.Minute)
			s.replaceLeader()
			s.c.advance(time.Minute)
			if trials := s.storedTrials(namespace); len(trials) > 0 {
				t.Errorf("the ledger has %+v", trials)
			}
			s.c.relabel(db, nil)
			s.w.updateSpec(func(spec *workloadSpec) { spec.paused = false })
			s.c.advance(10 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

func TestAFollowerIsStalledWhileASourceChangesFasterThanTheCanarySoaks(t *testing.T) {
	skip.IfShort(t)
	for _, minInterval := range []time.Duration{0, 30 * time.Second} {
		for words, remedy := range map[string]func(s *scenario, period *time.Duration){
			"change it less often":       func(_ *scenario, period *time.Duration) { *period = 5 * time.Minute },
			"shorten restart.canarySoak": func(s *scenario, _ *time.Duration) { s.setCanarySoak(5 * time.Second) },
		} {
			t.Run(fmt.Sprint(words, "/", minInterval), func(t *testing.T) {
				s, small := withCanary(t)
				s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = small.spec.id.layout })
				s.setCanarySoak(45 * time.Second)
				s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.MinInterval = &v1alpha1.Duration{Duration: minInterval} })
				s.c.advance(time.Hour)
				period := 35 * time.Second
				keepChanging := func(length time.Duration) {
					for end := s.c.now.Add(length); s.c.now.Before(end); s.c.advance(period) {
						s.c.write(cfg, map[string]string{"a": fmt.Sprint(contentMark, s.c.now.Unix())})
					}
				}
				s.rotate("2")
				keepChanging(5 * time.Minute)
				for range 10 {
					s.expectStalled(v1alpha1.ReasonCanarySuperseded, cfg.DisplayName()+" keeps changing")
					keepChanging(period)
				}
				s.expectStalled(v1alpha1.ReasonCanarySuperseded, words)
				remedy(s, &period)
				keepChanging(time.Hour)
				if s.w.spec.id.stamp == "" {
					t.Errorf("the follower is %s", s.c.describeRequest(s.w))
				}
			})
		}
	}
}

func TestANewLeaderMakesNoTrialOfARestartThatWasNone(t *testing.T) {
	override := func(s *scenario, small *workload) {
		s.suspend(true)
		s.rotate("2")
		s.c.advance(time.Minute)
		small.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice", Override: true})
		s.c.advance(time.Minute)
		s.suspend(false)
		s.c.advance(20 * time.Minute)
	}
	for name, restart := range map[string]func(*scenario, *workload){
		"an override": override,
		"an override before an upgrade": func(s *scenario, small *workload) {
			override(s, small)
			s.storeInFirstTrialFormat()
		},
		"the policy had no canary": func(s *scenario, _ *workload) {
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 0 })
			s.rotate("2")
			s.c.advance(20 * time.Minute)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, small := withCanary(t)
			s.setCanarySoak(time.Minute)
			s.w.updateSpec(func(spec *workloadSpec) { spec.paused = true })
			small.timing.stuck = true
			restart(s, small)
			s.expectRestarts(1)
			s.replaceLeader()
			s.w.updateSpec(func(spec *workloadSpec) { spec.paused = false })
			s.c.advance(10 * time.Minute)
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

// storeInFirstTrialFormat leaves only the fields that commit 809f8bce has stored.
func (s *scenario) storeInFirstTrialFormat() {
	for _, object := range s.c.objects.all("KickLedger") {
		stored := object.(*v1alpha1.KickLedger).DeepCopy()
		for i, t := range stored.Trials {
			stored.Trials[i] = v1alpha1.Trial{
				Kind: t.Kind, Name: t.Name, Change: t.Change, Result: t.Result, Troubled: t.Troubled, Stamp: t.Stamp,
				StartedAt: t.StartedAt, PassedAt: t.PassedAt, Proceed: t.Proceed,
			}
		}
		s.c.put(stored)
	}
	for _, object := range s.c.objects.all("KickRequest") {
		r := object.(*v1alpha1.KickRequest).DeepCopy()
		for i := range r.Status.History {
			r.Status.History[i].NoTrial = false
		}
		if r.Status.Gate != nil {
			r.Status.Gate.Trial = ""
		}
		s.c.put(r)
	}
}

func TestAnUpgradeKeepsAFailedCanaryAndARunningSoak(t *testing.T) {
	for _, fails := range []bool{true, false} {
		s, small := withCanary(t)
		s.setCanarySoak(time.Hour)
		small.timing.stuck = fails
		s.rotate("2")
		s.c.advance(30 * time.Minute)
		before := s.storedTrials(namespace)
		s.c.managers[0].stop()
		s.storeInFirstTrialFormat()
		s.startLeader()
		s.c.advance(29 * time.Minute)
		s.expectRestarts(1)
		if after := s.storedTrials(namespace); len(after) != 1 || !equality.Semantic.DeepEqual(before, after) {
			t.Errorf("the trials were %+v, and are %+v", before, after)
		}
		if fails {
			s.expectCanaryFailed(s.w)
			s.w.proceedWith(v1alpha1.Proceed{})
		}
		s.c.advance(3 * time.Minute)
		s.expectRestarts(2)
	}
}
