// Package history keeps the last restarts of a request, and says how long an ended request stays.
//
// A restart is drafted with its decision, because a manual restart may be removed from the spec a moment later. The draft moves into the
// history once the restart annotation is known to be written. One status write does both halves of that move, so no crash can record a
// restart twice.
package history

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Bounds of the history; the CRD states the first two as well.
const (
	maxRecords = 10
	maxSources = 4
	maxFailure = 256
)

// draftMaxAge is the age at which a draft gets the time of the next attempt. Quicker attempts leave the status as it is.
const draftMaxAge = 30 * time.Second

// Transition is one decision about a request.
type Transition struct {
	Before     *v1alpha1.KickRequestStatus
	Assessment *assess.Assessment
	// Rollout is what the workload's status reports.
	Rollout rollout.State
	// Restarts is true if KICK writes the restart annotation after this decision.
	Restarts bool
	// Manual is the manual restart in the spec. Its override is set only if KICK honors it.
	Manual *v1alpha1.ManualRestart
	// SoakBypassed is true if the newest restart of the history has an override that bypasses the soak of a canary.
	SoakBypassed bool
	// Bypasses are the closed checks of the gate that the restart bypasses.
	Bypasses GateBypasses
	// ReplacedRestartAt is the scheduled restartAt of an Argo Rollout that the restart overwrites, empty for none.
	ReplacedRestartAt string
	// Proceed is a user's kubectl kick proceed for the current restart, nil for none.
	Proceed *v1alpha1.CanaryPassage
	Now     time.Time
}

// Apply records the transition in the history, the draft and the waits of the new status.
func (t Transition) Apply(after *v1alpha1.KickRequestStatus) {
	recordWait(after, t.Before, t.Before.OpenSince()) // An older version of KICK may have begun the wait.
	if restart := t.unrecordedRestart(); restart != nil {
		after.History = withNewest(after.History, restart)
		after.Waited = nil
		after.Wishes = slices.DeleteFunc(after.Wishes, coveredBy(restart))
		if after.CurrentRollout != nil {
			after.CurrentRollout.Draft = nil
		}
	}
	t.recordManualRestart(after)
	if current := after.CurrentRollout; t.Restarts && current.Attempts == 0 { // Rewriting the annotation is no new restart.
		at := t.Now
		if current.Draft != nil && at.Sub(current.Draft.StartedAt.Time) < draftMaxAge {
			at = current.Draft.StartedAt.Time
		}
		current.Draft = t.newRecord(after, at)
		current.Draft.ReplacedRestartAt = t.ReplacedRestartAt
	} else if t.ReplacedRestartAt != "" && len(after.History) > 0 {
		after.History[0].ReplacedRestartAt = t.ReplacedRestartAt
	}
	recordWait(after, after, t.Now)
	if requeststatus.StageOf(after).Ended() || executingNewest(after) {
		after.Waited = nil
	}
	if len(after.History) > 0 {
		earlier := after.History[0]
		t.recordResult(&after.History[0], after)
		t.keepOutcome(&after.History[0], &earlier, after)
		t.recordProceed(&after.History[0], after)
	}
}

// PastRestarts returns the history that a further restart would follow. It includes what only this transition records: the last restart
// may have been made, or may have completed, since the status was stored.
func (t Transition) PastRestarts() []v1alpha1.RestartRecord {
	past := slices.Clone(t.Before.History)
	if restart := t.unrecordedRestart(); restart != nil {
		past = withNewest(past, restart)
	}
	rolledOut := t.Assessment.Stamp == assess.OnTemplate && t.Assessment.RolloutDone
	if rolledOut && len(past) > 0 && past[0].Result != v1alpha1.ReasonSucceeded {
		past[0].Result = v1alpha1.ReasonSucceeded
		past[0].EndedAt = new(metav1.NewMicroTime(t.Now))
	}
	return past
}

// withNewest adds a record, and drops the oldest one if the history is full.
func withNewest(records []v1alpha1.RestartRecord, newest *v1alpha1.RestartRecord) []v1alpha1.RestartRecord {
	return slices.Insert(records[:min(len(records), maxRecords-1)], 0, *newest)
}

// recordWait adds the reason for which state blocks the restart, if any, to the waits of status.
func recordWait(status, state *v1alpha1.KickRequestStatus, since time.Time) {
	stage := requeststatus.StageOf(state)
	reason := state.Ready().Reason
	switch {
	case !stage.Delayed() && stage != requeststatus.RestartDenied:
	case status.Waited == nil:
		status.Waited = &v1alpha1.Wait{Since: metav1.NewMicroTime(since), Reasons: []string{reason}}
	case !slices.Contains(status.Waited.Reasons, reason):
		status.Waited.Reasons = append(status.Waited.Reasons, reason)
	}
}

