package histories

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// advice is a state of a request whose message tells the user what to do. endings_test.go has further messages about rollouts.
type advice struct {
	// start returns the scenario, by default with one Deployment. Two minutes after cause, the request has the message.
	start func(*testing.T) *scenario
	cause func(*scenario)
	remedies
}

// remedies maps each alternative that a message offers, in the words of the message, to the action.
type remedies map[string]func(*scenario)

// These are indexes of podLayouts.
const layoutWithOptionalKey, layoutWithMail = 10, 9

func runningDeployment(t *testing.T) *scenario {
	return newScenario(t, v1alpha1.Deployment, 1).withLeader()
}

func runningRollout(t *testing.T) *scenario { return newArgoScenario(t).withLeader() }

func (s *scenario) withLeader() *scenario {
	s.startLeader()
	s.c.Advance(time.Minute)
	return s
}

func (s *scenario) restoreSecret() { s.rotate("1") }

func (s *scenario) fixSecret() { s.rotate("3") }

func (s *scenario) askForOverride() {
	s.w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice", Override: true})
}

func editingPolicy(edit func(*v1alpha1.KickPolicySpec)) func(*scenario) {
	return func(s *scenario) { s.editPolicy(edit) }
}

func editingSpec(edit func(*simulator.WorkloadSpec)) func(*scenario) {
	return func(s *scenario) { s.w.UpdateSpec(edit) }
}

func settingWindow(window v1alpha1.Window) func(*scenario) {
	return editingPolicy(func(p *v1alpha1.KickPolicySpec) { p.Schedule.Windows = []v1alpha1.Window{window} })
}

var adviceAboutPoliciesAndSources = map[string]advice{
	"the policy is suspended": {
		cause:    rotateAfter(func(s *scenario) { s.suspend(true) }),
		remedies: remedies{"set spec.suspend: false": func(s *scenario) { s.suspend(false) }},
	},
	"the schedule never opens": {
		cause:    rotateAfter(settingWindow(v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "0 0 * * *", Duration: "24h"})),
		remedies: remedies{"change the windows": settingWindow(simulator.DenyWindow), "kubectl kick restart deployment/web -n shop --override": (*scenario).askForOverride},
	},
	"a required Secret is emptied": {
		cause: func(s *scenario) { s.c.Write(simulator.DB, map[string]string{}) },
		remedies: remedies{
			"add what is missing": (*scenario).fixSecret,
			"make it optional":    editingSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = layoutWithOptionalKey }),
		},
	},
	"an immutable Secret is recreated": {
		start: func(t *testing.T) *scenario {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.c.Immutable[simulator.DB] = true
			s.c.Annotate(simulator.DB, false)
			return s.withLeader()
		},
		cause: func(s *scenario) { s.rotate("2") },
		remedies: remedies{"create it under a new name": func(s *scenario) {
			s.c.Immutable[simulator.Mail] = true
			s.c.Write(simulator.Mail, s.c.Data(simulator.DB))
			s.c.Advance(2 * time.Second)
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = layoutWithMail })
		}},
	},
	"the Pods write the Secret at startup": {
		cause: func(s *scenario) {
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
				p.Restart.MinInterval = &v1alpha1.Duration{Duration: 30 * time.Second}
			})
			s.rotate("2")
			s.writeAtStartup()
		},
		remedies: remedies{
			"stop the Pods from writing it": func(s *scenario) { s.deployImage(false) },
			"after a later change":          (*scenario).fixSecret,
			"kubectl kick restart":          (*scenario).askForRestart,
			"label it kick.dev/ignore=true": func(s *scenario) {
				s.c.Relabel(simulator.DB, map[string]string{"kick.dev/ignore": "true"})
				s.c.Advance(time.Minute)
				s.expectPhase(v1alpha1.PhaseNoLongerRequired)
				s.deployImage(false) // KICK does not deliver the last write of an ignored Secret.
			},
		},
	},
}

// writeAtStartup changes the Secret after each restart, for 15 minutes.
func (s *scenario) writeAtStartup() {
	var last string
	for range 900 {
		s.c.Advance(time.Second)
		if stamp := s.w.Spec.ID.Stamp; stamp != last {
			last = stamp
			s.rotate(stamp)
		}
	}
}

// upgradeChart runs helm upgrade with a new image and a new Secret. The migration runs after Helm has written the Secret.
func (s *scenario) upgradeChart(migration simulator.Job) {
	next := s.c.Chart.CurrentValues()
	next.Content[simulator.DB] = map[string]string{"a": simulator.ContentMark + "-2"}
	next.Templates[s.w] = simulator.TemplateID{Image: 2}
	s.c.Chart.Upgrade(simulator.Upgrade{Values: next, Pre: migration})
}

