package freshness

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/instant"
)

// volumeLag is how long the files of a volume may lag behind their source. The kubelet refreshes them once a minute, plus
// jitter and the delay of its cache. It does not refresh them at all while it pulls an image for the Pod.
const volumeLag = 2 * time.Minute

// run is the last run of a container, by the clock of the API server.
type run struct {
	name string
	// began and ended bound the run.
	began, ended time.Time
	// formerBegan and formerEnded bound the previous run, if the status has it.
	formerBegan, formerEnded time.Time
	restarts                 int32
	running                  bool
	// pullsAgain is true if an image may be pulled before every run, and not only before the first.
	pullsAgain bool
	// initial is true for an init container that has to end before the next one begins.
	initial bool
}

// runsOf lists the last runs of all containers of a Pod. A container that has not started has zero times.
func runsOf(pod *corev1.Pod) []run {
	var runs []run
	for i := range pod.Status.InitContainerStatuses {
		r, container := runOf(pod, pod.Spec.InitContainers, &pod.Status.InitContainerStatuses[i])
		r.initial = container.RestartPolicy == nil || *container.RestartPolicy != corev1.ContainerRestartPolicyAlways
		runs = append(runs, r)
	}
	for i := range pod.Status.ContainerStatuses {
		r, _ := runOf(pod, pod.Spec.Containers, &pod.Status.ContainerStatuses[i])
		runs = append(runs, r)
	}
	return runs
}

func runOf(pod *corev1.Pod, containers []corev1.Container, status *corev1.ContainerStatus) (run, corev1.Container) {
	var container corev1.Container
	if i := slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == status.Name }); i >= 0 {
		container = containers[i]
	}
	r := run{
		name: status.Name, restarts: status.RestartCount,
		// An image that is named by its digest is there already.
		pullsAgain: container.ImagePullPolicy == corev1.PullAlways && !strings.Contains(container.Image, "@"),
	}
	if running := status.State.Running; running != nil {
		r.began, r.running = started(pod, running.StartedAt.Time), true
	}
	if ended := status.State.Terminated; ended != nil {
		r.began, r.ended = started(pod, ended.StartedAt.Time), started(pod, ended.FinishedAt.Time)
	}
	if former := status.LastTerminationState.Terminated; former != nil {
		r.formerBegan, r.formerEnded = started(pod, former.StartedAt.Time), started(pod, former.FinishedAt.Time)
	}
	return r, container
}

// firstOf returns the earliest known start, zero for none. The kubelet had written the volumes by then.
func firstOf(runs []run) time.Time {
	var first time.Time
	for _, r := range runs {
		first = instant.Earliest(first, instant.Earliest(r.formerBegan, r.began))
	}
	return first
}

// filesOf returns the latest instant at which the files of a run were provably up to date. It is zero if the start of the
// Pod is the only proof.
func filesOf(found run, runs []run) time.Time {
	asOf := found.refreshedSinceFormer(runs)
	for _, r := range runs {
		if r.initial && r.name != found.name && r.over() && !r.ended.After(found.began) {
			asOf = instant.Latest(asOf, r.refreshed())
		}
	}
	return asOf
}

// over reports whether the run has ended.
func (r run) over() bool { return !r.running && !r.began.IsZero() }

// refreshed returns up to when the kubelet provably refreshed the files while an init container ran, zero if the run was too
// short. No image is pulled meanwhile, because the next container waits for this one.
func (r run) refreshed() time.Time {
	if last := r.ended.Add(-volumeLag); !last.Before(r.began) {
		return last
	}
	return time.Time{}
}

// refreshedSinceFormer returns up to when the kubelet provably refreshed the files before a container restarted. It is zero
// for a first run, and if an image pull may have blocked the refresh.
func (r run) refreshedSinceFormer(runs []run) time.Time {
	if r.restarts == 0 {
		return time.Time{}
	}
	idle := r.began
	if r.pullsAgain {
		idle = r.formerEnded
	}
	last := idle.Add(-volumeLag)
	if (r.restarts == 1 || r.pullsAgain) && (r.formerBegan.IsZero() || r.formerBegan.After(last)) {
		return time.Time{}
	}
	for _, other := range runs {
		pulled := other.restarts == 0 || other.pullsAgain
		if other.name != r.name && pulled && (other.began.IsZero() || other.began.After(last)) {
			return time.Time{}
		}
	}
	return last
}
