package histories

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// ending is a row of the table of endings in judge/README.md: a state of a request whose cause does not go away by itself.
type ending struct {
	kind v1alpha1.WorkloadKind
	// cause leads to the state, with a change of the Secret.
	cause func(*scenario)
	// stage and reason are those of the state, two minutes later.
	stage  requeststatus.Stage
	reason string
	// named is true if the reason names a user whom the request waits for, and expires if the request stops waiting and finishes. Any
	// other state has to become Stalled.
	named, expires bool
	// advice is part of the message after an hour, and follow does what it says.
	advice string
	follow func(*scenario)
}

func (s *scenario) askForRestart() {
	s.w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice"})
}

func (s *scenario) setPaused(paused bool) {
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Paused = paused })
}

func (s *scenario) restartController() {
	s.w.ControllerDown = false
	s.w.Resync()
}

// rotateAfter returns a cause that prepares the cluster, and then changes the Secret.
func rotateAfter(prepare func(*scenario)) func(*scenario) {
	return func(s *scenario) {
		prepare(s)
		s.c.Advance(2 * time.Second)
		s.rotate("2")
	}
}

// duringRestart returns a cause that acts 45 seconds into a slow restart.
func duringRestart(act func(*scenario)) func(*scenario) {
	return func(s *scenario) {
		s.w.Timing.Startup = time.Minute
		s.rotate("2")
		s.c.Advance(45 * time.Second)
		act(s)
	}
}

func deployWithChangeNeverEnds(s *scenario) {
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: simulator.DefaultQuiet}
		p.Restart.MaxQuiet = p.Restart.QuietPeriod
	})
	s.rotate("2")
	s.c.Advance(2 * time.Second)
	s.w.Timing.Startup = 1000 * time.Hour
	s.deployImage(false)
}

var endingsBeforeTheRestart = map[string]ending{
	"the Deployment is paused": {
		cause: rotateAfter(func(s *scenario) { s.setPaused(true) }),
		stage: requeststatus.AwaitingResume, reason: v1alpha1.ReasonPaused, named: true,
		advice: "resume the Deployment", follow: func(s *scenario) { s.setPaused(false) },
	},
	"a deploy has no image": {
		cause: rotateAfter(func(s *scenario) { s.deployImage(true) }),
		stage: requeststatus.AwaitingRollout, reason: v1alpha1.ReasonRolloutBlocked,
		advice: "kubectl rollout undo", follow: func(s *scenario) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID = simulator.TemplateID{} })
		},
	},
	"a deploy never begins": {
		cause: rotateAfter(func(s *scenario) {
			s.w.ControllerDown = true
			s.deployImage(false)
		}),
		stage: requeststatus.AwaitingRollout, reason: v1alpha1.ReasonRolloutBlocked,
		advice: "controller runs", follow: (*scenario).restartController,
	},
	"a deploy with the change never ends": {
		cause: deployWithChangeNeverEnds,
		stage: requeststatus.AwaitingRollout, reason: v1alpha1.ReasonRolloutInProgress,
		advice: "kubectl rollout undo",
		follow: func(s *scenario) {
			s.w.Timing.Startup = time.Second
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID = simulator.TemplateID{} })
		},
	},
	"the same, after an earlier restart": {
		cause: func(s *scenario) {
			s.rotate("earlier")
			s.c.Advance(time.Minute)
			deployWithChangeNeverEnds(s)
		},
		stage: requeststatus.AwaitingRollout, reason: v1alpha1.ReasonRolloutInProgress,
		advice: "fix the workload",
		follow: func(s *scenario) {
			s.w.Timing.Startup = time.Second
			s.deployImage(false)
		},
	},
	"a source cannot be read": {
		cause: func(s *scenario) {
			s.c.LosesSourceReads = true
			s.rotate("2")
			s.askForRestart()
		},
		stage: requeststatus.AwaitingSourceRead, reason: v1alpha1.ReasonProgressing,
		advice: "secret/db", follow: func(s *scenario) { s.c.LosesSourceReads = false },
	},
}

