package histories

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// This file has the waits without any flag.

// expectWait waits for up to ten minutes. failure is a part of the error or of the output, and empty for exit code 0.
func (s *scenario) expectWait(form runner.WaitCommand, editor bool, failure string) {
	s.Helper()
	s.c.Put(&corev1.Namespace{Name: simulator.Namespace})
	output, _, err := runner.Terminal{Cluster: s.c, Editor: editor}.Wait(form, 10*time.Minute)
	if said := fmt.Sprint(output, err); (err == nil) != (failure == "") || !strings.Contains(said, failure) {
		s.Errorf("%s\nthe wait says: %s\nwant: %q", s.c.RecentLog(), said, failure)
	}
}

// forEachWaiter plays a case for each kind, as an administrator and with the role edit.
func forEachWaiter(t *testing.T, play func(s *scenario, editor bool)) {
	for _, editor := range []bool{false, true} {
		t.Run(fmt.Sprint("editor ", editor), func(t *testing.T) {
			forEachKind(t, func(s *scenario) { play(s.withDefaults().withLeader(), editor) })
		})
	}
}

func TestAPlainWaitPassesAfterAGoodChange(t *testing.T) {
	forEachWaiter(t, func(s *scenario, editor bool) {
		s.expectWait(runner.WaitFor(s.w), editor, "")
		s.expectWait(runner.WaitForDB, editor, "add --expect KEY=FILE") // Nothing has changed.
		s.rotate("2")
		s.expectWait(runner.WaitForDB, editor, "")
		s.expectWait(runner.WaitFor(s.w), editor, "")
	})
}

func TestAPlainWaitDoesNotPassWhileThePodsCrash(t *testing.T) {
	forEachWaiter(t, func(s *scenario, editor bool) {
		s.w.ScaleTo(1)
		s.c.Advance(time.Minute)
		s.rotate("2" + string(simulator.Crashes))
		s.expectWait(runner.WaitForDB, editor, "crashing")
		s.expectWait(runner.WaitFor(s.w), editor, "web")
	})
}

func TestAPlainWaitFailsAfterTheOldValueHasComeBack(t *testing.T) {
	forEachWaiter(t, func(s *scenario, editor bool) {
		for _, value := range []string{"2", "1"} {
			s.rotate(value)
			s.c.Advance(10 * time.Minute)
		}
		s.expectWait(runner.WaitForDB, editor, "went back to an earlier value")
	})
}

func TestAWaitForAWorkloadFailsIfItsChangeIsTakenBack(t *testing.T) {
	for name, tc := range map[string]struct {
		first, then, failure string
		frozen, read         bool
	}{
		"once KICK has read it": {first: "2", then: "1", failure: "went back to an earlier value", frozen: true, read: true},
		"after a crash":         {first: "2" + string(simulator.Crashes), then: "1", failure: "went back to an earlier value"},
		"before a restart":      {first: "2", then: "1", failure: "went back to an earlier value", frozen: true},
		"a further change":      {first: "2" + string(simulator.Crashes), then: "3"},
	} {
		t.Run(name, func(t *testing.T) {
			forEachWaiter(t, func(s *scenario, editor bool) {
				s.suspend(tc.frozen)
				s.rotate(tc.first)
				if tc.read {
					s.c.Advance(10 * time.Second)
				}
				s.c.After(time.Minute, func() { s.rotate(tc.then) })
				s.expectWait(runner.WaitFor(s.w), editor, tc.failure)
			})
		})
	}
}

func TestAWaitForAWorkloadFailsIfItsOptionalSourceIsDeleted(t *testing.T) {
	forEachWaiter(t, func(s *scenario, editor bool) {
		s.writeKeys("1", "1")
		s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
		s.c.Advance(10 * time.Minute)
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = simulator.MayReadKeyB })
		s.c.Advance(10 * time.Minute)
		s.suspend(true)
		s.writeKeys("1", "2")
		s.c.After(time.Minute, func() { s.c.Remove(simulator.DB) })
		s.expectWait(runner.WaitFor(s.w), editor, "secret/db was deleted or left out during the wait")
	})
}

func TestNoWaitPassesBesideAPodThatADeployHasBroken(t *testing.T) {
	for name, then := range map[string]func(*simulator.Workload){
		"with a request": func(*simulator.Workload) {}, "without one": (*simulator.Workload).DeleteRequest,
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.w.ScaleTo(4)
			g := s.withLeader().scanBeforeRotation()
			s.suspend(true)
			g.StoreValue("2" + string(simulator.InOnePod+simulator.Crashes))
			s.w.DeployNextImage()
			s.c.Advance(time.Hour)
			then(s.w)
			crash := "Pod " + s.w.Pods[slices.IndexFunc(s.w.Pods, (*simulator.Pod).Broken)].Name + " is crashing"
			s.expectNoRevocation(g, crash)
			s.expectWait(runner.WaitFor(s.w), false, crash)
		})
	}
}

