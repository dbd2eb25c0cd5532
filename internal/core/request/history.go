package request

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// A restart is drafted with its decision, because the person's wish may be gone a moment later. The draft moves into the history once
// the stamp is known to be written. One status write does both halves of that move, so no crash can enter a restart twice.

// Bounds of the history; the CRD states the first two as well.
const (
	maxHistory         = 10
	maxRecordedSources = 4
	maxFailure         = 256
)

// redateAfter is the age at which a draft gets the time of the next try. Quicker tries leave the status as it is.
const redateAfter = 30 * time.Second

// chronicle adds a step to the history. It leaves a status alone that would not be written anyway.
func (m *machine) chronicle(before *v1alpha1.KickRequestStatus, step Step) Step {
	after := &step.Status
	if step.Need != NeedNothing || step.Stamp == "" && equality.Semantic.DeepEqual(before, after) {
		return step
	}
	noteWait(after, before, before.OpenSince()) // An older version of KICK may have begun the wait.
	if made := m.made(before); made != nil {
		after.History = slices.Insert(after.History[:min(len(after.History), maxHistory-1)], 0, *made)
		after.Waited = nil
		if after.CurrentRollout != nil {
			after.CurrentRollout.Draft = nil
		}
	}
	if step.Stamp != "" && after.CurrentRollout.Attempts == 0 { // A stamp that is written again is no new restart.
		m.draft(after)
	}
	noteWait(after, after, m.now)
	if after.Phase.Terminal() || followsLast(after) {
		after.Waited = nil
	}
	if len(after.History) > 0 {
		m.conclude(&after.History[0], before, after)
	}
	return step
}

// noteWait adds the reason for which a state holds the restart back, if any, to the waits of a status.
func noteWait(status, state *v1alpha1.KickRequestStatus, since time.Time) {
	reason := state.Ready().Reason
	held := state.Phase.Waiting() && reason != v1alpha1.ReasonQuietPeriod || reason == v1alpha1.ReasonRestartDenied
	switch {
	case !held:
	case status.Waited == nil:
		status.Waited = &v1alpha1.Wait{Since: metav1.NewMicroTime(since), Reasons: []string{reason}}
	case !slices.Contains(status.Waited.Reasons, reason):
		status.Waited.Reasons = append(status.Waited.Reasons, reason)
	}
}

// draft describes the restart whose stamp is about to be written.
func (m *machine) draft(status *v1alpha1.KickRequestStatus) {
	current, at := status.CurrentRollout, m.now
	if current.Draft != nil && m.now.Sub(current.Draft.StartedAt.Time) < redateAfter {
		at = current.Draft.StartedAt.Time
	}
	current.Draft = m.describe(status, at)
}

// describe returns the record of the current restart, without its end.
func (m *machine) describe(status *v1alpha1.KickRequestStatus, at time.Time) *v1alpha1.RestartRecord {
	record := &v1alpha1.RestartRecord{
		StartedAt: metav1.NewMicroTime(at), SourcesOmitted: status.CausesOmitted, Waited: status.Waited.DeepCopy(),
	}
	for _, cause := range status.Causes {
		switch {
		case cause.Kind == v1alpha1.Manual:
			record.Manual = &v1alpha1.ManualRestart{RequestedBy: cause.Name, RequestedAt: cause.ChangedAt}
		case len(record.Sources) < maxRecordedSources:
			cause.Keys = nil
			record.Sources = append(record.Sources, cause)
		default:
			record.SourcesOmitted++
		}
	}
	current, wish := status.CurrentRollout, m.facts.Manual
	if current.Manual && wish != nil && coverageOf(current).Changes[manualSource(wish)].Equal(wish.RequestedAt.Time) {
		record.Manual = wish.DeepCopy()
		record.Manual.Override = wish.Override && !m.settings.OverrideUnchecked
	}
	return record
}

