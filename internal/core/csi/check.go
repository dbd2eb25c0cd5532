package csi

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Workload is the input of Check.
type Workload struct {
	Mounts []Mount
	// Request is the status of its request, nil for none.
	Request *v1alpha1.KickRequestStatus
	// Stamp is the restartedAt annotation on its Pod template.
	Stamp string
	// RolloutComplete is true if its rollout is complete and has left no Pod of another template.
	RolloutComplete bool
}

// Result is the result of checking a workload's Pods for one SecretProviderClass.
type Result struct {
	Class sourceref.Reference
	// ChangedAt is the time of the last rotation for this workload, zero for none. Every stale Pod was scheduled before that time.
	ChangedAt time.Time
	// Stale names the Pods that are not terminating, and whose files have changed under a running container.
	Stale []string
	// Unverifiable says why a rotation could go unnoticed, empty if it cannot.
	Unverifiable string
	// Mismatch says why the statuses suggest old content although none shows a rotation, empty if they do not. It causes no restart.
	Mismatch string
	// MountedSince is when the oldest Pod that mounts the class was scheduled, even a terminating one. It is zero for none.
	MountedSince time.Time

	// freshOlderPods names the Pods that were scheduled before ChangedAt, and run on the files that their own status shows.
	freshOlderPods []string
	// rotatedVersions holds the versions that the stale Pods lack, and podVersions the versions of all Pods that are not terminating.
	rotatedVersions, podVersions []uint64
	// oldestStaleScheduledAt is when the oldest stale Pod was scheduled.
	oldestStaleScheduledAt time.Time
}

// Check compares each Pod with its own SecretProviderClassPodStatus.
func Check(class sourceref.Reference, w Workload, report Report) Result {
	request := cmp.Or(w.Request, &v1alpha1.KickRequestStatus{})
	// A rotation has no other record than the request once its Pods are gone.
	recorded := requeststatus.Changes(request.Causes).Merge(requeststatus.Coverage(request.CurrentRollout).Changes)
	r := Result{Class: class, ChangedAt: recorded[class.Source], Unverifiable: report.Unavailable}
	statuses := map[types.UID]*Status{}
	for i := range report.Statuses {
		if status := &report.Statuses[i]; status.Class == class.Name {
			statuses[status.Pod] = status
		}
	}
	var fresh []freshness.Pod
	pendingRotation := requeststatus.Changes(request.Causes)[class.Source]
	for _, mount := range w.Mounts {
		if mount.class.Source != class.Source {
			continue
		}
		m := reportedMount{mount, statuses[mount.podUID]}
		r.MountedSince = timeutil.Earliest(r.MountedSince, m.ScheduledAt)
		if m.Terminating() { // A terminating Pod is checked by its age, since it may never rotate.
			continue
		}
		if m.status != nil {
			r.podVersions = append(r.podVersions, m.status.Versions)
		}
		stale, unverifiable := m.check(report.Watched)
		r.Unverifiable = cmp.Or(r.Unverifiable, unverifiable)
		r.Mismatch = cmp.Or(r.Mismatch, m.mismatch(r.podVersions))
		switch {
		case stale:
			r.Stale = append(r.Stale, m.Name)
			r.rotatedVersions = append(r.rotatedVersions, m.status.Versions)
			r.ChangedAt = timeutil.Latest(r.ChangedAt, m.rotationTime(w, request))
			r.oldestStaleScheduledAt = timeutil.Earliest(r.oldestStaleScheduledAt, m.ScheduledAt)
		case requeststatus.StageOf(request).Ended(), unverifiable == "" && m.hasRotation(pendingRotation):
			// In any other case, an open request checks the Pod by its age.
			fresh = append(fresh, m.Pod)
		}
	}
	for _, pod := range fresh {
		if !pod.ScheduledAt.IsZero() && pod.ScheduledAt.Before(r.ChangedAt) {
			r.freshOlderPods = append(r.freshOlderPods, pod.Name)
		}
	}
	return r
}

// UnverifiedMessages returns a message for each class that KICK cannot verify.
func UnverifiedMessages(results []Result) (messages []string) {
	for _, r := range results {
		if r.Unverifiable != "" {
			messages = append(messages, "KICK cannot verify whether "+r.Class.DisplayName()+" has rotated: "+r.Unverifiable)
		} else if r.Mismatch != "" {
			messages = append(messages, "Pods may still have old values from "+r.Class.DisplayName()+": "+r.Mismatch)
		}
	}
	return messages
}

