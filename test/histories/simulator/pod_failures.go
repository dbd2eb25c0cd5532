package simulator

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// This file simulates the ways in which a Pod fails. To add one, follow the way with the same cause:
//
//   - Content that the container has read: add a Defect. A crash belongs in crashOnBadContent, and a Pod that never becomes ready in
//     misconfigured. For a Pod that turns unready later, schedule SetReady(false) in Pod.start, and keep Pod.probe from undoing it.
//   - The Pod template, such as a missing image: add a field to TemplateID, show it in templateOf, and follow failPull.
//   - Chance: add a method of Pod, such as Crash or FailProbe.
//
// A new Defect may also belong in these lists:
//
//   - HasDefect, so that the generator repairs the value.
//   - Broken, if the defect shows within a canary's soak time, which is 15 seconds in the random histories. The judge blames KICK for each
//     success with a broken Pod, and KICK cannot foresee a later failure.
//   - blocksStatefulSet and Tracer.containerStarted, if the Pod never becomes ready.
//   - The draws with the label "flaw" in the package generator: rotate, rotateAndScale and addCopies.
//
// KICK sees only what pod_objects.go renders of a Pod.

// Defect is the suffix of a value that containers cannot work with.
type Defect string

// The defects. A history appends one to a value that it writes.
const (
	NoDefect      Defect = ""
	Crashes       Defect = "-crashes"
	StaysNotReady Defect = "-unready"
	// Exits lets a container become ready before it crashes.
	Exits Defect = "-exits"
	// InOnePod precedes another defect, which then affects only the Pod with the ordinal Workload.Fragile.
	InOnePod Defect = "-one"
)

const (
	// crashDelay is how long a container runs before it crashes on bad content.
	crashDelay = 300 * time.Millisecond
	// ExitDelay is how long a container with the defect Exits runs before it crashes.
	ExitDelay = 8 * time.Second
	// maxBackOff is the kubelet's longest back-off for a crashing container.
	maxBackOff = 5 * time.Minute
)

func (d Defect) in(data map[string]string) bool {
	for _, value := range data {
		if strings.HasSuffix(value, string(d)) {
			return true
		}
	}
	return false
}

// HasDefect reports whether containers cannot work with some content.
func HasDefect(data map[string]string) bool {
	return Crashes.in(data) || StaysNotReady.in(data) || Exits.in(data)
}

// fragileOrdinal is that of the Pod that a rollout replaces last, or nearly so, because a broken Pod stops most rollouts.
func fragileOrdinal(kind v1alpha1.WorkloadKind) int {
	if kind == v1alpha1.StatefulSet {
		return 0
	}
	return 1
}

// hasRead reports whether the container has started with a value whose defect affects it.
func (k *Container) hasRead(d Defect) bool {
	return slices.ContainsFunc(k.reads, func(r containerRead) bool {
		data := r.use.partOf(r.data)
		spared := !k.fragile && (InOnePod + d).in(data)
		return r.use.mode != byAPI && d.in(data) && !spared
	})
}

// crashOnBadContent lets a container that has just started crash on bad content. Each further run reads the sources again.
func (p *Pod) crashOnBadContent(k *Container) {
	runs := crashDelay
	switch {
	case p.Revision.ID.ImageCrashes, p.Workload.Faulty[p.Ordinal]:
		runs = time.Millisecond
	case k.hasRead(Exits):
		runs = ExitDelay
	case k.hasRead(Crashes):
	case p.endsWith(k) && p.Workload.Cluster.Now.Before(p.Workload.Cluster.RefusesLoginsUntil):
		runs = ExitDelay
	default:
		return
	}
	restarts := k.Restarts
	p.after(runs, func() {
		if k.Restarts != restarts {
			return
		}
		if p.terminate(k); p.gone {
			return
		}
		if restarts > 0 {
			pause := min(backOff<<min(restarts-1, 5), maxBackOff)
			k.backOffUntil = p.Workload.Cluster.Now.Add(pause)
			k.waitingReason = "CrashLoopBackOff"
			p.after(pause, p.sync)
		}
		p.sync()
	})
}

