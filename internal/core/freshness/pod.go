package freshness

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Pod is the evidence of one Pod that runs, or is going to. Its times are whole seconds on the API server's clock.
type Pod struct {
	Name, ResourceVersion string
	CreatedAt             time.Time
	// Node is empty until the Pod is scheduled.
	Node string
	// Origin identifies the revision of the Pod.
	Origin rollout.PodOrigin
	// ScheduledAt is when the Pod was scheduled, zero while it has no node. The kubelet read its sources later.
	ScheduledAt time.Time
	// GracePeriodStart and GracePeriodEnd bound the grace period of a terminating Pod, and are zero for other Pods. The Pod keeps its old
	// content until it is gone, which takes longer if its node does not answer.
	GracePeriodStart, GracePeriodEnd time.Time
	// SourceRefs come from the Pod's own spec, because OnDelete or a partition may keep a Pod of an older template.
	SourceRefs []sourceref.Reference
	Starts     ContainerStarts
	Health
	// NotReady is true for a Pod that is neither terminating nor ready.
	NotReady bool
	// NotReadySince is when such a Pod was last ready, or else when it was started. It is zero if the kubelet has reported neither.
	NotReadySince time.Time
	// StableIdentity is what the Pod shares with its replacement, such as the node of a DaemonSet's Pod.
	StableIdentity string
}