var endingsOfTheRestart = map[string]ending{
	"the patch never arrives": {
		cause: rotateAfter(func(s *scenario) { s.c.LosesRestarts = true }),
		stage: requeststatus.SettingAnnotation, reason: v1alpha1.ReasonStamping,
		advice: "check KICK's log", follow: func(s *scenario) { s.c.LosesRestarts = false },
	},
	"the patch is denied": {
		cause: rotateAfter(func(s *scenario) { s.c.DeniesRestarts = true }),
		stage: requeststatus.RestartDenied, reason: v1alpha1.ReasonRestartDenied,
		advice: "no restarts today", follow: func(s *scenario) { s.c.DeniesRestarts = false },
	},
	"the rollout never begins": {
		kind: v1alpha1.StatefulSet, cause: rotateAfter(func(s *scenario) { s.w.ControllerDown = true }),
		stage: requeststatus.RollingOut, reason: v1alpha1.ReasonRolloutBlocked,
		advice: "has not observed", follow: (*scenario).restartController,
	},
	"the new Pods are never ready": {
		cause: func(s *scenario) { s.rotate("2" + string(simulator.StaysNotReady)) },
		stage: requeststatus.RollingOut, reason: v1alpha1.ReasonRollingOut,
		advice: "progress deadline", follow: func(s *scenario) { s.rotate("3") },
	},
	"the new Pods crash": {
		cause: func(s *scenario) { s.rotate("2" + string(simulator.Crashes)) },
		stage: requeststatus.RollingOut, reason: v1alpha1.ReasonPodsCrashing,
		advice: "progress deadline", follow: func(s *scenario) { s.rotate("3") },
	},
	"the old Pods never terminate": {
		cause: rotateAfter(func(s *scenario) {
			s.w.Timing.Startup = 20 * time.Second
			s.w.Timing.Stop = 1000 * time.Hour
		}),
		stage: requeststatus.OldPodsTerminating, reason: v1alpha1.ReasonRollingOut, expires: true,
		advice: "the node has not confirmed the shutdown", follow: func(s *scenario) { s.w.FinishTerminations() },
	},
	"the Deployment is paused during the restart": {
		cause: duringRestart(func(s *scenario) { s.setPaused(true) }),
		stage: requeststatus.PausedDuringRollout, reason: v1alpha1.ReasonPaused, named: true,
		advice: "resume the Deployment", follow: func(s *scenario) { s.setPaused(false) },
	},
	"the strategy is OnDelete": {
		kind:  v1alpha1.StatefulSet,
		cause: rotateAfter(func(s *scenario) { s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true }) }),
		stage: requeststatus.AwaitingReplacement, reason: v1alpha1.ReasonAwaitingManualReplacement, named: true,
		advice: "delete the old Pods", follow: func(s *scenario) { s.w.FollowAdvice() },
	},
	"the restart is undone": {
		cause: duringRestart((*scenario).undo),
		stage: requeststatus.Failed, reason: v1alpha1.ReasonRolledBack,
		advice: "kubectl kick restart", follow: (*scenario).askForRestart,
	},
	"the restart is undone, and the value corrected": {
		cause: duringRestart((*scenario).undo),
		stage: requeststatus.Failed, reason: v1alpha1.ReasonRolledBack,
		advice: "until the next change", follow: func(s *scenario) { s.rotate("3") },
	},
}

func allEndings() map[string]ending {
	all := maps.Clone(endingsBeforeTheRestart)
	maps.Copy(all, endingsOfTheRestart)
	return all
}

func TestNoStateLastsUnnoticedAndItsAdviceEndsIt(t *testing.T) {
	for name, row := range allEndings() {
		t.Run(name, row.walk)
	}
}

// stagesAtTheGate need no row: their reason names a check of the gate. See advice_test.go for their messages.
var stagesAtTheGate = []requeststatus.Stage{
	requeststatus.InQuietPeriod, requeststatus.Queued, requeststatus.WaitingForCanary, requeststatus.AwaitingHelm,
	requeststatus.BlockedByPolicy, requeststatus.BlockedExternally,
}

// The stage New has no row, because it means that KICK has not written any status.
func TestEveryOpenStageHasAnEnding(t *testing.T) {
	covered := slices.Clone(stagesAtTheGate)
	for _, row := range allEndings() {
		covered = append(covered, row.stage)
	}
	for stage := requeststatus.New + 1; !stage.Ended(); stage++ {
		if !slices.Contains(covered, stage) {
			t.Errorf("no row shows how requeststatus.Stage(%d) ends", stage)
		}
	}
}

func (e ending) walk(t *testing.T) {
	s := newScenario(t, cmp.Or(e.kind, v1alpha1.Deployment), 1)
	s.startLeader()
	s.c.Advance(time.Minute)
	e.cause(s)
	s.c.Advance(2 * time.Minute)
	if stage := requeststatus.StageOf(s.status()); stage != e.stage || simulator.ReasonOf(s.status()) != e.reason {
		t.Fatalf("the request is %s (stage %d), want %s (stage %d)", s.c.DescribeRequest(s.w), stage, e.reason, e.stage)
	}
	s.c.Advance(time.Hour)
	if e.expires {
		s.expectPhase(v1alpha1.PhaseSucceeded)
	}
	stalls := !e.named && !e.expires
	if s.stalled() != stalls || !strings.Contains(s.status().Ready().Message, e.advice) {
		t.Fatalf("after an hour the request is %s, and Stalled is %t", s.c.DescribeRequest(s.w), s.stalled())
	}
	e.follow(s)
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
	s.expectFresh()
}
