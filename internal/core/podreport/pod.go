package podreport

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// PodState says whether a Pod has the current value of a source.
type PodState string

// The states.
const (
	// Old: a running container has a copy that the kubelet never refreshes.
	Old PodState = "old"
	// PossiblyOld: the Pod is older than the change, and may have read the source again since.
	PossiblyOld PodState = "perhaps old"
	// Deleted: the Pod runs on a source that no longer exists.
	Deleted PodState = "source deleted"
	// Unknown: the time of the source's last change is not known.
	Unknown PodState = "unknown"
	// Assumed: the Pod is treated as up to date, and no wait can verify that.
	Assumed PodState = "assumed"
	// UpToDate: the Pod provably has the current value, or has yet to read one.
	UpToDate PodState = "up to date"
)

var worstFirst = []PodState{Old, PossiblyOld, Deleted, Unknown, Assumed, UpToDate}

// Compare orders states, the worst first.
func (s PodState) Compare(other PodState) int {
	return slices.Index(worstFirst, s) - slices.Index(worstFirst, other)
}

// Stale reports whether there is evidence that the Pod has an old value. Unknown and Assumed have no such evidence.
func (s PodState) Stale() bool { return s.Compare(Unknown) < 0 }

// PodResult is a state with its reason. The plugin prints it as JSON.
type PodResult struct {
	State PodState `json:"state"`
	Why   string   `json:"why"`
}

// PodUse is what is known of one Pod's use of one source, whether or not a policy manages the Pod.
type PodUse struct {
	Pod *freshness.Pod
	// Reference says which containers read the source, and how.
	Reference sourceref.Reference
	// StaticRefs are the references of the Pod that Kubernetes never updates: environment variables and subPath mounts.
	StaticRefs []sourceref.Reference
	// Stale is true if freshness.Check does not prove that the Pod has the change at ChangedAt.
	Stale     bool
	ChangedAt time.Time
	// Trusted is true if adoption: Trust covers that change.
	Trusted bool
	// Strict is true if the user asks about this source. The result then includes uncertainties that would be noise in a scan of all
	// sources.
	Strict bool

	// Missing is true if the source does not exist, and Recorded if the ledger has a record of it.
	Missing, Recorded bool
	// ImmutableRecreated is true if the source has replaced an immutable source of the same name.
	ImmutableRecreated bool
	// UnchangedSince is the creation of a source that has no later write, if only its metadata says so. It is zero otherwise.
	UnchangedSince time.Time
	// UnorderedWrite is the second of a write that KICK found at its first read, if nothing shows the order within that second.
	UnorderedWrite time.Time
	// UnknownReason says why the last change may be later than known. AssumedReason says the same if waiting cannot resolve it.
	UnknownReason, AssumedReason string
}

// Result says whether the Pod has the current value of the source.
func (u PodUse) Result() PodResult {
	kind := string(u.Reference.Kind)
	existed := u.Reference.Required || u.Recorded
	started := u.anyReaderFirstStarted(func(at time.Time) bool { return !at.IsZero() })
	switch {
	case u.Pod.ScheduledAt.IsZero():
		return PodResult{UpToDate, "the Pod is not scheduled yet, so it has not read any value"}
	case u.Missing && existed && started:
		return PodResult{Deleted, "the Pod started with a " + kind + " that no longer exists"}
	case u.Missing && u.Strict:
		return PodResult{Assumed, "the " + kind + " does not exist, and the Pod may have read it before it was deleted"}
	case u.Missing:
		return PodResult{UpToDate, "the " + kind + " does not exist"}
	case u.Stale && !u.Trusted:
		return u.staleResult()
	case u.UnknownReason != "":
		return PodResult{Unknown, u.UnknownReason}
	case u.Stale:
		return PodResult{Assumed, "the Pod is older than the last write to the " + kind + ", but the policy has adoption: Trust"}
	case u.AssumedReason != "":
		return PodResult{Assumed, u.AssumedReason}
	case u.Strict && u.startedWithSource():
		return PodResult{Assumed, "the Pod started in the same second as the " + kind + " was created, " +
			"and may have read an earlier " + kind + " with the same name"}
	case u.Strict && u.Pod.ScheduledAt.Equal(u.UnorderedWrite):
		return PodResult{Assumed, "the Pod was scheduled in the same second as a write to the " + kind + " that KICK did not see, " +
			"and may have the earlier value: restart it to be sure"}
	case u.ImmutableRecreated:
		return PodResult{Assumed, "an immutable " + kind + " was recreated with the same name, " +
			"and a kubelet may still serve its cached old copy: use a new name"}
	default:
		return PodResult{UpToDate, "the Pod started with the current values of the keys that it reads"}
	}
}

func (u PodUse) anyReaderFirstStarted(matches func(time.Time) bool) bool {
	return slices.ContainsFunc(u.Reference.Readers, func(r sourceref.Reader) bool { return matches(u.Pod.Starts[r.Container].First) })
}

// startedWithSource reports whether the Pod looks up to date only by timestamps of the same second. A first deploy and a recreated source
// look alike.
func (u PodUse) startedWithSource() bool {
	if u.UnchangedSince.IsZero() || u.Pod.ScheduledAt.After(u.UnchangedSince) {
		return false
	}
	return u.anyReaderFirstStarted(u.UnchangedSince.Equal)
}

// staleResult distinguishes a Pod that must have the old value from a Pod that may have read the source again.
func (u PodUse) staleResult() PodResult {
	second := u.ChangedAt.Truncate(time.Second)
	if u.Pod.ScheduledAt.Equal(second) {
		return PodResult{PossiblyOld, "the Pod was scheduled in the same second as the last write"}
	}
	if u.Reference.Unmounted() {
		return PodResult{PossiblyOld, "the Pod is older than the last write, but no container mounts the volume"}
	}
	startedBefore := func(reader sourceref.Reader) bool {
		start := u.Pod.Starts[reader.Container].Current
		return !start.IsZero() && start.Before(second)
	}
	for _, reader := range sourceref.Find(sourceref.Merge(u.StaticRefs), u.Reference.Source).Readers {
		if startedBefore(reader) {
			return PodResult{Old, "container " + reader.Container + " reads the value through " + staticChannels[reader.Channel] +
				", which Kubernetes never updates"}
		}
	}
	for _, reader := range u.Reference.Readers {
		switch {
		case !startedBefore(reader), reader.Unmounted():
		case reader.Channel == sourceref.Volume:
			return PodResult{PossiblyOld,
				"the volume gets the new files, but container " + reader.Container + " might not have reloaded them"}
		case reader.Channel == sourceref.Environment:
			return PodResult{PossiblyOld, "init container " + reader.Container + " has read the old value"}
		default:
			return PodResult{PossiblyOld, "an annotation declares the dependency, and the Pod is older than the last write"}
		}
	}
	return PodResult{PossiblyOld, "the Pod was scheduled before the last write, but its containers started later or have not started yet"}
}

var staticChannels = map[sourceref.Channel]string{sourceref.Environment: "environment variables", sourceref.Volume: "subPath mounts"}