// PodOf extracts the evidence of a Pod. It returns false for a Pod that has finished. Any other Pod may run containers, since the
// kubelet reports none while it waits for a hook or an image.
func PodOf(pod *corev1.Pod) (Pod, bool) {
	if rollout.IsPodFinished(pod) {
		return Pod{}, false
	}
	evidence := Pod{
		Name: pod.Name, Node: pod.Spec.NodeName, CreatedAt: pod.CreationTimestamp.Time, ScheduledAt: scheduledAt(pod),
		SourceRefs: sourceref.ExtractUnmerged(&pod.Spec), Origin: rollout.OriginOf(pod), ResourceVersion: pod.ResourceVersion,
	}
	evidence.NotReady = pod.DeletionTimestamp == nil && !rollout.IsPodReady(pod)
	evidence.StableIdentity = rollout.StableIdentity(pod)
	lag := nodeClockLag(pod, evidence.ScheduledAt)
	if since := rollout.PodCondition(pod, corev1.PodReady).LastTransitionTime; evidence.NotReady && !since.IsZero() {
		evidence.NotReadySince = since.Add(lag)
	}
	evidence.Starts = containerStartsOf(pod, lag)
	evidence.Health = healthOf(pod, evidence.Starts, lag)
	if pod.DeletionTimestamp != nil {
		evidence.GracePeriodEnd = pod.DeletionTimestamp.Time
		evidence.GracePeriodStart = evidence.GracePeriodEnd.Add(-time.Duration(ptr.Deref(pod.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	return evidence, true
}

// Terminating reports whether the Pod is shutting down. A restart does nothing for it.
func (p *Pod) Terminating() bool { return !p.GracePeriodEnd.IsZero() }

// gracePeriodMargin is how long KICK waits for a Pod after its grace period.
const gracePeriodMargin = time.Minute

// OverdueAt is when a terminating Pod should be gone. If it is still there then, its node is usually unreachable.
func (p *Pod) OverdueAt() time.Time { return p.GracePeriodEnd.Add(gracePeriodMargin) }

// PodReason says why a Pod is, or is not, up to date with a change.
type PodReason int

// The reasons.
const (
	// ScheduledBeforeChange: nothing proves that the Pod has the new value.
	ScheduledBeforeChange PodReason = iota
	// ScheduledAfterChange: the Pod was scheduled after the change. For a manual restart, it was created after the request.
	ScheduledAfterChange
	// Unscheduled: the Pod has no node yet, so it has read nothing.
	Unscheduled
	// NotAConsumer: the Pod does not consume the source.
	NotAConsumer
	// WaitedForSource: the Pod could not start without this content.
	WaitedForSource
	// ChangeReverted: the change was reverted, and the containers that use the source have been running since before that change.
	ChangeReverted
)

// reasonFor checks one Pod against one change.
func (p *Pod) reasonFor(change change) PodReason {
	since := p.ScheduledAt
	refs := p.RefsTo(change.source)
	switch {
	case change.source.Kind == v1alpha1.Manual:
		since = p.CreatedAt
	case len(refs) == 0:
		return NotAConsumer
	case since.IsZero():
		return Unscheduled
	}
	if change.acceptsSameSecond {
		since = since.Add(time.Second - time.Microsecond)
	}
	switch {
	case !latestPossibleTime(change.at, change.creation).After(since):
		return ScheduledAfterChange
	case p.waitedForSource(change, refs):
		return WaitedForSource
	case p.unaffectedByRevert(change, since, refs):
		return ChangeReverted
	default:
		return ScheduledBeforeChange
	}
}

// RefsTo returns the Pod's references to one source.
func (p *Pod) RefsTo(source sourceref.Source) []sourceref.Reference {
	return slices.DeleteFunc(slices.Clone(p.SourceRefs), func(ref sourceref.Reference) bool { return ref.Source != source })
}

// FirstOf returns the first source of the Pod that has one of some changes, if the Pod was scheduled since the second of that change.
func (p *Pod) FirstOf(changes Changes) (sourceref.Source, bool) {
	for _, ref := range p.SourceRefs {
		if changedAt, changed := changes[ref.Source]; changed && !p.ScheduledAt.Before(changedAt.Truncate(time.Second)) {
			return ref.Source, true
		}
	}
	return sourceref.Source{}, false
}

// waitedForSource reports whether the Pod could not start without the change: each reference to the source requires something that the
// change created. A container that waits for such a reference cannot read a declared source earlier either. A container that ran before the
// change disproves the wait: the source existed earlier, and KICK did not see it.
func (p *Pod) waitedForSource(change change, refs []sourceref.Reference) bool {
	if change.creation == nil {
		return false
	}
	var waiting []sourceref.Reader
	for _, ref := range refs {
		if ref.Origin == sourceref.Template && !change.creation.Unblocks(ref) {
			return false
		}
		if ref.Origin == sourceref.Template {
			waiting = append(waiting, ref.Readers...)
		}
	}
	notBlocked := func(reader sourceref.Reader) bool { // A missing volume blocks all containers.
		blocks := func(w sourceref.Reader) bool { return w.Channel == sourceref.Volume || w.Container == reader.Container }
		return !slices.ContainsFunc(waiting, blocks)
	}
	return !slices.ContainsFunc(refs, func(ref sourceref.Reference) bool {
		return slices.ContainsFunc(ref.Readers, notBlocked) || p.Starts.anyBefore(ref.Readers, change.at.Truncate(time.Second))
	})
}

// unaffectedByRevert reports whether the Pod was scheduled while the source had this content before, and none of its readers has started
// since that content was replaced.
func (p *Pod) unaffectedByRevert(change change, scheduled time.Time, refs []sourceref.Reference) bool {
	// The kubelet reports a container as running while it restarts it. A Pod that was ready after the revert shows no sign of that.
	mayBeRestarting := p.NotReady && !p.NotReadySince.After(change.at)
	for _, span := range change.sameContentPeriods {
		if span.Since.After(scheduled) || !p.ScheduledAt.Before(span.Until) {
			continue
		}
		startedLater := func(ref sourceref.Reference) bool {
			last, running := p.Starts.lastStart(ref.Readers)
			return !running || last.Add(time.Second).After(span.Until)
		}
		keptRunning := !mayBeRestarting && !slices.ContainsFunc(refs, startedLater)
		if change.coveredByEnd || keptRunning {
			return true
		}
	}
	return false
}

// ReadBefore reports whether a Pod that is not terminating may have read a source before the second in which it changed.
func ReadBefore(source sourceref.Source, changedAt time.Time, pods []Pod) bool {
	return slices.ContainsFunc(pods, func(pod Pod) bool {
		return !pod.Terminating() && pod.reasonFor(change{source: source, at: changedAt.Truncate(time.Second)}) == ScheduledBeforeChange
	})
}