// AddAsSource makes the class a source of each Pod, except for the freshOlderPods. Package freshness then finds the stale Pods, and those
// that the rotation of an open request has yet to reach. It returns a copy.
func (r Result) AddAsSource(pods []freshness.Pod, mounts []Mount) []freshness.Pod {
	usesClass := map[string]bool{}
	for _, mount := range mounts {
		if mount.class.Source == r.Class.Source {
			usesClass[mount.Name] = true
		}
	}
	for _, name := range r.freshOlderPods {
		usesClass[name] = false
	}
	pods = slices.Clone(pods)
	for i := range pods {
		pod := &pods[i]
		pod.SourceRefs = slices.DeleteFunc(slices.Clone(pod.SourceRefs), func(ref sourceref.Reference) bool {
			return ref.Source == r.Class.Source
		})
		if usesClass[pod.Name] {
			pod.SourceRefs = append(pod.SourceRefs, r.Class)
		}
	}
	return pods
}

// Mount is one Pod's use of a class.
type Mount struct {
	freshness.Pod
	podUID       types.UID
	class        sourceref.Reference
	mountedTwice bool
}

// MountsOf reads the mounts of a Pod that has not finished.
func MountsOf(object *corev1.Pod, evidence freshness.Pod) (mounts []Mount) {
	for _, class := range Classes(&object.Spec) {
		mounts = append(mounts, Mount{Pod: evidence, podUID: object.UID, class: class, mountedTwice: mountsTwice(&object.Spec, class.Name)})
	}
	return mounts
}

// reportedMount is a mount with what the driver reports of it.
type reportedMount struct {
	Mount
	// status is nil if the driver has written none for this Pod's UID.
	status *Status
}

// check reports whether the files have changed under a container. Otherwise it may say why that is not known.
//
// The driver writes the files, then the status, and only then lets the first container start. So a container that started after the last
// write has the files of that write. A write in the second of the start is the mount itself if the status is older than the Pod.
func (m reportedMount) check(watched bool) (stale bool, unverifiable string) {
	started := m.startedAt()
	switch {
	case started.IsZero():
		return false, ""
	case m.status == nil:
		return false, "the Pod " + m.Name + " has no SecretProviderClassPodStatus"
	case m.status.Unversioned:
		unverifiable = "its provider reports no versions"
	}
	at := m.status.RotatedAt
	rotatedAtStart := at.Equal(started) && !m.status.CreatedAt.Before(m.CreatedAt)
	stale = at.After(started) || rotatedAtStart
	if stale && m.mountedTwice && !watched {
		return false, textutil.JoinParts("the Pods mount it twice, so only the KICK controller can detect a rotation",
			"see the KickRequest")
	}
	return stale, unverifiable
}

// startedAt is the earliest start among the containers that mount the class, zero for none.
func (m reportedMount) startedAt() (at time.Time) {
	for _, reader := range m.class.Readers {
		at = timeutil.Earliest(at, m.Starts[reader.Container].Current)
	}
	return at
}

// mismatch compares the status with its containers, and with the versions of the Pods so far. The driver recreates a deleted status
// with the versions of that moment, which hides a rotation.
func (m reportedMount) mismatch(podVersions []uint64) string {
	switch started := m.startedAt(); {
	case m.status == nil:
		return ""
	case m.status.Versions != podVersions[0]:
		return textutil.JoinParts("their SecretProviderClassPodStatuses show different versions",
			"a manual restart replaces the Pods")
	case !started.IsZero() && m.status.CreatedAt.After(started):
		return textutil.JoinParts("the SecretProviderClassPodStatus of the Pod "+m.Name+" is newer than the Pod's container, so it does "+
			"not show what the container read", "a manual restart replaces the Pod")
	default:
		return ""
	}
}

// hasRotation reports whether the rotation at the given time has reached the Pod. The zero time stands for no rotation. The Pod that showed
// the rotation first may be gone, while the other Pods still have the old files.
func (m reportedMount) hasRotation(rotation time.Time) bool {
	if rotation.IsZero() {
		return true
	}
	return m.status != nil && !m.status.RotatedAt.Before(rotation)
}

// rotationTime returns the change time for the rotation of a stale Pod. This time lies after the second in which the Pod was scheduled, so
// that neither the age of the Pod nor the age of its revision makes the Pod count as up to date.
func (m reportedMount) rotationTime(w Workload, request *v1alpha1.KickRequestStatus) time.Time {
	earliest := m.ScheduledAt.Add(time.Second)
	last := request.CurrentRollout
	at := timeutil.Latest(m.status.RotatedAt, earliest)
	covered := requeststatus.Coverage(last).Changes[m.class.Source]
	stage := requeststatus.StageOf(request)
	endedFresh := stage == requeststatus.Succeeded || stage == requeststatus.NoLongerRequired
	switch {
	case covered.IsZero() || last.Stamp == "" || last.Stamp != w.Stamp:
		return at
	case !w.RolloutComplete && m.CreatedAt.Before(requeststatus.ParseRFC3339(last.Stamp).Truncate(time.Second)):
		return timeutil.Latest(covered, earliest) // The restart on record replaces this Pod, whatever else reaches it meanwhile.
	case w.RolloutComplete && endedFresh:
		return timeutil.Latest(at, covered.Add(time.Microsecond)) // A restart cannot cover the rotation of a Pod that it created.
	default:
		return at
	}
}