func TestAWaitForASourceThatNothingReadsFails(t *testing.T) {
	s := runningDeployment(t)
	s.w.ScaleToZero()
	s.rotate("2")
	s.c.Advance(10 * time.Minute)
	s.expectWait(runner.WaitForDB, false, "")
	s.c.DeleteWorkload(s.w)
	s.c.Advance(10 * time.Minute)
	s.expectWait(runner.WaitForDB, false, "nothing in namespace shop refers to secret/db")
}

func TestOnlyAWaitForAWorkloadCanAcceptPodsBelowAPartition(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1).withDefaults().withLeader()
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Partition = 1 })
	s.rotate("2")
	s.c.Advance(10 * time.Minute)
	s.expectWait(runner.WaitFor(s.w), false, "add --strict=false")
	s.expectWait(func(ctx context.Context, user *session.Session, options wait.Options) error {
		options.AcceptUnverified = true
		return runner.WaitFor(s.w)(ctx, user, options)
	}, false, "")
	s.expectWait(runner.WaitForDB, false, "partition")
	s.expectOutput("wait secret/db --strict=false", "remove --strict=false")
}

func TestStatusListsAFailedRestartInJSON(t *testing.T) {
	s := runningDeployment(t)
	s.rotate("2" + string(simulator.Crashes))
	s.c.Advance(time.Hour)
	s.expectOutput("status -o json", `"phase": "Failed"`)
	s.expectOutput("status -o json --failed=false", `!"phase": "Failed"`)
}

// The Pods of an OnDelete workload keep a source that the template has lost, as if an injector had added it.
func TestAWaitForAWorkloadChecksASourceThatOnlyItsPodsName(t *testing.T) {
	const readsMail = 9
	s := newScenario(t, v1alpha1.StatefulSet, 1).withDefaults().withLeader()
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
		spec.OnDelete = true
		spec.ID.Layout = readsMail
	})
	s.c.Advance(time.Minute)
	s.expectWait(runner.WaitFor(s.w), false, "")
	s.rotate("2")
	s.expectWait(runner.WaitFor(s.w), false, "only its Pods name secret/db")
	s.replaceOutdated()
	s.expectWait(runner.WaitFor(s.w), false, "")
}

func TestAWaitForAWorkloadFailsIfItsChangeIsTakenBackBeforeKickHasReadIt(t *testing.T) {
	for name, tc := range map[string]struct {
		then    func(*scenario)
		failure string
	}{
		"a revert":         {func(s *scenario) { s.writeKeys("1", "1") }, "went back to an earlier value"},
		"a deletion":       {func(s *scenario) { s.c.Remove(simulator.DB) }, "was deleted or left out"},
		"a further change": {func(s *scenario) { s.writeKeys("1", "3") }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := runningDeployment(t)
			s.writeKeys("1", "1")
			s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
			s.c.Advance(10 * time.Minute)
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = simulator.MayReadKeyB })
			s.c.Advance(10 * time.Minute)
			s.c.Managers[0].Stop()
			s.writeKeys("1", "2")
			s.c.After(20*time.Second, func() { tc.then(s) })
			s.c.After(time.Minute, func() { s.startLeader() })
			s.expectWait(runner.WaitFor(s.w), false, tc.failure)
		})
	}
}

func TestAWaitForAWorkloadEndsIfADeployDropsItsSource(t *testing.T) {
	const readsMail, readsNothing = 9, 8
	for failure, layout := range map[string]int{"secret/mail was deleted or left out": 0, "": readsNothing} {
		s := runningDeployment(t)
		s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark})
		s.w.Timing.Startup = time.Minute
		s.c.Advance(5 * time.Second)
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = readsMail })
		s.c.After(20*time.Second, func() { s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = layout }) })
		s.expectWait(runner.WaitFor(s.w), false, failure)
	}
}

func TestAWaitForASecretLastsThroughTheSoakTimeOfItsCanary(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults()
	s.setCanarySoak(10 * time.Minute)
	s.withLeader().rotate("2")
	s.c.Advance(2 * time.Minute)
	terminal := runner.Terminal{Cluster: s.c}
	if output, _, err := terminal.Wait(runner.WaitForDB, time.Minute); err == nil || !strings.Contains(output, v1alpha1.ReasonSoaking) {
		t.Errorf("during the soak time, the wait ends with %v: %s", err, output)
	}
	if output, _, err := terminal.Wait(runner.WaitForDB, 10*time.Minute); err != nil {
		t.Errorf("after the soak time, the wait ends with %v: %s", err, output)
	}
}
