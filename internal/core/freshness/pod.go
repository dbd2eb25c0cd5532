package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
)

// Pod is the evidence of one Pod that runs, or is going to.
type Pod struct {
	Name string
	// LeavesBy is the end of a terminating Pod's grace period on the API server's clock, and zero for other Pods. The Pod
	// keeps its old content until it is gone, which takes longer if its node does not answer.
	LeavesBy time.Time
	// LeavesSince is when it began to shut down.
	LeavesSince time.Time
	// StartedAt is when the kubelet accepted the Pod, or the Pod's creation if the kubelet's clock is wrong. The volumes
	// were written later.
	StartedAt time.Time
	// FirstRun is the earliest start of a container that is on record. The volumes were written before it.
	FirstRun time.Time
	// Containers lists the containers that have read their sources.
	Containers []Container
	// Waiting lists the containers that have yet to start, or to start again, in a Pod that the kubelet has accepted.
	Waiting []Container
	// References come from the Pod's own spec, because OnDelete or a partition may keep a Pod of an older template.
	References []deps.Reference
	// Failing is true for a Pod that is down, other than for starting.
	Failing bool
}

// Container is the run of a container in a Pod, in whole seconds.
type Container struct {
	Name string
	// StartedAt is the start of the run, or the creation of the Pod where the kubelet's clock cannot be right.
	StartedAt time.Time
	// FilesAsOf is an instant up to which the container's files had all changes when it started. It is zero if the start of
	// the Pod is the only proof.
	FilesAsOf time.Time
}

// PodOf extracts the evidence of a Pod. It returns false for a Pod that has finished, or is terminating and has no running container.
func PodOf(pod *corev1.Pod) (Pod, bool) {
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return Pod{}, false
	}
	if pod.DeletionTimestamp != nil && !runsContainers(&pod.Status) {
		return Pod{}, false
	}
	evidence := Pod{Name: pod.Name, StartedAt: pod.CreationTimestamp.Time, References: deps.Extract(&pod.Spec), Failing: fails(pod)}
	if pod.DeletionTimestamp != nil {
		evidence.LeavesBy = pod.DeletionTimestamp.Time
		evidence.LeavesSince = evidence.LeavesBy.Add(-time.Duration(ptr.Deref(pod.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	if pod.Status.StartTime != nil {
		evidence.StartedAt = started(pod, pod.Status.StartTime.Time)
	}
	runs := runsOf(pod)
	evidence.FirstRun = firstOf(runs)
	for _, r := range runs {
		// A finished init container counts, because the others use its output. Any other container that is not running reads
		// its sources again at its next start.
		if r.running || r.initial && r.over() {
			evidence.Containers = append(evidence.Containers, Container{Name: r.name, StartedAt: r.began, FilesAsOf: filesOf(r, runs)})
		} else {
			evidence.Waiting = append(evidence.Waiting, r.waiting())
		}
	}
	return evidence, true
}

func runsContainers(status *corev1.PodStatus) bool {
	running := func(container corev1.ContainerStatus) bool { return container.State.Running != nil }
	return slices.ContainsFunc(status.InitContainerStatuses, running) || slices.ContainsFunc(status.ContainerStatuses, running)
}

// leaves reports whether the Pod is shutting down. A restart does nothing for it.
func (p *Pod) leaves() bool { return !p.LeavesBy.IsZero() }

// lacks reports whether some container may have read the source before the change, and not since.
func (p *Pod) lacks(change change) bool {
	return slices.ContainsFunc(p.readersOf(change.source), func(reader deps.Reader) bool {
		return slices.ContainsFunc(p.readBy(reader), func(container Container) bool {
			return !change.carriedBy(container, p.bound(container, reader, change))
		})
	})
}

func (p *Pod) readersOf(source deps.Source) []deps.Reader {
	if source.Kind == v1alpha1.Manual {
		return []deps.Reader{{}} // A manual restart counts as a source that every container reads at its start.
	}
	for i := range p.References {
		if p.References[i].Source == source {
			return p.References[i].Readers
		}
	}
	return nil
}

// readBy returns the runs of the reading container in the Pod.
func (p *Pod) readBy(reader deps.Reader) []Container {
	var runs []Container
	for _, container := range p.Containers {
		if reader.Container == "" || reader.Container == container.Name {
			runs = append(runs, container)
		}
	}
	return runs
}

// bound returns the latest instant up to which a container provably has the content of a source. It reads its environment at
// its start. Its files were written after the start of the Pod, and perhaps never refreshed.
func (p *Pod) bound(container Container, reader deps.Reader, change change) time.Time {
	if reader.Channel == deps.Environment || reader.Container == "" {
		return container.StartedAt
	}
	files := instant.Latest(p.StartedAt, container.FilesAsOf)
	if change.settled {
		files = instant.Latest(files, p.StartedAt.Add(time.Second-time.Microsecond))
	}
	// The kubelet writes a volume only once its required sources exist.
	if change.appeared && reader.Channel == deps.Volume && !change.at.After(p.FirstRun) {
		files = instant.Latest(files, change.at)
	}
	return files
}
