package histories

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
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
	s.c.advance(time.Minute)
	return s
}

func (s *scenario) restoreSecret() { s.rotate("1") }

func (s *scenario) fixSecret() { s.rotate("3") }

func (s *scenario) askForOverride() {
	s.w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice", Override: true})
}

func editingPolicy(edit func(*v1alpha1.KickPolicySpec)) func(*scenario) {
	return func(s *scenario) { s.editPolicy(edit) }
}

func editingSpec(edit func(*workloadSpec)) func(*scenario) {
	return func(s *scenario) { s.w.updateSpec(edit) }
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
		remedies: remedies{"change the windows": settingWindow(denyWindow), "kubectl kick restart deployment/web -n shop --override": (*scenario).askForOverride},
	},
	"a required Secret is emptied": {
		cause: func(s *scenario) { s.c.write(db, map[string]string{}) },
		remedies: remedies{
			"add what is missing": (*scenario).fixSecret,
			"mark the reference":  editingSpec(func(spec *workloadSpec) { spec.id.layout = layoutWithOptionalKey }),
		},
	},
	"an immutable Secret is recreated": {
		start: func(t *testing.T) *scenario {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.c.immutable[db] = true
			s.c.annotate(db, false)
			return s.withLeader()
		},
		cause: func(s *scenario) { s.rotate("2") },
		remedies: remedies{"create it under a new name": func(s *scenario) {
			s.c.immutable[mail] = true
			s.c.write(mail, s.c.content(db).data)
			s.c.advance(2 * time.Second)
			s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = layoutWithMail })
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
				s.c.relabel(db, map[string]string{"kick.dev/ignore": "true"})
				s.c.advance(time.Minute)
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
		s.c.advance(time.Second)
		if stamp := s.w.spec.id.stamp; stamp != last {
			last = stamp
			s.rotate(stamp)
		}
	}
}

// upgradeChart runs helm upgrade with a new image and a new Secret. The migration runs after Helm has written the Secret.
func (s *scenario) upgradeChart(migration job) {
	next := s.c.chart.currentValues()
	next.content[db] = map[string]string{"a": contentMark + "-2"}
	next.templates[s.w] = templateID{image: 2}
	s.c.chart.upgrade(upgrade{values: next, pre: migration})
}

func (s *scenario) promote() {
	s.c.advance(time.Minute)
	s.w.setReleasePhase(promoted)
}

func (s *scenario) releaseWithChange() {
	s.deployImage(false)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	s.c.advance(time.Minute)
}

func (s *scenario) abort() { s.w.setReleasePhase(aborted) }

func (s *scenario) releaseAgain() {
	s.deployImage(false)
	s.promote()
}

func (s *scenario) releaseWithoutImage() {
	s.deployImage(true)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	s.c.advance(20 * time.Minute)
}

// changeAfterUnreadyRelease starts a release whose first Pod never becomes ready. A change within the quiet period is part of the release.
func changeAfterUnreadyRelease(delay time.Duration) func(*scenario) {
	return func(s *scenario) {
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: defaultQuiet} })
		s.w.timing.startup = 1000 * time.Hour
		s.deployImage(false)
		s.c.advance(delay)
		s.rotate("2")
		s.c.advance(20 * time.Minute)
		s.w.timing.startup = time.Second
	}
}

var adviceAboutReleases = map[string]advice{
	"a Helm upgrade has failed": {
		cause: func(s *scenario) {
			s.c.write(cfg, map[string]string{"a": contentMark})
			s.c.installChart(map[sourceref.Source]bool{db: true}, s.w)
			s.c.advance(time.Minute)
			s.upgradeChart(job{duration: 10 * time.Second, fails: true})
		},
		remedies: remedies{
			"release again":        func(s *scenario) { s.upgradeChart(job{duration: 10 * time.Second}) },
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
			s.c.advance(time.Minute)
			s.w.followAdvice() // The next Pod has no image either.
			s.c.advance(20 * time.Minute)
		},
		remedies: remedies{"abort the release": (*scenario).abort},
	},
	"a stale Pod blocks the release of its change": {
		start: runningRollout, cause: changeAfterUnreadyRelease(0),
		remedies: remedies{"kubectl delete pod/web-": func(s *scenario) {
			s.w.followAdvice()
			s.promote()
		}},
	},
	"an unready Pod blocks the evictions": {
		start: runningRollout, cause: changeAfterUnreadyRelease(time.Minute),
		remedies: remedies{"delete the Pods that do not recover": func(s *scenario) { s.w.followAdvice() }},
	},
	"a Rollout has one Pod": {
		start: runningRollout, cause: rotateAfter(editingSpec(func(spec *workloadSpec) { spec.replicas = 1 })),
		remedies: remedies{
			"add replicas":             editingSpec(func(spec *workloadSpec) { spec.replicas = 2 }),
			"restart.downtime: Accept": editingPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Downtime = v1alpha1.DowntimeAccept }),
		},
	},
}

