package histories

import (
	"flag"
	"fmt"
	"strings"
	"time"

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

// judge holds KICK to its promises. It counts the known limits of the evidence by name, and lets them pass.
type judge struct {
	t       reporter
	c       *cluster
	writes  int
	stamped int
	counts  map[string]int
	// doubts holds the known limit for each date on record that is too early. unseen holds the content that a manager has missed.
	doubts map[dating]string
	unseen map[version]bool
	// firstSeen holds the version of each source at its latest first sight.
	firstSeen map[deps.Source]int
	// onRecord holds every stamp that a request has stored.
	onRecord map[string]bool
	// canaries holds the first workload to be stamped with each change. It is nil in histories that do not check canaries.
	canaries map[int64]*workload
	// tale is what has happened, and failure the first broken promise.
	tale    []func() string
	failure string
}

func newJudge(t reporter, c *cluster) *judge {
	return &judge{
		t: t, c: c, counts: map[string]int{}, doubts: map[dating]string{}, unseen: map[version]bool{}, onRecord: map[string]bool{},
		firstSeen: map[deps.Source]int{},
	}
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

// The limits of the evidence that docs/limits.md names.
const (
	wholeSeconds  = "loss: a first sight has whole seconds"
	removedUnseen = "loss: a first sight cannot date a removed key"
	removedAfter  = "loss: a key removed after another write, unseen"
	clockLate     = "loss: the clock is late by less than the tolerance"
	changedBack   = "loss: changed and changed back unseen"
	emptiedUnseen = "loss: a container started before KICK saw that the Secret was emptied"
	cameBack      = "loss: an optional source was missing and came back as it was"
	filesKept     = "loss: a container restarted on files of a source that was deleted and came back as it was"
	recreated     = "loss: a source was recreated before its first sight, while a Pod pulled its image"
	keyMissing    = "loss: the kubelet cannot refresh a volume that lacks a required key"
	redeployed    = "loss: a rollback to a revision from the second of the change"
	stampAhead    = "loss: the stamp is dated ahead of its revision"
	givenUp       = "loss: the stamp was removed again and again"
	inherited     = "loss: a workload was made anew around its Pods while KICK was away"
	partitioned   = "loss: a partition keeps the Pod"

	sameSecond = "extra: within the second of a start"
	datedLate  = "extra: dated later than it happened"
	oldFiles   = "extra: a container may have found files that are as old as its Pod"
	lateList   = "extra: a list of Pods was a moment behind"
	quietCrash = "extra: a container or Pod died a moment ago, and its workload did not show it"
	overtaking = "extra: over a rollout that does not complete"
	traceless  = "extra: an old Pod left before KICK saw it shut down"
	// A revision that is taken up again does not tell when.
	intoRollback = "extra: into a rollback, whose revision is old"
)

// sourceChanged notes that the consumers of a source may now get a request.
func (j *judge) sourceChanged(name deps.Source) {
	for _, w := range j.c.workloads {
		if len(shapes[w.spec.id.shape].usesOf(name)) > 0 {
			w.bornFresh = false
		}
	}
}

// scopeChanged notes that any workload may now get a request.
func (j *judge) scopeChanged() {
	for _, w := range j.c.workloads {
		w.bornFresh = false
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
		if w := j.c.workloads[key]; w != nil && w.uid == target.UID && w.bornFresh {
			j.fail("I8: %s came after all its sources were observed, and has a request", key)
		}
		if current := object.Status.CurrentRollout; current != nil {
			j.onRecord[current.Stamp] = true
		}
		if object.Status.Phase != "" {
			j.wellFormed(&object.Status)
		}
	}
}

// Eventf implements events.EventRecorder.
func (j *judge) Eventf(_, _ runtime.Object, _, _, _, note string, args ...any) {
	if text := fmt.Sprintf(note, args...); strings.Contains(text, contentMark) {
		j.fail("I7: an event shows content of a source: %s", text)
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
