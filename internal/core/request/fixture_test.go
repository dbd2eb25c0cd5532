package request_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var (
	noon     = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	settings = request.Settings{TTL: time.Hour}
	db       = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
)

func at(seconds float64) time.Time { return noon.Add(time.Duration(seconds * float64(time.Second))) }

// fixture is a small model of a workload that a request is driven against: it plays the controller around Next.
type fixture struct {
	t      *testing.T
	now    time.Time
	facts  assess.Facts
	status v1alpha1.KickRequestStatus

	// revision is that of the template, without a name while the workload controller has not made it.
	revision rollout.Revision
	// references are what the Pods consume.
	references []sourceref.Reference
	pods       []freshness.Pod
	// podSummary are what a rollout that is not complete waits for.
	podSummary rollout.PodSummary
	settings   request.Settings
	// limitReached is the limit on concurrent restarts that is reached.
	limitReached string
	// diagnosis is what stands in the way of the rollout.
	diagnosis string
	steps     []string
	stamps    []string
}

// newFixture is a managed workload, rolled out at noon, whose source db changed a minute later.
func newFixture(t *testing.T) *fixture {
	t.Helper()
	w := &fixture{t: t, now: at(61), settings: settings, revision: rollout.Revision{Name: "web-1", CreatedAt: at(0)}}
	w.references = []sourceref.Reference{{Source: db, Readers: []sourceref.Reader{{Container: "app"}}}}
	w.facts.Changes = freshness.Changes{db: at(60)}
	w.facts.CreatedAt = at(-60)
	w.facts.Rollout.Complete = true
	w.startPods(1)
	w.podSummary = rollout.PodSummary{ProgressedAt: at(1), OtherPodsMissing: true}
	w.manage(false)
	return w
}

func (w *fixture) manage(suspended bool, restart ...v1alpha1.Restart) {
	spec := v1alpha1.KickPolicySpec{Suspend: suspended}
	for _, r := range restart {
		spec.Restart = r
	}
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Name: "all"}, Spec: spec})
	w.facts.Policy = policy.EffectiveFor([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment})
}

func (w *fixture) startPods(seconds float64) {
	w.pods = []freshness.Pod{{CreatedAt: at(seconds), ScheduledAt: at(seconds)}}
}

func (w *fixture) readRevision() *rollout.Revision {
	if w.revision.Name == "" {
		return nil
	}
	return &w.revision
}

// readPods returns the Pods. A Pod without an origin runs, and is of the present template.
func (w *fixture) readPods() []freshness.Pod {
	pods := slices.Clone(w.pods)
	for i := range pods {
		pods[i].SourceRefs = w.references
		if pod := &pods[i]; pod.Origin.Controller == "" {
			pod.Origin.Controller = w.revision.Name
			pod.StartedAt = pod.ScheduledAt
		}
	}
	return pods
}

// gathered returns the facts with the snapshot, which the controller leaves out for an idle workload.
func (w *fixture) gathered() assess.Facts {
	facts := w.facts
	facts.Snapshot = freshness.Snapshot{Pods: w.readPods(), Revision: w.readRevision()}
	if !facts.Rollout.Complete {
		facts.PodSummary = w.podSummary
		// The nodes come with the obstacle.
		facts.PodSummary.NotReadyNodes = nil
		facts.PodSummary.NodesForbidden = ""
	}
	return facts
}

// decide runs Next until it needs nothing more, and stores its status.
func (w *fixture) decide() request.Step {
	w.t.Helper()
	facts := w.facts
	if !assess.Idle(&w.status, &facts, w.now) {
		facts = w.gathered()
	}
	for range 7 {
		step := request.Next(w.status, facts, w.settings, w.now)
		switch step.Need {
		case assess.NeedBudgetPods, assess.NeedPeers, assess.NeedCanaryPods, assess.NeedHelmRecords, assess.NeedKeys:
			panic("these tests have no budgets, canaries, releases or large sources")
		case assess.NeedLive:
			facts.Live = true
		case assess.NeedConcurrency:
			facts.Concurrency = assess.Concurrency{Checked: true, LimitReached: w.limitReached}
		case assess.NeedDiagnosis:
			facts.Diagnosis = assess.Diagnosis{Checked: true, Text: w.diagnosis}
			facts.PodSummary = w.podSummary
		case assess.NeedNothing:
			w.checkRepeatable(facts, step)
			w.status = step.Status
			w.steps = append(w.steps, string(w.status.Phase)+"/"+w.reason())
			return step
		}
	}
	w.t.Fatal("Next keeps asking for facts")
	return request.Step{}
}

// checkRepeatable: with the same facts, a step that was stored decides the same again.
func (w *fixture) checkRepeatable(facts assess.Facts, step request.Step) {
	w.t.Helper()
	if step.Delete {
		return
	}
	recheckAt := request.Next(step.Status, facts, w.settings, w.now)
	if step.Stamp != "" {
		recheckAt.Status.Progress = step.Status.Progress // The facts still show the rollout that the stamp interrupts.
	}
	if recheckAt.Need == assess.NeedNothing && !equality.Semantic.DeepEqual(step.Status, recheckAt.Status) {
		w.t.Errorf("a repeated step decides otherwise (-first +second):\n%s", cmp.Diff(step.Status, recheckAt.Status))
	}
	if step.Stamp != "" && recheckAt.Need == assess.NeedNothing && recheckAt.Stamp != step.Stamp {
		w.t.Errorf("a repeated step stamps %q after %q", recheckAt.Stamp, step.Stamp)
	}
}

// kick decides, and issues the stamp that is due.
func (w *fixture) kick() {
	w.t.Helper()
	step := w.decide()
	if step.Stamp == "" {
		w.t.Fatalf("no stamp in %s", w.steps[len(w.steps)-1])
	}
	w.issue(step.Stamp)
}

func (w *fixture) issue(stamp string) {
	w.stamps = append(w.stamps, stamp)
	w.facts.Stamp = stamp
	w.facts.IssuedStamp = stamp
	w.facts.Rollout = rollout.State{Message: "rolling"}
	w.revision = rollout.Revision{Name: "web-2", CreatedAt: w.now.Truncate(time.Second)}
}

// complete ends the rollout, with Pods that start now.
func (w *fixture) complete() {
	w.facts.Rollout = rollout.State{Complete: true}
	w.startPods(w.now.Sub(noon).Truncate(time.Second).Seconds())
}

func (w *fixture) advance(seconds float64) {
	w.now = w.now.Add(time.Duration(seconds * float64(time.Second)))
}

func (w *fixture) reason() string {
	return meta.FindStatusCondition(w.status.Conditions, v1alpha1.ConditionReady).Reason
}

func (w *fixture) expect(steps ...string) {
	w.t.Helper()
	if diff := cmp.Diff(steps, w.steps); diff != "" {
		w.t.Errorf("steps (-want +got):\n%s", diff)
	}
}