func (s *scenario) promote() {
	s.c.Advance(time.Minute)
	s.w.SetReleasePhase(simulator.Promoted)
}

func (s *scenario) releaseWithChange() {
	s.deployImage(false)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(time.Minute)
}

func (s *scenario) abort() { s.w.SetReleasePhase(simulator.Aborted) }

func (s *scenario) releaseAgain() {
	s.deployImage(false)
	s.promote()
}

func (s *scenario) releaseWithoutImage() {
	s.deployImage(true)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(20 * time.Minute)
}

// changeAfterUnreadyRelease starts a release whose first Pod never becomes ready. A change within the quiet period is part of the release.
func changeAfterUnreadyRelease(delay time.Duration) func(*scenario) {
	return func(s *scenario) {
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
			p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: simulator.DefaultQuiet}
		})
		s.w.Timing.Startup = 1000 * time.Hour
		s.deployImage(false)
		s.c.Advance(delay)
		s.rotate("2")
		s.c.Advance(20 * time.Minute)
		s.w.Timing.Startup = time.Second
	}
}

var adviceAboutReleases = map[string]advice{
	"a Helm upgrade has failed": {
		cause: func(s *scenario) {
			s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
			s.c.InstallChart(map[sourceref.Source]bool{simulator.DB: true}, s.w)
			s.c.Advance(time.Minute)
			s.upgradeChart(simulator.Job{Duration: 10 * time.Second, Fails: true})
		},
		remedies: remedies{
			"release again":        func(s *scenario) { s.upgradeChart(simulator.Job{Duration: 10 * time.Second}) },
			"restore the Secret":   (*scenario).restoreSecret,
			"kubectl kick restart": (*scenario).askForRestart,
		},
	},
	"the release of a Rollout is paused": {
		start: runningRollout, cause: (*scenario).releaseWithChange,
		remedies: remedies{
			"a promotion": (*scenario).promote, "a later change": (*scenario).fixSecret, "kubectl kick restart": (*scenario).askForRestart,
		},
	},
	"the release of a Rollout is aborted": {
		start: runningRollout,
		cause: func(s *scenario) {
			s.releaseWithChange()
			s.abort()
		},
		remedies: remedies{
			"release again":        (*scenario).releaseAgain,
			"restore the Secret":   (*scenario).restoreSecret,
			"a later change":       (*scenario).fixSecret,
			"kubectl kick restart": (*scenario).askForRestart,
		},
	},
	"the release of a Rollout has no image": {
		start: runningRollout, cause: (*scenario).releaseWithoutImage,
		remedies: remedies{
			"release again": (*scenario).releaseAgain,
			"abort the release": func(s *scenario) {
				s.abort()
				s.restoreSecret()
			},
		},
	},
	"a release without an image blocks the evictions": {
		start: runningRollout,
		cause: func(s *scenario) {
			s.releaseWithoutImage()
			s.askForRestart()
			s.c.Advance(time.Minute)
			s.w.FollowAdvice() // The next Pod has no image either.
			s.c.Advance(20 * time.Minute)
		},
		remedies: remedies{"abort the release": (*scenario).abort},
	},
	"a stale Pod blocks the release of its change": {
		start: runningRollout, cause: changeAfterUnreadyRelease(0),
		remedies: remedies{"kubectl delete pod/web-": func(s *scenario) {
			s.w.FollowAdvice()
			s.promote()
		}},
	},
	"an unready Pod blocks the evictions": {
		start: runningRollout, cause: changeAfterUnreadyRelease(time.Minute),
		remedies: remedies{"delete each Pod that does not recover": func(s *scenario) { s.w.FollowAdvice() }},
	},
	"a Rollout has one Pod": {
		start: runningRollout, cause: rotateAfter(editingSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 1 })),
		remedies: remedies{
			"add replicas":             editingSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 2 }),
			"restart.downtime: Accept": editingPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Downtime = v1alpha1.DowntimeAccept }),
		},
	},
}

func behindCanary(t *testing.T) *scenario {
	s, _ := withCanary(t)
	return s
}

// canary returns the canary of behindCanary.
func (s *scenario) canary() *simulator.Workload {
	return s.c.Workloads[simulator.WorkloadKey{Kind: v1alpha1.Deployment, Name: "small"}]
}

func (s *scenario) failCanary() {
	s.canary().Timing.Stuck = true
	s.changeKey("a")
}

func (s *scenario) fixCanary() {
	s.canary().Timing.Stuck = false
	s.canary().UpdateSpec(func(spec *simulator.WorkloadSpec) {
		spec.ID.Image += 2
		spec.Replicas = 1
	})
}

