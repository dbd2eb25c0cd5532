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
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
)

var (
	noon     = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	settings = request.Settings{TTL: time.Hour}
	db       = deps.Source{Kind: v1alpha1.Secret, Name: "db"}
)

func at(seconds float64) time.Time { return noon.Add(time.Duration(seconds * float64(time.Second))) }

// world is a small model of a workload that a request is driven against: it plays the controller around Next.
type world struct {
	t      *testing.T
	now    time.Time
	facts  assess.Facts
	status v1alpha1.KickRequestStatus

	// revision is that of the template, without a name while the workload controller has not made it.
	revision rollout.Revision
	// references are what the Pods consume.
	references []deps.Reference
	pods       []freshness.Pod
	// stragglers are what a rollout that is not complete waits for.
	stragglers rollout.Stragglers
	settings   request.Settings
	// full is the limit on concurrent restarts that is reached.
	full string
	// obstacle is what stands in the way of the rollout.
	obstacle string
	steps    []string
	stamps   []string
}

// newWorld is a managed workload, rolled out at noon, whose source db changed a minute later.
func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, now: at(61), settings: settings, revision: rollout.Revision{Name: "web-1", CreatedAt: at(0)}}
	w.references = []deps.Reference{{Source: db, Readers: []deps.Reader{{Container: "app"}}}}
	w.facts.Changes = freshness.Changes{db: at(60)}
	w.facts.CreatedAt = at(-60)
	w.facts.Rollout.Complete = true
	w.startPods(1)
	w.stragglers = rollout.Stragglers{MovedAt: at(1), Elsewhere: true}
	w.manage(false)
	return w
}

func (w *world) manage(suspended bool, restart ...v1alpha1.Restart) {
	spec := v1alpha1.KickPolicySpec{Suspend: suspended}
	for _, r := range restart {
		spec.Restart = r
	}
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Name: "all"}, Spec: spec})
	w.facts.Scope = policy.ScopeOf([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment})
}

func (w *world) startPods(seconds float64) {
	w.pods = []freshness.Pod{{CreatedAt: at(seconds), ScheduledAt: at(seconds)}}
}

func (w *world) readRevision() *rollout.Revision {
	if w.revision.Name == "" {
		return nil
	}
	return &w.revision
}

// readPods returns the Pods. A Pod without an origin runs, and is of the present template.
func (w *world) readPods() []freshness.Pod {
	pods := slices.Clone(w.pods)
	for i := range pods {
		pods[i].Fetches = w.references
		if pod := &pods[i]; pod.Origin.Controller == "" {
			pod.Origin.Controller, pod.StartedAt = w.revision.Name, pod.ScheduledAt
		}
	}
	return pods
}

// gathered returns the facts with the snapshot, which the controller leaves out for an idle workload.
func (w *world) gathered() assess.Facts {
	facts := w.facts
	facts.Snapshot = freshness.Snapshot{Pods: w.readPods(), Revision: w.readRevision()}
	if !facts.Rollout.Complete {
		facts.Stragglers = w.stragglers
		facts.Stragglers.Down, facts.Stragglers.Unseen = nil, "" // The nodes come with the obstacle.
	}
	return facts
}

// decide runs Next until it needs nothing more, and stores its status.
func (w *world) decide() request.Step {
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
		case assess.NeedRoom:
			facts.Room = assess.Room{Asked: true, Full: w.full}
		case assess.NeedObstacle:
			facts.Obstacle, facts.Stragglers = assess.Obstacle{Asked: true, Text: w.obstacle}, w.stragglers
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
func (w *world) checkRepeatable(facts assess.Facts, step request.Step) {
	w.t.Helper()
	if step.Delete {
		return
	}
	again := request.Next(step.Status, facts, w.settings, w.now)
	if step.Stamp != "" {
		again.Status.Progress = step.Status.Progress // The facts still show the rollout that the stamp interrupts.
	}
	if again.Need == assess.NeedNothing && !equality.Semantic.DeepEqual(step.Status, again.Status) {
		w.t.Errorf("a repeated step decides otherwise (-first +second):\n%s", cmp.Diff(step.Status, again.Status))
	}
	if step.Stamp != "" && again.Need == assess.NeedNothing && again.Stamp != step.Stamp {
		w.t.Errorf("a repeated step stamps %q after %q", again.Stamp, step.Stamp)
	}
}

// kick decides, and issues the stamp that is due.
func (w *world) kick() {
	w.t.Helper()
	step := w.decide()
	if step.Stamp == "" {
		w.t.Fatalf("no stamp in %s", w.steps[len(w.steps)-1])
	}
	w.issue(step.Stamp)
}

func (w *world) issue(stamp string) {
	w.stamps = append(w.stamps, stamp)
	w.facts.Stamp, w.facts.Issued = stamp, stamp
	w.facts.Rollout = rollout.State{Message: "rolling"}
	w.revision = rollout.Revision{Name: "web-2", CreatedAt: w.now.Truncate(time.Second)}
}

// complete ends the rollout, with Pods that start now.
func (w *world) complete() {
	w.facts.Rollout = rollout.State{Complete: true}
	w.startPods(w.now.Sub(noon).Truncate(time.Second).Seconds())
}

func (w *world) pass(seconds float64) {
	w.now = w.now.Add(time.Duration(seconds * float64(time.Second)))
}

func (w *world) reason() string {
	return meta.FindStatusCondition(w.status.Conditions, v1alpha1.ConditionReady).Reason
}

func (w *world) expect(steps ...string) {
	w.t.Helper()
	if diff := cmp.Diff(steps, w.steps); diff != "" {
		w.t.Errorf("steps (-want +got):\n%s", diff)
	}
}
