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
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// reporter is a test.
type reporter interface {
	Fatalf(format string, args ...any)
}

// oracle holds KICK to its promises. It lets the known limits pass, and counts them.
type oracle struct {
	t        reporter
	c        *cluster
	writes   int
	restarts int
	// limitCases holds each case that a known limit has excused.
	limitCases map[limitCase]bool
	// changeReads holds the reads at which a manager had to date a change.
	changeReads map[sourceref.Source][]sourceRead
	// auditedAt is when the judge last looked for omissions.
	auditedAt time.Time
	// storedStamps holds every stamp that a request has stored.
	storedStamps map[string]bool
	// canaries holds the first workload to be stamped with each change. It is nil in histories that do not check canaries.
	canaries map[int64]*workload
	// canaryRuns is nil in those histories too.
	canaryRuns *canaryRuns
	// events holds the reason of each event.
	events []string
	// log is what has happened, and failure the first broken promise.
	log     []func() string
	failure string
	activity
}

func newOracle(t reporter, c *cluster) *oracle {
	return &oracle{t: t, c: c, limitCases: map[limitCase]bool{}, changeReads: map[sourceref.Source][]sourceRead{}, storedStamps: map[string]bool{}, auditedAt: c.now}
}

// fail notes a broken promise. It may run on a manager's goroutine, which cannot end the test.
func (j *oracle) fail(format string, args ...any) {
	if j.failure == "" {
		j.failure = j.c.now.Format(clockFormat) + ": " + fmt.Sprintf(format, args...)
	}
}

// report ends the test if a promise is broken.
func (j *oracle) report() {
	if j.failure != "" {
		j.t.Fatalf("%s\n%s", j.recentLog(), j.failure)
	}
}

const clockFormat = "15:04:05.000"

var logLines = flag.Int("story", 150, "how many events to print before a failure")

// logf adds an event to the tale. The arguments are formatted later and must not change.
func (j *oracle) logf(format string, args ...any) {
	at := j.c.now
	j.log = append(j.log, func() string { return at.Format(clockFormat) + " " + fmt.Sprintf(format, args...) })
}

// recentLog returns the end of the tale.
func (j *oracle) recentLog() string {
	var lines []string
	for _, line := range j.log[max(0, len(j.log)-*logLines):] {
		lines = append(lines, line())
	}
	return strings.Join(lines, "\n")
}

// tolerance is how far a manager's corrected clock can be wrong: two seconds, and one more for rounding.
const tolerance = 3 * time.Second

// sourceChanged notes that the consumers of a source may now get a request.
func (j *oracle) sourceChanged(name sourceref.Source) {
	for _, w := range j.c.workloads {
		if len(w.uses().usesOf(name)) > 0 {
			w.expectNoRequest = false
		}
	}
}

// scopeChanged notes that any workload may now get a request.
func (j *oracle) scopeChanged() {
	for _, w := range j.c.workloads {
		w.expectNoRequest = false
		w.scopeChangedAt = j.c.now
	}
}

// checkStored checks an object that a manager has written.
func (j *oracle) checkStored(m *manager, object client.Object) {
	switch object := object.(type) {
	case *v1alpha1.KickLedger:
		j.checkRecords(m, j.c.records())
	case *v1alpha1.KickRequest:
		target := object.Spec.TargetRef
		key := workloadKey{target.Kind, target.Name}
		j.logf("%s: %s is %s/%s: %s", m, key, object.Status.Phase, reasonOf(&object.Status), readyOf(&object.Status).Message)
		if addressOf(object) != requestAddress(key) {
			j.fail("I4: %s gets a second request, %s", key, object.Name)
		}
		if w := j.c.workloads[key]; w != nil && policiesFor(m.cache, w.key, w.labels).trust() {
			w.expectNoRequest = false // The request records the adoption, also without a change.
		}
		if w := j.c.workloads[key]; w != nil && w.uid == target.UID && w.expectNoRequest {
			j.fail("I8: %s came after all its sources were observed, and has a request", key)
		}
		if w := j.c.workloads[key]; w != nil {
			w.trackRequest(object)
			j.canaryRuns.noteSuccess(w, &object.Status)
			w.noteAdoption(object, m.decisions[key])
		}
		if current := object.Status.CurrentRollout; current != nil {
			j.storedStamps[current.Stamp] = true
		}
		if object.Status.Phase != "" {
			j.checkStatus(&object.Status)
		}
	}
}

// checkDelete checks that a manager may delete the request of a workload.
func (j *oracle) checkDelete(m *manager, w *workload) {
	if d := m.decisions[w.key]; w.adopted() && d != nil && d.policies.trust() {
		j.fail("I2: the request of %s is deleted, so a source that KICK finds later would be trusted too", w.key)
	}
	w.scopeChangedAt = j.c.now
}

// Eventf implements events.EventRecorder.
func (j *oracle) Eventf(about, _ runtime.Object, _, reason, _, note string, args ...any) {
	j.events = append(j.events, reason)
	text := fmt.Sprintf(note, args...)
	if strings.Contains(text, contentMark) {
		j.fail("I7: an event shows content of a source: %s", text)
	}
	if j.sharesCopies() {
		j.checkNoNamespaceLeak(must(meta.Accessor(about)).GetNamespace(), text)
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
