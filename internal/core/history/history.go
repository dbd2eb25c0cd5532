// Package history keeps the last restarts of a request, and says how long an ended request stays.
//
// A restart is drafted with its decision, because the person's wish may be gone a moment later. The draft moves into the history once
// the stamp is known to be written. One status write does both halves of that move, so no crash can enter a restart twice.
package history

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
)

// Bounds of the history; the CRD states the first two as well.
const (
	maxRecords = 10
	maxSources = 4
	maxFailure = 256
)

// redateAfter is the age at which a draft gets the time of the next try. Quicker tries leave the status as it is.
const redateAfter = 30 * time.Second

// Move is one decision about a request.
type Move struct {
	Before     *v1alpha1.KickRequestStatus
	Assessment *assess.Assessment
	// Stamps is true if a stamp follows the decision.
	Stamps bool
	// Wish is the restart by hand in the spec. Its override is set only if KICK honors it.
	Wish *v1alpha1.ManualRestart
	// Passages are the exceptions by which the stamp passes the gate.
	Passages Passages
	// Overwrites is the scheduled restartAt of an Argo Rollout that the stamp replaces, empty for none.
	Overwrites string
	// Proceed is a person's word on the current restart, nil for none.
	Proceed *v1alpha1.CanaryPassage
	Now     time.Time
}

// Enter writes the move into the history, the draft and the waits of the status that follows it.
func (m Move) Enter(after *v1alpha1.KickRequestStatus) {
	noteWait(after, m.Before, m.Before.OpenSince()) // An older version of KICK may have begun the wait.
	if made := m.made(); made != nil {
		after.History = slices.Insert(after.History[:min(len(after.History), maxRecords-1)], 0, *made)
		after.Waited, after.Wishes = nil, slices.DeleteFunc(after.Wishes, servedBy(made))
		if after.CurrentRollout != nil {
			after.CurrentRollout.Draft = nil
		}
	}
	m.noteWish(after)
	if current := after.CurrentRollout; m.Stamps && current.Attempts == 0 { // A stamp that is written again is no new restart.
		at := m.Now
		if current.Draft != nil && at.Sub(current.Draft.StartedAt.Time) < redateAfter {
			at = current.Draft.StartedAt.Time
		}
		current.Draft = m.describe(after, at)
		current.Draft.ReplacedRestartAt = m.Overwrites
	} else if m.Overwrites != "" && len(after.History) > 0 {
		after.History[0].ReplacedRestartAt = m.Overwrites
	}
	noteWait(after, after, m.Now)
	if stored.StageOf(after).Ended() || followsLast(after) {
		after.Waited = nil
	}
	if len(after.History) > 0 {
		m.keepFailure(&after.History[0])
		m.conclude(&after.History[0], after)
		m.noteProceed(&after.History[0], after)
	}
}

// noteWait adds the reason for which a state holds the restart back, if any, to the waits of a status.
func noteWait(status, state *v1alpha1.KickRequestStatus, since time.Time) {
	switch stage, reason := stored.StageOf(state), state.Ready().Reason; {
	case !stage.Delayed() && stage != stored.Refused:
	case status.Waited == nil:
		status.Waited = &v1alpha1.Wait{Since: metav1.NewMicroTime(since), Reasons: []string{reason}}
	case !slices.Contains(status.Waited.Reasons, reason):
		status.Waited.Reasons = append(status.Waited.Reasons, reason)
	}
}

// describe returns the record of the current restart, without its end.
func (m Move) describe(status *v1alpha1.KickRequestStatus, at time.Time) *v1alpha1.RestartRecord {
	record := &v1alpha1.RestartRecord{
		StartedAt: metav1.NewMicroTime(at), SourcesOmitted: status.CausesOmitted, Waited: status.Waited.DeepCopy(),
	}
	for _, cause := range status.Causes {
		switch {
		case cause.Kind == v1alpha1.Manual:
			record.Manual = &v1alpha1.ManualRestart{RequestedBy: cause.Name, RequestedAt: cause.ChangedAt}
		case len(record.Sources) < maxSources:
			cause.Keys = nil
			record.Sources = append(record.Sources, cause)
		default:
			record.SourcesOmitted++
		}
	}
	listed := freshness.Coverage{Changes: stored.Changes(status.CurrentRollout.Covers)}
	if status.CurrentRollout.Manual && m.Wish != nil && len(stored.Wish(m.Wish).Without(listed)) == 0 {
		record.Manual = m.Wish.DeepCopy()
	}
	record.AlsoAsked = alsoAsked(status.Wishes, record.Manual)
	m.Passages.enter(record)
	return record
}

