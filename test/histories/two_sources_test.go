package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The layouts with the Secret db alone, with the Secret mail alone, and with both.
const readsDB, readsMail, readsBoth = 0, 9, 5

// withTwoSecrets has a canary policy, and a Deployment of one Pod for each template. Their names are a, b and so on. The scenario's
// workload has the last template.
func withTwoSecrets(t *testing.T, templates ...templateID) (s *scenario, all []*workload) {
	s = newEmptyScenario(t, 1)
	s.writeBothKeys(db, "1")
	s.writeBothKeys(mail, "1")
	for i, id := range templates {
		s.w = s.c.create(v1alpha1.Deployment, string(rune('a'+i)), workloadSpec{replicas: 1, id: id}, fastTiming)
		all = append(all, s.w)
	}
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
	s.startLeader()
	s.c.advance(time.Hour)
	return s, all
}

func (s *scenario) writeBothKeys(name sourceref.Source, value string) {
	s.c.write(name, map[string]string{"a": contentMark + value, "b": contentMark + value})
	s.c.advance(2 * time.Minute)
}

func TestAProceedPassesOnlyTheFailureThatTheMessageNames(t *testing.T) {
	s, all := withTwoSecrets(t, templateID{layout: readsMail}, templateID{layout: readsDB}, templateID{layout: readsMail}, templateID{layout: readsBoth})
	signer := all[2]
	all[0].timing.stuck = true
	all[1].timing.stuck = true
	s.writeBothKeys(mail, "2")
	s.writeBothKeys(db, "2")
	s.c.advance(time.Hour)
	for _, named := range []string{"deployment/b failed after the change to secret/db", "deployment/a failed after the change to secret/mail"} {
		s.expectStalled(v1alpha1.ReasonCanaryFailed, named)
		s.expectCanaryFailed(signer)
		s.w.proceedAsFollower()
		s.c.advance(time.Hour)
	}
	s.expectRestarts(4)
}

func TestTheMessageNamesTheOtherSourcesOfItsCanary(t *testing.T) {
	s, all := withTwoSecrets(t, templateID{layout: readsBoth}, templateID{layout: readsDB})
	all[0].timing.stuck = true
	s.suspend(true)
	s.writeBothKeys(mail, "2")
	s.writeBothKeys(db, "2")
	s.suspend(false)
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonCanaryFailed, "proceeding also accepts the failure of deployment/a with secret/mail")
}

func TestAWorkloadThatAChangeCannotFixIsNotItsCanary(t *testing.T) {
	for name, tc := range map[string]struct {
		imageCrashes bool
		flaw         defect
		after        time.Duration
	}{
		"its image crashes, and its trial has failed": {true, noDefect, time.Hour},
		"that trial is still running":                 {true, noDefect, 0},
		"its own Secret has broken it":                {false, crashes, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := withTwoSecrets(t, templateID{layout: readsBoth, imageCrashes: tc.imageCrashes}, templateID{layout: readsDB})
			s.writeBothKeys(mail, "2"+string(tc.flaw))
			s.c.advance(tc.after)
			s.writeBothKeys(db, "2")
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

func TestAWreckThatWasTheOnlyChoiceDoesNotStayTheCanary(t *testing.T) {
	s, _ := withTwoSecrets(t, templateID{imageCrashes: true}, templateID{})
	for round := range 8 { // The two workloads decide in a random order.
		s.w.updateSpec(func(spec *workloadSpec) { spec.paused = true })
		s.writeBothKeys(db, fmt.Sprint("paused", round))
		s.w.updateSpec(func(spec *workloadSpec) { spec.paused = false })
		s.c.advance(time.Hour)
		s.expectStalled(v1alpha1.ReasonCanaryFailed, "deployment/a")
		s.writeBothKeys(db, fmt.Sprint("resumed", round))
		s.c.advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseSucceeded)
	}
}

func TestACanaryThatAChangeHasBrokenGetsTheCorrectionFirst(t *testing.T) {
	s, _ := withTwoSecrets(t, templateID{}, templateID{})
	for _, value := range []string{"2", "3", "4"} {
		s.writeBothKeys(db, value+string(crashes))
		s.c.advance(time.Hour)
		s.expectCanaryFailed(s.w)
	}
	s.writeBothKeys(db, "5")
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// To a new leader, a workload that is scaled up soon after its restart looks like one whose restart still runs.
func TestAFinishedRestartDoesNotHideARunningOneFromANewLeader(t *testing.T) {
	s, all := withTwoSecrets(t, templateID{layout: readsDB}, templateID{layout: readsMail})
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart = v1alpha1.Restart{MaxConcurrent: new(int32(1))} })
	s.writeBothKeys(db, "2")
	all[0].timing.startup = 5 * time.Minute
	s.w.timing.startup = 5 * time.Minute
	s.writeBothKeys(mail, "2")
	s.c.managers[0].stop()
	s.rotate("3")
	all[0].scaleTo(2)
	all[0].deleteRequest()
	s.w.deleteRequest()
	s.c.advance(3 * time.Second)
	s.c.startManager(0, 24*time.Hour)
	s.c.advance(2 * time.Minute)
	s.expectRestarts(2)
	s.c.advance(time.Hour)
	s.w = all[0]
	s.expectPhase(v1alpha1.PhaseSucceeded)
}
