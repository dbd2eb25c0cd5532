package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Pod is the evidence of one Pod that runs, or is going to. Its times are whole seconds on the API server's clock.
type Pod struct {
	Name      string
	CreatedAt time.Time
	// Origin identifies the revision of the Pod.
	Origin rollout.Origin
	// ScheduledAt is when the Pod was scheduled, zero while it has no node. The kubelet read its sources later.
	ScheduledAt time.Time
	// LeavesSince and LeavesBy bound the grace period of a terminating Pod, and are zero for other Pods. The Pod keeps its old
	// content until it is gone, which takes longer if its node does not answer.
	LeavesSince, LeavesBy time.Time
	// Fetches come from the Pod's own spec, because OnDelete or a partition may keep a Pod of an older template.
	Fetches []deps.Reference
	Runs    Runs
	Health
	// Unready is true for a Pod that stays and is not ready. Place is what it shares with its replacement.
	Unready bool
	Place   string
}

// PodsOf extracts the evidence of the Pods that have not finished.
func PodsOf(objects []corev1.Pod) (pods []Pod) {
	for i := range objects {
		if pod, runs := PodOf(&objects[i]); runs {
			pods = append(pods, pod)
		}
	}
	return pods
}

// PodOf extracts the evidence of a Pod. It returns false for a Pod that has finished. Any other Pod may run containers, since the
// kubelet reports none while it waits for a hook or an image.
func PodOf(pod *corev1.Pod) (Pod, bool) {
	if rollout.Finished(pod) {
		return Pod{}, false
	}
	evidence := Pod{
		Name: pod.Name, CreatedAt: pod.CreationTimestamp.Time, ScheduledAt: scheduledAt(pod),
		Fetches: deps.Fetches(&pod.Spec), Origin: rollout.OriginOf(pod),
	}
	evidence.Unready, evidence.Place = pod.DeletionTimestamp == nil && !rollout.Ready(pod), rollout.LastingPlace(pod)
	lag := clockLag(pod, evidence.ScheduledAt)
	evidence.Runs = runsOf(pod, lag)
	evidence.Health = healthOf(pod, evidence.Runs, lag)
	if pod.DeletionTimestamp != nil {
		evidence.LeavesBy = pod.DeletionTimestamp.Time
		evidence.LeavesSince = evidence.LeavesBy.Add(-time.Duration(ptr.Deref(pod.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	return evidence, true
}

// Terminating reports whether the Pod is shutting down. A restart does nothing for it.
func (p *Pod) Terminating() bool { return !p.LeavesBy.IsZero() }

// Ground says why a Pod has a change.
type Ground int

// The grounds.
const (
	// Older: nothing proves that the Pod has the change.
	Older Ground = iota
	// Younger: the Pod was scheduled after the change. For a manual restart, it was created after the request.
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

// ground checks one Pod against one change.
func (p *Pod) ground(change change) Ground {
	since, fetches := p.ScheduledAt, p.FetchesOf(change.source)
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
	case !latest(change.at, change.debut).After(since):
		return Younger
	case p.awaited(change, fetches):
		return Awaited
	case p.undisturbed(change, since, fetches):
		return Undisturbed
	default:
		return Older
	}
}

// FetchesOf returns the fetches of one source.
func (p *Pod) FetchesOf(source deps.Source) []deps.Reference {
	return slices.DeleteFunc(slices.Clone(p.Fetches), func(fetch deps.Reference) bool { return fetch.Source != source })
}

// awaited reports whether each fetch of the source requires something that the change created. A container that waits for such a fetch
// cannot read a declared source earlier either. A reader that ran before the change disproves that: the source existed earlier, and KICK
// did not see it.
func (p *Pod) awaited(change change, fetches []deps.Reference) bool {
	if change.debut == nil {
		return false
	}
	var waiting []deps.Reader
	for _, fetch := range fetches {
		if fetch.Origin == deps.Template && !change.debut.Unblocks(fetch) {
			return false
		}
		if fetch.Origin == deps.Template {
			waiting = append(waiting, fetch.Readers...)
		}
	}
	startsFreely := func(reader deps.Reader) bool { // A missing volume blocks all containers.
		blocks := func(w deps.Reader) bool { return w.Channel == deps.Volume || w.Container == reader.Container }
		return !slices.ContainsFunc(waiting, blocks)
	}
	return len(waiting) > 0 && !slices.ContainsFunc(fetches, func(fetch deps.Reference) bool {
		return slices.ContainsFunc(fetch.Readers, startsFreely) || p.Runs.anyBefore(fetch.Readers, change.at.Truncate(time.Second))
	})
}

// undisturbed reports whether the Pod was scheduled while the source had this content before, and none of its readers has started since
// that content was replaced.
func (p *Pod) undisturbed(change change, scheduled time.Time, fetches []deps.Reference) bool {
	for _, span := range change.returned {
		if span.Since.After(scheduled) || !p.ScheduledAt.Before(span.Until) {
			continue
		}
		startedLater := func(fetch deps.Reference) bool {
			last, running := p.Runs.lastStart(fetch.Readers)
			return !running || last.Add(time.Second).After(span.Until)
		}
		if change.confirmed || !slices.ContainsFunc(fetches, startedLater) {
			return true
		}
	}
	return false
}

// ReadBefore reports whether a Pod that is not terminating may have read a source before the second in which it changed.
func ReadBefore(source deps.Source, changedAt time.Time, pods []Pod) bool {
	return slices.ContainsFunc(pods, func(pod Pod) bool {
		return !pod.Terminating() && pod.ground(change{source: source, at: changedAt.Truncate(time.Second)}) == Older
	})
}