// made returns the restart that has been made and that the history lacks, nil for none.
func (m *machine) made(stored *v1alpha1.KickRequestStatus) *v1alpha1.RestartRecord {
	current := stored.CurrentRollout
	switch {
	case m.standing == undecided || m.standing.unwritten():
		return nil
	case current.Draft != nil || len(stored.History) > 0:
		return current.Draft.DeepCopy()
	}
	// An older version of KICK made the restart. The status describes it until the request reopens.
	record := m.describe(stored, current.StartedAt.Time)
	switch stored.Phase {
	case v1alpha1.PhaseExecuting:
	case v1alpha1.PhaseSucceeded, v1alpha1.PhaseFailed:
		endAs(record, stored)
	default:
		return nil
	}
	return record
}

// followsLast reports whether a request is carrying out the newest restart of its history.
func followsLast(status *v1alpha1.KickRequestStatus) bool {
	return status.Phase == v1alpha1.PhaseExecuting && status.CurrentRollout != nil && status.CurrentRollout.Draft == nil
}

// conclude gives the newest restart its result. Only a success replaces an earlier result.
func (m *machine) conclude(last *v1alpha1.RestartRecord, before, after *v1alpha1.KickRequestStatus) {
	switch result := m.result(before, after); {
	case last.Result == v1alpha1.ReasonSucceeded:
	case followsLast(after):
		last.Result, last.EndedAt = "", nil
	case after.Phase == v1alpha1.PhaseFailed:
		if last.Result == "" {
			endAs(last, after)
		}
	case result == v1alpha1.ReasonSucceeded, result != "" && last.Result == "":
		last.Result, last.EndedAt = result, new(metav1.NewMicroTime(m.now))
	}
}

// endAs gives a record the result of an ended request.
func endAs(record *v1alpha1.RestartRecord, ended *v1alpha1.KickRequestStatus) {
	record.Result, record.EndedAt = ended.Ready().Reason, ended.CompletedAt.DeepCopy()
	if ended.Phase == v1alpha1.PhaseFailed {
		record.Failure = cut(ended.Ready().Message, maxFailure)
	}
}

// result says what became of a restart that the request no longer follows. The phase cannot tell, since a newer change keeps the
// request open. The result is empty while a stamp rolls out that arrived after the request had returned to waiting.
func (m *machine) result(before, after *v1alpha1.KickRequestStatus) string {
	switch rollout := m.facts.Evidence.Rollout; {
	case m.standing == removed && after.Phase != v1alpha1.PhaseWaitingForRollout && !after.Phase.Terminal():
		return v1alpha1.ReasonStampRemoved
	case m.standing != onTemplate:
		return v1alpha1.ResultSuperseded
	case rollout.Complete:
		return v1alpha1.ReasonSucceeded
	case rollout.Failed:
		return v1alpha1.ReasonRolloutFailed
	case before.Phase == v1alpha1.PhaseExecuting && !interrupts(before, after):
		return v1alpha1.ReasonRolloutDeadlineExceeded
	case after.Phase.Waiting():
		return ""
	default:
		return v1alpha1.ResultSuperseded
	}
}

// interrupts reports whether a step replaces the restart on record with one that a person asked for.
func interrupts(before, after *v1alpha1.KickRequestStatus) bool {
	return after.CurrentRollout != nil && after.CurrentRollout.Manual && after.CurrentRollout.Stamp != before.CurrentRollout.Stamp
}

// DefaultHistoryTTL is the default of --history-ttl.
const DefaultHistoryTTL = 30 * 24 * time.Hour

// keepHistory puts off the deletion of a request that has restarted its workload. A failure that would have been deleted needs nobody
// any more. The request leaves the phase Failed, so that its alert ends.
func (m *machine) keepHistory(step Step) Step {
	if !step.Delete || len(m.status.History) == 0 && m.made(&m.status) == nil {
		return step
	}
	switch end := m.status.CompletedAt.Add(m.settings.HistoryTTL); {
	case !m.now.Before(end):
		return step
	case m.status.Phase != v1alpha1.PhaseFailed:
		return Step{Status: m.status, RecheckAt: end}
	case m.facts.Scope.Managed():
		return m.end(v1alpha1.PhaseNoLongerRequired, v1alpha1.ReasonAlreadyFresh, "the Pods carry the change although the restart failed")
	default:
		return m.advance()
	}
}
