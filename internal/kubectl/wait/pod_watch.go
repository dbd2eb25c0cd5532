package wait

import (
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// podWatch notes the crashes that happen between two rounds, because a crashed Pod can be gone before the next one. It is a
// session.Follower, and keeps no Pod. A nil podWatch has seen nothing.
type podWatch struct {
	now       func() time.Time
	createdAt time.Time

	mutex sync.Mutex
	// hasGap is true if events may be lost. That lasts, because a crashed Pod's successor can take any time to become ready.
	started, hasGap bool
	// reached is the resourceVersion of the last event. All earlier events have arrived.
	reached string
	// crashed holds, for each workload, when the newest of its crashed Pods was scheduled.
	crashed map[types.NamespacedName]time.Time
}

func newPodWatch(now func() time.Time) *podWatch {
	return &podWatch{now: now, createdAt: now(), crashed: map[types.NamespacedName]time.Time{}}
}

func (w *podWatch) Started() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	afterAPause := w.now().Sub(w.createdAt) >= promptPeriod
	w.hasGap = w.started || afterAPause
	w.started = true
}

func (w *podWatch) Changed(object client.Object, _ bool) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.reached = object.GetResourceVersion()
	if pod, runs := freshness.PodOf(object.(*corev1.Pod)); runs && revocation.CrashesOf([]freshness.Pod{pod}, w.now()).Any() {
		workload := workloadOf(object.GetNamespace(), pod)
		w.crashed[workload] = timeutil.Latest(w.crashed[workload], pod.ScheduledAt)
	}
}

// sawCrash reports whether the workload of some Pods has had a crash in a Pod that was scheduled at or after a time.
func (w *podWatch) sawCrash(namespace string, pods []freshness.Pod, scheduledSince time.Time) bool {
	if w == nil {
		return false
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return slices.ContainsFunc(pods, func(pod freshness.Pod) bool {
		scheduledAt, crashed := w.crashed[workloadOf(namespace, pod)]
		return crashed && !scheduledAt.Before(scheduledSince.Truncate(time.Second))
	})
}

// rulesOutCrashes reports whether the watch has shown everything up to the state in which a round has read some Pods, and no crash of their
// workload. Silence proves nothing, so the watch has to have reached the version of each Pod.
func (w *podWatch) rulesOutCrashes(namespace string, pods []freshness.Pod) bool {
	if w == nil {
		return false
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	inDoubt := func(pod freshness.Pod) bool {
		_, crashed := w.crashed[workloadOf(namespace, pod)]
		order, err := resourceversion.CompareResourceVersion(w.reached, pod.ResourceVersion)
		return crashed || err != nil || order < 0
	}
	return !w.hasGap && len(pods) > 0 && !slices.ContainsFunc(pods, inDoubt)
}

// workloadOf is the same for a Pod and its successors, also across the ReplicaSets of a Deployment, whose names end with a hash. If two
// workloads get the same result, they only share their doubts.
func workloadOf(namespace string, pod freshness.Pod) types.NamespacedName {
	name := pod.Origin.Controller
	if end := strings.LastIndex(name, "-"); end >= 0 && pod.StableIdentity == "" {
		name = name[:end]
	}
	return types.NamespacedName{Namespace: namespace, Name: name}
}