// made returns the restart that has been made and that the history lacks, nil for none.
func (m Move) made() *v1alpha1.RestartRecord {
	current := m.Before.CurrentRollout
	switch {
	case !m.Assessment.Stamp.Written():
		return nil
	case current.Draft != nil || len(m.Before.History) > 0:
		return current.Draft.DeepCopy()
	}
	// An older version of KICK made the restart. The status describes it until the request reopens.
	record := m.describe(m.Before, current.StartedAt.Time)
	switch stage := stored.StageOf(m.Before); {
	case stage == stored.Succeeded, stage == stored.Failed:
		endAs(record, m.Before)
	case !stage.Executing():
		return nil
	}
	return record
}

// followsLast reports whether a request is carrying out the newest restart of its history.
func followsLast(status *v1alpha1.KickRequestStatus) bool {
	return stored.StageOf(status).Executing() && status.CurrentRollout != nil && status.CurrentRollout.Draft == nil
}

// keepFailure records what was wrong with the newest restart when its workload is scaled to zero. That completes the restart, and must not
// clear a canary that had failed or whose Pods crashed.
func (m Move) keepFailure(last *v1alpha1.RestartRecord) {
	switch ready := m.Before.Ready(); {
	case m.Assessment.Rollout.Replicas > 0, last.Failure != "":
	case ready.Reason == v1alpha1.ReasonPodsCrashing:
		last.Failure = words.Cut(ready.Message, maxFailure)
	case stored.HasFailed(last) && m.Assessment.Rollout.Complete:
		last.Failure = last.Result
	}
}

// conclude gives the newest restart its result. Only a success replaces an earlier result.
func (m Move) conclude(last *v1alpha1.RestartRecord, after *v1alpha1.KickRequestStatus) {
	switch result := m.result(stored.StageOf(after)); {
	case last.Result == v1alpha1.ReasonSucceeded:
	case followsLast(after):
		last.Result, last.EndedAt = "", nil
	case stored.StageOf(after) == stored.Failed:
		if last.Result == "" {
			endAs(last, after)
		}
	case result == v1alpha1.ReasonSucceeded, result != "" && last.Result == "":
		last.Result, last.EndedAt = result, new(metav1.NewMicroTime(m.Now))
		last.Served = result == v1alpha1.ReasonSucceeded && m.Assessment.Rollout.Available
	}
}

// endAs gives a record the result of an ended request.
func endAs(record *v1alpha1.RestartRecord, ended *v1alpha1.KickRequestStatus) {
	record.Result, record.EndedAt = ended.Ready().Reason, ended.CompletedAt.DeepCopy()
	if stored.StageOf(ended) == stored.Failed {
		record.Failure = words.Cut(ended.Ready().Message, maxFailure)
	}
}

// result says what became of a restart that the request no longer follows. The phase cannot tell, since a newer change keeps the
// request open. The result is empty while a stamp rolls out that arrived after the request had returned to waiting.
func (m Move) result(after stored.Stage) string {
	switch a := m.Assessment; {
	case a.Stamp == assess.Removed && after != stored.AwaitingRollout && after != stored.AwaitingResume && !after.Ended():
		return v1alpha1.ReasonStampRemoved
	case a.Stamp != assess.OnTemplate, a.Situation == assess.Overtaking:
		return v1alpha1.ResultSuperseded
	case a.Rollout.Complete && !a.Soak.Pending():
		return v1alpha1.ReasonSucceeded
	case a.Rollout.Failed:
		return v1alpha1.ReasonRolloutFailed
	case stored.StageOf(m.Before).Executing():
		return v1alpha1.ReasonRolloutDeadlineExceeded
	case after.Waiting():
		return ""
	default:
		return v1alpha1.ResultSuperseded
	}
}
