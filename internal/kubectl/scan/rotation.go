package scan

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/review"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Rotation says whether the old values are gone from one copy of the source that the query names.
type Rotation struct {
	sourcerecord.RotationResult
	// Compared is true if the result is based on KICK's record of the contents. Otherwise it is based on the timestamps of writes.
	Compared bool
	// Unread says why there is no result yet, and is empty if there is one.
	Unread string
	// LastWrite is the last write by a field manager that owns content.
	LastWrite time.Time
	// Unfinished describes the restarts for the source that are running or have failed, although no Pod has an old value any more.
	Unfinished []string
}

func (h *sourceHistory) checkRotation(rotation sourcerecord.Rotation) {
	if h.metadata == nil {
		return
	}
	r := &h.Rotation
	r.LastWrite = h.written
	onlyMetadataWritten := h.record != nil && h.outdated && !h.written.After(h.record.LastWrite)
	switch {
	case h.unread:
		r.Unread = h.unknownReason
		r.Compared = true
	case h.recorded():
		r.RotationResult = h.record.CheckRotation(rotation)
		r.Compared = r.State != sourcerecord.FirstReadTooLate
	case onlyMetadataWritten:
		r.RotationResult = h.record.CheckRotation(rotation)
	default:
		r.RotationResult = source.WritesOf(h.metadata, rotation.Keys).CheckRotation(rotation, h.Time(), h.record)
	}
}

// keysThatCount returns the keys of a rotation, with those that changed together with them. It is empty if all keys count: only a record
// can show that another key was left alone.
func (h *sourceHistory) keysThatCount(rotation sourcerecord.Rotation) []string {
	if !h.recorded() || h.Contents != nil {
		return nil
	}
	return slices.Concat(rotation.Keys, h.record.KeysChangedWith(rotation))
}

// noteUnfinished notes a restart for the source whose rollout is not complete. If its new Pods fail, the user needs the old value to roll
// back. Where KICK tracks no restart, only crashing Pods can show that.
func (h *sourceHistory) noteUnfinished(o *owner, reviewed *review.Review, crashing []string) {
	prefix := o.String() + " has no Pod from before the last change"
	tracked := o.effective.Managed() && h.recorded()
	if !tracked && len(crashing) > 0 {
		h.Rotation.Unfinished = append(h.Rotation.Unfinished, prefix+CrashingSuffix(crashing))
		return
	}
	if o.request == nil || reviewed.RolloutDone || !o.effective.Managed() {
		return
	}
	status := &o.request.Status
	_, covers := requeststatus.Coverage(status.CurrentRollout).Changes[h.Key().Source]
	unfinished := status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseFailed
	if covers && unfinished {
		h.Rotation.Unfinished = append(h.Rotation.Unfinished,
			prefix+", but its restart is not complete ("+status.Ready().Reason+")"+CrashingSuffix(crashing))
	}
}

// CrashingSuffix continues a sentence with the Pods that crash. It is empty if there are none.
func CrashingSuffix(pods []string) string {
	switch len(pods) {
	case 0:
		return ""
	case 1:
		return "; Pod " + pods[0] + " is crashing"
	default:
		return "; the Pods " + textutil.JoinShort(pods) + " are crashing"
	}
}

// onlyKeys narrows a reference to some keys. It reports false if the reference reads none of them.
func onlyKeys(reference sourceref.Reference, keys []string) (sourceref.Reference, bool) {
	reference.Keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !reference.Reads(key) })
	reference.AllKeys = false
	return reference, len(reference.Keys) > 0
}