func behindCanary(t *testing.T) *scenario {
	s, _ := withCanary(t)
	return s
}

// canary returns the canary of behindCanary.
func (s *scenario) canary() *workload {
	return s.c.workloads[workloadKey{v1alpha1.Deployment, "small"}]
}

func (s *scenario) failCanary() {
	s.canary().timing.stuck = true
	s.changeKey("a")
}

func (s *scenario) fixCanary() {
	s.canary().timing.stuck = false
	s.canary().updateSpec(func(spec *workloadSpec) {
		spec.id.image += 2
		spec.replicas = 1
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
		start: behindCanary, cause: func(s *scenario) { s.rotate("2" + string(crashes)) },
		remedies: remedies{"fix secret/db if it is the cause": (*scenario).fixSecret},
	},
	"the canary has failed": {
		start: behindCanary, cause: (*scenario).failCanary,
		remedies: remedies{
			"or the canary": (*scenario).fixCanary,
			"kubectl kick proceed deployment/small -n shop": func(s *scenario) { s.canary().proceed() },
		},
	},
	"the failed canary has no request": {
		start: behindCanary,
		cause: func(s *scenario) {
			s.failCanary()
			s.canary().updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
			s.c.advance(time.Minute)
			s.canary().deleteRequest()
			s.c.advance(10 * time.Minute)
		},
		remedies: remedies{
			"is blocked; fix the change":                  (*scenario).fixSecret,
			"or the canary":                               (*scenario).fixCanary,
			"kubectl kick proceed deployment/web -n shop": func(s *scenario) { s.w.proceedWith(v1alpha1.Proceed{}) },
		},
	},
	"only the canary's copy is fixed": {
		start: func(t *testing.T) *scenario {
			s, first := withCopies(t, 1, defaultQuiet)
			s.copyTo("2"+string(staysNotReady), "2", first)
			s.copyTo("2"+string(staysNotReady), "2", s.w)
			s.copyTo("3", "3", first)
			return s
		},
		cause:    func(s *scenario) { s.c.advance(time.Hour) },
		remedies: remedies{"update this copy too": func(s *scenario) { s.copyTo("3", "3", s.w) }},
	},
	"the old Pod of a canary with OnDelete never terminates": {
		start: onDeleteCanary,
		cause: func(s *scenario) {
			s.w.timing.stop = 1000 * time.Hour
			s.w.followAdvice()
			s.c.advance(time.Hour)
		},
		remedies: remedies{"check the Pod's node and finalizers": func(s *scenario) { s.w.finishTerminations() }},
	},
}

// removeEveryRestart is a tool that resets the workload, until the user stops the tool after an hour.
func (s *scenario) removeEveryRestart() {
	s.w.timing.startup = time.Minute
	s.w.timing.controller = 900 * time.Millisecond
	s.rotate("2")
	s.revertAtOnce()
}

var adviceAboutRestarts = map[string]advice{
	"the new Pods crash": {
		cause:    func(s *scenario) { s.rotate("2" + string(crashes)) },
		remedies: remedies{"fix the Secret or ConfigMap": (*scenario).fixSecret},
	},
	"a tool has removed the annotation too often": {
		cause:    (*scenario).removeEveryRestart,
		remedies: remedies{"the next change": (*scenario).fixSecret, "kubectl kick restart": (*scenario).askForRestart},
	},
	"a tool has removed spec.restartAt too often": {
		start: runningRollout,
		cause: func(s *scenario) {
			s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 7 }) // Each attempt may evict one Pod.
			s.c.advance(time.Minute)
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
	s.c.advance(2 * time.Minute)
	if message := s.c.describeRequest(s.w); !strings.Contains(message, words) {
		t.Fatalf("the request is %s", message)
	}
	a.remedies[words](s)
	s.c.advance(20 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded, v1alpha1.PhaseNoLongerRequired)
	s.expectFresh()
	if message := s.c.describeRequest(s.w); strings.Contains(message, words) {
		t.Errorf("the request is still %s", message)
	}
}
