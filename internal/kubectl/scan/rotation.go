package scan

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/review"
	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

func (h *sourceHistory) checkRotation(rotation sourcerecord.Rotation) {
	if h.metadata == nil {
		return
	}
	r := &h.Facts.Rotation
	onlyMetadataWritten := h.record != nil && h.last.Outdated && !h.written.After(h.record.LastWrite)
	switch {
	case h.UnreadReason != "":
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
	if !h.recorded() || h.byValue {
		return nil
	}
	return slices.Concat(rotation.Keys, h.record.KeysChangedWith(rotation))
}

// noteUnfinished notes a restart for the source whose rollout is not complete. If its new Pods fail, the user needs the old value to roll
// back. Where KICK tracks no restart, only crashing Pods can show that.
func (h *sourceHistory) noteUnfinished(o *owner, reviewed *review.Review, crashing []string) {
	tracked := o.effective.Managed() && h.recorded()
	if !tracked && len(crashing) > 0 {
		h.Facts.Unfinished = append(h.Facts.Unfinished, revocation.Unfinished{Owner: o.String(), Crashing: crashing})
		return
	}
	if o.request == nil || reviewed.RolloutFinished() || !o.effective.Managed() {
		return
	}
	status := &o.request.Status
	_, covers := requeststatus.Coverage(status.CurrentRollout).Changes[h.Key().Source]
	unfinished := status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseFailed
	forOthers := len(crashing) == 0 && restartsForOthers(status, h.Key().Source, h.Time())
	if covers && unfinished && !forOthers {
		h.Facts.Unfinished = append(h.Facts.Unfinished,
			revocation.Unfinished{Owner: o.String(), Reason: status.Ready().Reason, Crashing: crashing})
	}
}

// restartsForOthers reports whether every Pod was ready with the last change of a source before the current restart. A restart covers all
// sources, also those that did not cause it.
func restartsForOthers(status *v1alpha1.KickRequestStatus, name sourceref.Source, changedAt time.Time) bool {
	mayList := func(changes []v1alpha1.SourceChange, omitted int32) bool {
		_, listed := requeststatus.Changes(changes)[name]
		return listed || omitted > 0
	}
	for _, past := range status.History { // A restart inherits Before from an unfinished one that it replaces.
		over := slices.Contains([]string{v1alpha1.ReasonSucceeded, v1alpha1.ReasonRolledBack, v1alpha1.ReasonStampRemoved}, past.Result)
		if over || past.Served {
			break
		}
		if mayList(past.Sources, past.SourcesOmitted) {
			return false
		}
	}
	restart := status.CurrentRollout
	wasReady := restart != nil && restart.Before != nil && len(restart.Before.Unready) == 0
	return wasReady && restart.StartedAt.After(changedAt) && !mayList(status.Causes, status.CausesOmitted)
}

// switchesTo reports whether the template of a workload uses a source, or one of some keys, while one of its Pods does not. That Pod has
// its value from elsewhere, such as a Secret whose name had another hash.
func (o *owner) switchesTo(name sourceref.Source, keys []string) bool {
	if o.workload == nil || !o.refersTo(name) {
		return false
	}
	template := sourceref.Find(o.references, name)
	return slices.ContainsFunc(o.pods, func(pod freshness.Pod) bool {
		refs := sourceref.Merge(pod.RefsTo(name))
		lacks := func(key string) bool { return template.Reads(key) && !refs[0].Reads(key) }
		return len(refs) == 0 || slices.ContainsFunc(keys, lacks)
	})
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