// newRecord returns the record of the current restart, without its end.
func (t Transition) newRecord(status *v1alpha1.KickRequestStatus, at time.Time) *v1alpha1.RestartRecord {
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
	listed := freshness.Coverage{Changes: requeststatus.Changes(status.CurrentRollout.Covers)}
	if status.CurrentRollout.Manual && t.Manual != nil && len(requeststatus.ManualAsChange(t.Manual).Without(listed)) == 0 {
		record.Manual = t.Manual.DeepCopy()
	}
	record.AlsoAsked = earlierManualRestarts(status.Wishes, record.Manual)
	t.Bypasses.addTo(record)
	return record
}

// unrecordedRestart returns the restart that has been made and that the history lacks, nil for none.
func (t Transition) unrecordedRestart() *v1alpha1.RestartRecord {
	current := t.Before.CurrentRollout
	switch {
	case !t.Assessment.Stamp.Written():
		return nil
	case current.Draft != nil || len(t.Before.History) > 0:
		return current.Draft.DeepCopy()
	}
	// An older version of KICK made the restart. The status describes it until the request reopens.
	record := t.newRecord(t.Before, current.StartedAt.Time)
	switch stage := requeststatus.StageOf(t.Before); {
	case stage == requeststatus.Succeeded, stage == requeststatus.Failed:
		copyResult(record, t.Before)
	case !stage.Executing():
		return nil
	}
	return record
}

// executingNewest reports whether a request is executing the newest restart of its history.
func executingNewest(status *v1alpha1.KickRequestStatus) bool {
	return requeststatus.StageOf(status).Executing() && status.CurrentRollout != nil && status.CurrentRollout.Draft == nil
}

// recordResult gives the newest restart its result. Only the end of the request replaces an earlier result, and nothing a success.
func (t Transition) recordResult(last *v1alpha1.RestartRecord, after *v1alpha1.KickRequestStatus) {
	switch result := t.result(requeststatus.StageOf(after)); {
	case last.Result == v1alpha1.ReasonSucceeded:
	case executingNewest(after):
		last.Result = ""
		last.EndedAt = nil
	case requeststatus.StageOf(after) == requeststatus.Failed:
		failsNow := requeststatus.StageOf(t.Before) != requeststatus.Failed && after.Ready().Reason != v1alpha1.ReasonWithdrawn
		if last.Result == "" || failsNow {
			copyResult(last, after)
		}
	case result == v1alpha1.ReasonSucceeded, result != "" && last.Result == "":
		last.Result = result
		last.EndedAt = new(metav1.NewMicroTime(t.Now))
		last.Served = result == v1alpha1.ReasonSucceeded && t.Rollout.Serves() && !t.SoakBypassed
	}
}

// copyResult gives a record the result of an ended request.
func copyResult(record *v1alpha1.RestartRecord, ended *v1alpha1.KickRequestStatus) {
	record.Result = ended.Ready().Reason
	record.EndedAt = ended.CompletedAt.DeepCopy()
	if requeststatus.StageOf(ended) == requeststatus.Failed {
		record.Failure = textutil.Truncate(ended.Ready().Message, maxFailure)
	}
}

// result says what became of a restart that the request no longer tracks. The phase cannot tell, since a newer change keeps the request
// open. The result is empty during the rollout of a restart annotation that was written after the request had returned to waiting.
func (t Transition) result(after requeststatus.Stage) string {
	awaitsOtherRollout := after == requeststatus.AwaitingRollout || after == requeststatus.AwaitingResume
	switch a := t.Assessment; {
	case a.Stamp == assess.Removed && !awaitsOtherRollout && !after.Ended():
		return v1alpha1.ReasonStampRemoved
	case a.Stamp != assess.OnTemplate, a.Situation == assess.RestartDuringRollout:
		return v1alpha1.ResultSuperseded
	case t.Rollout.OnDelete && !a.Completion.Restarted(): // Such a rollout is done before any Pod is replaced.
		return v1alpha1.ResultSuperseded
	case a.RolloutDone && !a.Soak.Pending():
		return v1alpha1.ReasonSucceeded
	case a.RolloutFailed:
		return v1alpha1.ReasonRolloutFailed
	case requeststatus.StageOf(t.Before).Executing():
		return v1alpha1.ReasonRolloutDeadlineExceeded
	case after.Waiting():
		return ""
	default:
		return v1alpha1.ResultSuperseded
	}
}
