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

// reporter is what the oracle needs of testing.T or rapid.T.
type reporter interface {
	Fatalf(format string, args ...any)
}

// oracle checks KICK against the invariants of docs/model.md. It tolerates the known limits, and counts their cases.
type oracle struct {
	t        reporter
	c        *cluster
	writes   int
	restarts int
	// limitCases holds each case of a known limit.
	limitCases map[limitCase]bool
	// changeReads holds the reads at which a manager had to give a change its timestamp.
	changeReads map[sourceref.Source][]sourceRead
	// auditedAt is when the oracle last checked for overdue steps.
	auditedAt time.Time
	// storedStamps holds every restartedAt value that a request has stored.
	storedStamps map[string]bool
	// canaries holds the first workload to be restarted with each change. It is nil in histories that do not check canaries.
	canaries map[int64]*workload
	// canaryRuns is nil in those histories too.
	canaryRuns *canaryRuns
	// events holds the reason of each event.
	events []string
	// log is what has happened, and failure the first violation of an invariant.
	log     []func() string
	failure string
	activity
}

func newOracle(t reporter, c *cluster) *oracle {
	return &oracle{
		t: t, c: c, auditedAt: c.now,
		limitCases: map[limitCase]bool{}, changeReads: map[sourceref.Source][]sourceRead{}, storedStamps: map[string]bool{},
	}
}

// fail records the violation of an invariant. It may run on a manager's goroutine, which cannot end the test.
func (o *oracle) fail(format string, args ...any) {
	if o.failure == "" {
		o.failure = o.c.now.Format(clockFormat) + ": " + fmt.Sprintf(format, args...)
	}
}

// report ends the test if an invariant was violated.
func (o *oracle) report() {
	if o.failure != "" {
		o.t.Fatalf("%s\n%s", o.recentLog(), o.failure)
	}
}

const clockFormat = "15:04:05.000"

var logLines = flag.Int("story", 150, "how many events to print before a failure")

// logf adds an event to the log. The arguments are formatted later and must not change.
func (o *oracle) logf(format string, args ...any) {
	at := o.c.now
	o.log = append(o.log, func() string { return at.Format(clockFormat) + " " + fmt.Sprintf(format, args...) })
}

// recentLog returns the end of the log.
func (o *oracle) recentLog() string {
	var lines []string
	for _, line := range o.log[max(0, len(o.log)-*logLines):] {
		lines = append(lines, line())
	}
	return strings.Join(lines, "\n")
}

// tolerance is how far a manager's corrected clock can be wrong: two seconds, and one more for rounding.
const tolerance = 3 * time.Second

// sourceChanged notes that the consumers of a source may now get a request.
func (o *oracle) sourceChanged(name sourceref.Source) {
	for _, w := range o.c.workloads {
		if len(w.uses().usesOf(name)) > 0 {
			w.expectNoRequest = false
		}
	}
}

// scopeChanged notes that any workload may now get a request.
func (o *oracle) scopeChanged() {
	for _, w := range o.c.workloads {
		w.expectNoRequest = false
		w.scopeChangedAt = o.c.now
	}
}

// checkStored checks an object that a manager has written.
func (o *oracle) checkStored(m *manager, object client.Object) {
	switch object := object.(type) {
	case *v1alpha1.KickLedger:
		o.checkRecords(m, o.c.records())
	case *v1alpha1.KickRequest:
		target := object.Spec.TargetRef
		key := workloadKey{target.Kind, target.Name}
		o.logf("%s: %s is %s/%s: %s", m, key, object.Status.Phase, reasonOf(&object.Status), readyOf(&object.Status).Message)
		if addressOf(object) != requestAddress(key) {
			o.fail("I4: %s gets a second request, %s", key, object.Name)
		}
		if w := o.c.workloads[key]; w != nil && policiesFor(m.cache, w.key, w.labels).trust() {
			w.expectNoRequest = false // The request records the adoption, also without a change.
		}
		if w := o.c.workloads[key]; w != nil && w.uid == target.UID && w.expectNoRequest {
			o.fail("I8: %s came after all its sources were observed, and has a request", key)
		}
		if w := o.c.workloads[key]; w != nil {
			w.trackRequest(m, object)
			o.canaryRuns.noteSuccess(w, &object.Status)
			w.noteAdoption(object, m.decisions[key])
			w.noteExplainedWait() // An autoscaler may replace this status before the next check.
			if d := m.decisions[key]; d != nil && d.w == w && d.Step.Stamp != "" && d.Step.Stamp != w.lastRestart.stamp {
				w.decidedRestart = d
				w.noteIdenticalStamp()
			}
		}
		if current := object.Status.CurrentRollout; current != nil {
			o.storedStamps[current.Stamp] = true
		}
		if object.Status.Phase != "" {
			o.checkStatus(&object.Status)
		}
	}
}

// checkDelete checks that a manager may delete the request of a workload.
func (o *oracle) checkDelete(m *manager, w *workload) {
	if d := m.decisions[w.key]; w.adopted() && d != nil && d.policies.trust() {
		o.fail("I2: the request of %s is deleted, so a source that KICK finds later would be trusted too", w.key)
	}
	w.scopeChangedAt = o.c.now
}

// Eventf implements events.EventRecorder.
func (o *oracle) Eventf(about, _ runtime.Object, _, reason, _, note string, args ...any) {
	o.events = append(o.events, reason)
	text := fmt.Sprintf(note, args...)
	if o.c.trace != nil {
		o.c.trace.printed(text)
	} else if strings.Contains(text, contentMark) {
		o.fail("I7: an event shows content of a source: %s", text)
	}
	if o.sharesCopies() {
		o.checkNoNamespaceLeak(must(meta.Accessor(about)).GetNamespace(), text)
	}
}

func reasonOf(s *v1alpha1.KickRequestStatus) string { return readyOf(s).Reason }

// blockedBy reports whether a status has a reason, or names it as a further cause. A window may be closed whenever somebody looks.
func blockedBy(s *v1alpha1.KickRequestStatus, reason string) bool {
	_, others, _ := strings.Cut(readyOf(s).Message, "also blocked by ")
	return reasonOf(s) == reason || strings.Contains(others, reason)
}

func readyOf(s *v1alpha1.KickRequestStatus) metav1.Condition {
	for _, condition := range s.Conditions {
		if condition.Type == v1alpha1.ConditionReady {
			return condition
		}
	}
	return metav1.Condition{}
}
