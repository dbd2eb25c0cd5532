package histories

import (
	"flag"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// reporter is a test.
type reporter interface {
	Fatalf(format string, args ...any)
}

// judge holds KICK to its promises. It lets the known limits pass, and counts them.
type judge struct {
	t       reporter
	c       *cluster
	writes  int
	stamped int
	// excused holds each case that a known limit has excused.
	excused map[excusedCase]bool
	// datings holds the reads at which a manager had to date a change.
	datings map[deps.Source][]sighting
	// auditedAt is when the judge last looked for omissions.
	auditedAt time.Time
	// onRecord holds every stamp that a request has stored.
	onRecord map[string]bool
	// canaries holds the first workload to be stamped with each change. It is nil in histories that do not check canaries.
	canaries map[int64]*workload
	// trials is nil in those histories too.
	trials *trials
	// events holds the reason of each event.
	events []string
	// tale is what has happened, and failure the first broken promise.
	tale    []func() string
	failure string
	activity
}

func newJudge(t reporter, c *cluster) *judge {
	return &judge{t: t, c: c, excused: map[excusedCase]bool{}, datings: map[deps.Source][]sighting{}, onRecord: map[string]bool{}, auditedAt: c.now}
}

// fail notes a broken promise. It may run on a manager's goroutine, which cannot end the test.
func (j *judge) fail(format string, args ...any) {
	if j.failure == "" {
		j.failure = j.c.now.Format(clockFormat) + ": " + fmt.Sprintf(format, args...)
	}
}

// report ends the test if a promise is broken.
func (j *judge) report() {
	if j.failure != "" {
		j.t.Fatalf("%s\n%s", j.story(), j.failure)
	}
}

const clockFormat = "15:04:05.000"

var storyLines = flag.Int("story", 150, "how many events to print before a failure")

// tell adds an event to the tale. The arguments are formatted later and must not change.
func (j *judge) tell(format string, args ...any) {
	at := j.c.now
	j.tale = append(j.tale, func() string { return at.Format(clockFormat) + " " + fmt.Sprintf(format, args...) })
}

// story returns the end of the tale.
func (j *judge) story() string {
	var lines []string
	for _, line := range j.tale[max(0, len(j.tale)-*storyLines):] {
		lines = append(lines, line())
	}
	return strings.Join(lines, "\n")
}

// tolerance is how far a manager's corrected clock can be wrong: two seconds, and one more for rounding.
const tolerance = 3 * time.Second

// sourceChanged notes that the consumers of a source may now get a request.
func (j *judge) sourceChanged(name deps.Source) {
	for _, w := range j.c.workloads {
		if len(w.uses().usesOf(name)) > 0 {
			w.bornFresh = false
		}
	}
}

// scopeChanged notes that any workload may now get a request.
func (j *judge) scopeChanged() {
	for _, w := range j.c.workloads {
		w.bornFresh, w.rescopedAt = false, j.c.now
	}
}

// stored checks an object that a manager has written.
func (j *judge) stored(m *manager, object client.Object) {
	switch object := object.(type) {
	case *v1alpha1.KickLedger:
		j.recorded(m, j.c.records())
	case *v1alpha1.KickRequest:
		target := object.Spec.TargetRef
		key := workloadKey{target.Kind, target.Name}
		j.tell("%s: %s is %s/%s: %s", m, key, object.Status.Phase, reasonOf(&object.Status), readyOf(&object.Status).Message)
		if addressOf(object) != requestAddress(key) {
			j.fail("I4: %s gets a second request, %s", key, object.Name)
		}
		if w := j.c.workloads[key]; w != nil && rulesFor(m.cache, w.key, w.labels).trust() {
			w.bornFresh = false // The request records the adoption, also without a change.
		}
		if w := j.c.workloads[key]; w != nil && w.uid == target.UID && w.bornFresh {
			j.fail("I8: %s came after all its sources were observed, and has a request", key)
		}
		if w := j.c.workloads[key]; w != nil {
			w.follow(object)
			j.trials.noteSuccess(w, &object.Status)
			w.noteAdoption(object, m.decisions[key])
		}
		if current := object.Status.CurrentRollout; current != nil {
			j.onRecord[current.Stamp] = true
		}
		if object.Status.Phase != "" {
			j.wellFormed(&object.Status)
		}
	}
}

// deletes checks that a manager may delete the request of a workload.
func (j *judge) deletes(m *manager, w *workload) {
	if d := m.decisions[w.key]; w.adopted() && d != nil && d.rules.trust() {
		j.fail("I2: the request of %s is deleted, so a source that KICK finds later would be trusted too", w.key)
	}
	w.rescopedAt = j.c.now
}

// Eventf implements events.EventRecorder.
func (j *judge) Eventf(about, _ runtime.Object, _, reason, _, note string, args ...any) {
	j.events = append(j.events, reason)
	text := fmt.Sprintf(note, args...)
	if strings.Contains(text, contentMark) {
		j.fail("I7: an event shows content of a source: %s", text)
	}
	if j.sharesCopies() {
		j.tellsNothingOfOthers(must(meta.Accessor(about)).GetNamespace(), text)
	}
}

func reasonOf(s *v1alpha1.KickRequestStatus) string { return readyOf(s).Reason }

func readyOf(s *v1alpha1.KickRequestStatus) metav1.Condition {
	for _, condition := range s.Conditions {
		if condition.Type == v1alpha1.ConditionReady {
			return condition
		}
	}
	return metav1.Condition{}
}
