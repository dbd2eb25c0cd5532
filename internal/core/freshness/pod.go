package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Pod is the evidence of one Pod that runs, or is going to. Its times are whole seconds on the API server's clock.
type Pod struct {
	Name string
	// ReplicaSet names its controller, empty for another kind.
	ReplicaSet string
	CreatedAt  time.Time
	// ArrivedAt is when the Pod came to its node, zero while it has none. The kubelet read its sources later.
	ArrivedAt time.Time
	// LeavesSince and LeavesBy bound the grace period of a terminating Pod, and are zero for other Pods. The Pod keeps its old
	// content until it is gone, which takes longer if its node does not answer.
	LeavesSince, LeavesBy time.Time
	// Fetches come from the Pod's own spec, because OnDelete or a partition may keep a Pod of an older template.
	Fetches []deps.Reference
	Runs    Runs
	// Failing is true for a Pod that is down, other than for starting.
	Failing bool
	// Unready is true for a Pod that stays and is not ready. Place is what it shares with its replacement.
	Unready bool
	Place   string
}

// PodOf extracts the evidence of a Pod. It returns false for a Pod that has finished. Any other Pod may run containers, since the
// kubelet reports none while it waits for a hook or an image.
func PodOf(pod *corev1.Pod) (Pod, bool) {
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return Pod{}, false
	}
	evidence := Pod{
		Name: pod.Name, CreatedAt: pod.CreationTimestamp.Time, ArrivedAt: arrival(pod),
		Fetches: deps.Fetches(&pod.Spec), Failing: fails(pod),
	}
	evidence.Unready, evidence.Place = pod.DeletionTimestamp == nil && !rollout.Ready(pod), rollout.LastingPlace(pod)
	if controller := metav1.GetControllerOfNoCopy(pod); controller != nil && controller.Kind == "ReplicaSet" {
		evidence.ReplicaSet = controller.Name
	}
	evidence.Runs = runsOf(pod, evidence.ArrivedAt)
	if pod.DeletionTimestamp != nil {
		evidence.LeavesBy = pod.DeletionTimestamp.Time
		evidence.LeavesSince = evidence.LeavesBy.Add(-time.Duration(ptr.Deref(pod.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	return evidence, true
}

// leaves reports whether the Pod is shutting down. A restart does nothing for it.
func (p *Pod) leaves() bool { return !p.LeavesBy.IsZero() }

// Ground says why a Pod carries a change.
type Ground int

// The grounds.
const (
	// Older: nothing proves that the Pod carries the change.
	Older Ground = iota
	// Younger: the Pod came to its node after the change. For a restart by hand, it was created after the wish.
	Younger
	// Unplaced: the Pod has no node yet, so it has read nothing.
	Unplaced
	// Unconcerned: the Pod does not consume the source.
	Unconcerned
	// Awaited: the Pod could not start without this content.
	Awaited
	// Undisturbed: the content has returned, and the Pod's readers have run since before it left.
	Undisturbed
)

// ground judges one Pod against one change.
func (p *Pod) ground(change change) Ground {
	since, fetches := p.ArrivedAt, p.fetchesOf(change.source)
	switch {
	case change.source.Kind == v1alpha1.Manual:
		since = p.CreatedAt
	case len(fetches) == 0:
		return Unconcerned
	case since.IsZero():
		return Unplaced
	}
	if change.settled {
		since = since.Add(time.Second - time.Microsecond)
	}
	switch {
	case !change.at.After(since):
		return Younger
	case p.awaited(change, fetches):
		return Awaited
	case p.undisturbed(change, since, fetches):
		return Undisturbed
	default:
		return Older
	}
}

func (p *Pod) lacks(change change) bool { return p.ground(change) == Older }

func (p *Pod) fetchesOf(source deps.Source) []deps.Reference {
	return slices.DeleteFunc(slices.Clone(p.Fetches), func(fetch deps.Reference) bool { return fetch.Source != source })
}

// awaited reports whether each fetch of the source requires something that the change brought into being. A reader that ran before
// the change disproves that: the source had a former life that KICK did not see.
func (p *Pod) awaited(change change, fetches []deps.Reference) bool {
	return change.debut != nil && !slices.ContainsFunc(fetches, func(fetch deps.Reference) bool {
		return !change.debut.Unblocks(fetch) || p.Runs.anyBefore(fetch.Readers, change.at.Truncate(time.Second))
	})
}

// undisturbed reports whether the Pod came in an earlier span of the content, and its readers have run since before that span ended.
func (p *Pod) undisturbed(change change, arrived time.Time, fetches []deps.Reference) bool {
	return slices.ContainsFunc(change.returned, func(span observation.Span) bool {
		disturbed := func(fetch deps.Reference) bool {
			last, running := p.Runs.lastStart(fetch.Readers)
			return !running || last.Add(time.Second).After(span.Until)
		}
		return !span.Since.After(arrived) && p.ArrivedAt.Before(span.Until) && (change.judged || !slices.ContainsFunc(fetches, disturbed))
	})
}