// Crash terminates a container. The kubelet restarts the container, without a back-off after its first crash.
func (p *Pod) Crash(k *Container) {
	if !k.running || p.Deleted || p.OnLostNode() {
		return
	}
	if p.terminate(k); p.gone {
		return
	}
	if k.Restarts > 1 {
		k.backOffUntil = p.Workload.Cluster.Now.Add(backOff)
		k.waitingReason = "CrashLoopBackOff"
		p.after(backOff, p.sync)
	}
	p.sync()
}

// Hang lets a container fail its liveness probe. The process ignores the signal to stop.
func (p *Pod) Hang(k *Container) {
	if !k.running || k.isInit || p.Deleted || p.OnLostNode() {
		return
	}
	p.Workload.Cluster.Logf("%s: container %s of %s hangs", p.Workload.Key, k.name, p.Name)
	k.hung = true
	p.SetReady(false)
	p.sync()
}

// failPull ends a sync of a Pod whose image does not exist. Its containers never start.
func (p *Pod) failPull(down []*Container) {
	for _, k := range down {
		k.waitingReason = "ImagePullBackOff"
	}
	p.publishStatus()
	p.finishSync()
}

// misconfigured reports whether the Pod runs with content with which it never becomes ready.
func (p *Pod) misconfigured() bool {
	return slices.ContainsFunc(p.Containers, func(k *Container) bool { return k.hasRead(StaysNotReady) })
}

// Broken reports whether the Pod has started with content with which it cannot stay ready.
func (p *Pod) Broken() bool {
	return p.misconfigured() || slices.ContainsFunc(p.Containers, func(k *Container) bool {
		return !k.completed && slices.ContainsFunc([]Defect{Crashes, Exits}, k.hasRead)
	})
}

// ShowsCrash reports whether the Pod's status has a container that has died.
func (p *Pod) ShowsCrash() bool {
	return slices.ContainsFunc(p.published, func(shown containerState) bool { return shown.Restarts > 0 })
}

// showsStartError reports whether the Pod's status has a container that lacks its image, a source or a key.
func (p *Pod) showsStartError() bool {
	return slices.ContainsFunc(p.published, func(shown containerState) bool {
		return shown.waitingReason == "ImagePullBackOff" || shown.waitingReason == "CreateContainerConfigError"
	})
}

// blocksStatefulSet reports whether a broken Pod stops all updates of its StatefulSet, including the update of that Pod. Kubernetes does
// that under the default podManagementPolicy, until the Pod becomes ready or somebody deletes it.
func (p *Pod) blocksStatefulSet() bool {
	if p.Workload.Key.Kind != v1alpha1.StatefulSet || p.Workload.Parallel || p.Ready {
		return false
	}
	crashed := slices.ContainsFunc(p.Containers, func(k *Container) bool { return k.hasRead(Crashes) })
	return crashed || p.Revision.ID.ImageMissing || p.misconfigured() || p.Workload.Faulty[p.Ordinal] || p.OnLostNode()
}

// probeAfter tries a failed readiness probe again.
func (p *Pod) probeAfter(d time.Duration) {
	p.probing = true
	p.after(d, func() {
		p.probing = false
		p.probe()
	})
}

// FailProbe makes a Pod unready for a while, without a restart of a container.
func (p *Pod) FailProbe(d time.Duration) {
	p.Workload.Cluster.Logf("%s: Pod %s fails its probe", p.Workload.Key, p.Name)
	p.SetReady(false)
	p.probeAfter(d)
}

// MakeFaulty lets the Pod with an ordinal crash from now on, and its replacements too.
func (w *Workload) MakeFaulty(ordinal int) {
	w.Faulty[ordinal] = true
	for _, p := range w.Live() {
		if p.Ordinal == ordinal {
			p.Crash(p.Containers[0])
		}
	}
}