// onDeleteCanary returns a scenario whose workload is a canary that waits for somebody to delete its Pod.
func onDeleteCanary(t *testing.T) *scenario {
	s, canary := withOnDeleteCanary(t, v1alpha1.StatefulSet, 1, 15*time.Second)
	s.w = canary
	return s
}

var adviceAboutCanaries = map[string]advice{
	"the canary crashes": {
		start: behindCanary, cause: func(s *scenario) { s.rotate("2" + string(simulator.Crashes)) },
		remedies: remedies{"fix secret/db if it is the cause": (*scenario).fixSecret},
	},
	"the canary has failed": {
		start: behindCanary, cause: (*scenario).failCanary,
		remedies: remedies{
			"or the canary": (*scenario).fixCanary,
			"kubectl kick proceed deployment/small -n shop": func(s *scenario) { s.canary().Proceed() },
		},
	},
	"the failed canary has no request": {
		start: behindCanary,
		cause: func(s *scenario) {
			s.failCanary()
			s.canary().UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 0 })
			s.c.Advance(time.Minute)
			s.canary().DeleteRequest()
			s.c.Advance(10 * time.Minute)
		},
		remedies: remedies{
			"is blocked; fix the change":                  (*scenario).fixSecret,
			"or the canary":                               (*scenario).fixCanary,
			"kubectl kick proceed deployment/web -n shop": func(s *scenario) { s.w.ProceedWith(v1alpha1.Proceed{}) },
		},
	},
	"only the canary's copy is fixed": {
		start: func(t *testing.T) *scenario {
			s, first := withCopies(t, 1, simulator.DefaultQuiet)
			s.copyTo("2"+string(simulator.StaysNotReady), "2", first)
			s.copyTo("2"+string(simulator.StaysNotReady), "2", s.w)
			s.copyTo("3", "3", first)
			return s
		},
		cause:    func(s *scenario) { s.c.Advance(time.Hour) },
		remedies: remedies{"update this copy too": func(s *scenario) { s.copyTo("3", "3", s.w) }},
	},
	"the old Pod of a canary with OnDelete never terminates": {
		start: onDeleteCanary,
		cause: func(s *scenario) {
			s.w.Timing.Stop = 1000 * time.Hour
			s.w.FollowAdvice()
			s.c.Advance(time.Hour)
		},
		remedies: remedies{"check the Pod's node and finalizers": func(s *scenario) { s.w.FinishTerminations() }},
	},
}

// removeEveryRestart is a tool that resets the workload, until the user stops the tool after an hour.
func (s *scenario) removeEveryRestart() {
	s.w.Timing.Startup = time.Minute
	s.w.Timing.Controller = 900 * time.Millisecond
	s.rotate("2")
	s.revertAtOnce()
}

var adviceAboutRestarts = map[string]advice{
	"the new Pods crash": {
		cause:    func(s *scenario) { s.rotate("2" + string(simulator.Crashes)) },
		remedies: remedies{"fix the Secret or ConfigMap": (*scenario).fixSecret},
	},
	"a tool has removed the annotation too often": {
		cause:    (*scenario).removeEveryRestart,
		remedies: remedies{"the next change": (*scenario).fixSecret, "kubectl kick restart": (*scenario).askForRestart},
	},
	"a tool has removed spec.restartAt too often": {
		start: runningRollout,
		cause: func(s *scenario) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 7 }) // Each attempt may evict one Pod.
			s.c.Advance(time.Minute)
			s.removeEveryRestart()
		},
		remedies: remedies{"kubectl kick restart": (*scenario).askForRestart},
	},
}

func TestFollowingTheAdviceOfAMessageFinishesTheRequest(t *testing.T) {
	tables := []map[string]advice{adviceAboutPoliciesAndSources, adviceAboutReleases, adviceAboutCanaries, adviceAboutRestarts}
	for _, table := range tables {
		for name, row := range table {
			for words := range row.remedies {
				t.Run(name+": "+words, func(t *testing.T) { row.follow(t, words) })
			}
		}
	}
}

func (a advice) follow(t *testing.T, words string) {
	if a.start == nil {
		a.start = runningDeployment
	}
	s := a.start(t)
	a.cause(s)
	s.c.Advance(2 * time.Minute)
	if message := s.c.DescribeRequest(s.w); !strings.Contains(message, words) {
		t.Fatalf("the request is %s", message)
	}
	a.remedies[words](s)
	s.c.Advance(20 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
	s.expectFresh()
	if message := s.c.DescribeRequest(s.w); strings.Contains(message, words) {
		t.Errorf("the request is still %s", message)
	}
}
