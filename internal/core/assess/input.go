package assess

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// input is what the rules look at. It is never modified: a method that learns something returns a new input.
type input struct {
	State
	status *v1alpha1.KickRequestStatus
	facts  *Facts
	now    time.Time
}

// noRequest stands for the status of a workload without a request. Each change was checked when it came, as after a request's end.
var noRequest = &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}

func newInput(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) *input {
	status = cmp.Or(status, noRequest)
	s := &input{status: status, facts: facts, now: now}
	s.Stage = requeststatus.StageOf(status)
	s.OpenSince = status.OpenSince()
	s.Restart, s.Stamp = restartOf(status, facts, now)
	s.TemplateUsedElsewhere = templateUsedElsewhere(status, facts)

	s.Adoption = adoptionOf(s)
	s.RequiredChanges = requiredChanges(facts, s.Adoption)
	s.UncoveredChanges = requeststatus.Uncovered(status, s.RequiredChanges)
	s.PendingManual = s.pendingManual()
	s.WithdrawnBy = s.withdrawnBy()

	s.Progress.Record = status.Progress
	s.RolloutFailed = facts.Rollout.FailedOn(facts.Revision)
	s.NotReadyNodes = s.nodesWithMissingPods()
	if len(s.NotReadyNodes) == 0 && s.concernsOwnRestart() {
		s.UnrelatedNotReady = s.rollout().UnrelatedNotReadyPods(s.Restart.Before)
	}
	s.RolloutDone = facts.Rollout.Complete || len(s.NotReadyNodes) > 0 || len(s.UnrelatedNotReady) > 0
	return s.withSoak()
}

// rollout returns the facts about the rollout, for the questions of package progress.
func (s *input) rollout() *progress.Rollout {
	facts := s.facts
	return &progress.Rollout{
		State: facts.Rollout, Snapshot: facts.Snapshot, PodSummary: facts.PodSummary, Diagnosed: facts.Diagnosis.Checked,
		WorkloadCreatedAt: facts.CreatedAt, ProgressedAt: facts.ProgressedAt, Deadline: facts.Policy.RolloutDeadline(), Now: s.now,
	}
}

func requiredChanges(facts *Facts, adoption Adoption) freshness.Changes {
	changes := facts.Changes
	if len(adoption.Trusted) > 0 {
		changes = changes.Without(freshness.Coverage{Changes: adoption.Trusted})
	}
	if facts.Manual != nil && facts.Policy.Managed() {
		changes = changes.Merge(requeststatus.ManualAsChange(facts.Manual))
	}
	return changes
}

// concernsOwnRestart reports whether the request is about the restart on the template: it follows that restart, or has ended with it.
func (s *input) concernsOwnRestart() bool {
	switch {
	case s.Stamp != OnTemplate:
		return false
	case s.Stage.Ended():
		return len(s.reopeningChanges()) == 0
	default:
		return s.Stage.Executing()
	}
}

// restartOf returns the restart on record. A removed stamp counts again if it is back before KICK has written its replacement.
func restartOf(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) (*v1alpha1.Rollout, StampState) {
	record := status.CurrentRollout
	state := stampStateOf(record, facts, now)
	retrying := state.Unwritten() && record.Attempts > 0 && requeststatus.StageOf(status).Executing()
	isBack := facts.Stamp != "" && facts.Stamp == facts.IssuedStamp
	if !retrying || !isBack {
		return record, state
	}
	back := *record
	back.Stamp = facts.Stamp
	back.Issued = true
	return &back, OnTemplate
}

// nodesWithMissingPods names the nodes that are not ready, if the rollout would be complete without them. A user who may not read nodes goes by
// the end of the request.
func (s *input) nodesWithMissingPods() []string {
	switch pods := &s.facts.PodSummary; {
	case pods.BlockedOnlyByNodes():
		return pods.NotReadyNodes
	case pods.NodesForbidden == "", !s.Stage.Ended(), s.Restart == nil:
		return nil
	case len(s.Restart.SilentNodes) < int(s.facts.Rollout.Missing):
		return nil
	default:
		return s.Restart.SilentNodes
	}
}

// evidence adds to the snapshot what the ledger and the request know.
func (s *input) evidence() freshness.Evidence {
	facts := s.facts
	evidence := freshness.Evidence{
		Snapshot: facts.Snapshot, CreatedAt: facts.CreatedAt, Creations: facts.Creations, SameContentPeriods: facts.SameContentPeriods,
		Rollout: rollout.State{Complete: s.RolloutDone, Partitioned: facts.Rollout.Partitioned, OnDelete: facts.Rollout.OnDelete},
		Trusted: s.facts.FirstReadAt.Until(s.Adoption.At), AlreadyChecked: s.Stage.Ended() && len(s.reopeningChanges()) == 0,
	}
	if !s.facts.Rollout.HasReleases { // The order concerns a write of the template, and a Rollout may run Pods of other templates.
		evidence.WrittenBeforeTemplate = facts.WrittenBeforeTemplate
	}
	endedWithoutFailure := s.Stage.Ended() && s.Stage != requeststatus.Failed
	replacesPods := !s.facts.Rollout.OnDelete || endedWithoutFailure
	if s.Stamp == OnTemplate && replacesPods {
		evidence.CoveredByRestart = requeststatus.Coverage(s.Restart)
	}
	if s.Stamp == NoStamp || endedWithoutFailure {
		evidence.Confirmed = requeststatus.Coverage(s.Restart)
	}
	return evidence
}

// undelivered returns the changes that the Pods of a complete rollout lack and that a restart would deliver. No restart reaches the Pods
// below a partition.
func (s *input) undelivered(changes freshness.Changes) freshness.ChangeResults {
	stale := s.Results.Of(changes).Unproven()
	if s.facts.Rollout.Partitioned {
		return stale.NotInTemplate()
	}
	return stale
}

// reopeningChanges returns the changes that open an ended request again. The controller of sources creates a missing request.
func (s *input) reopeningChanges() freshness.Changes {
	if s.status == noRequest {
		return nil
	}
	return requeststatus.ReopeningChanges(s.status, s.RequiredChanges)
}

// startsAdoption reports whether the workload needs a request only to record when KICK first saw it.
func (s *input) startsAdoption() bool { return s.status == noRequest && !s.Adoption.At.IsZero() }

// is concludes the assessment.
func (s *input) is(situation Situation) Assessment {
	return Assessment{Situation: situation, State: s.State, Manual: s.PendingManual}
}

// until is for a situation that time may change.
func (s *input) until(situation Situation, at time.Time) Assessment {
	a := s.is(situation)
	a.RecheckAt = at
	return a
}

func (s *input) needs(need Need) Assessment {
	a := s.is(FactMissing)
	a.Need = need
	return a
}

// reopened returns the subject of an ended request that opens again.
func (s input) reopened(changes freshness.Changes) *input {
	s.Stage = requeststatus.AwaitingSourceRead
	s.ReopenedBy = changes
	s.OpenSince = s.now.Truncate(time.Second)
	s.WithdrawnBy = ""
	return &s
}

// withRestartStarted sets the start of KICK's own rollout. That can be long after the decision: the stamp was refused or left to the next leader, the
// Deployment was paused, or the strategy was OnDelete.
func (s input) withRestartStarted() *input {
	leftOnDelete := !s.facts.Rollout.OnDelete && s.Stage == requeststatus.AwaitingReplacement
	resumed := !s.facts.Rollout.Paused && s.wasPaused()
	start := s.now
	switch {
	case leftOnDelete, resumed:
	case s.Restart.Issued:
		return &s
	case s.Restart.Stamp == s.facts.IssuedStamp:
		start = timeutil.Earliest(s.now, s.facts.IssuedAt)
	}
	restart := *s.Restart
	restart.Issued = true
	restart.StartedAt = metav1.NewMicroTime(start)
	s.Restart = &restart
	s.Progress = progress.Update{}
	return &s
}

// withStampIssued notes that the stamp has been on the template. It may have gone before any reconcile saw it, and the next leader has to know.
func (s input) withStampIssued() *input {
	restart := *s.Restart
	restart.Issued = true
	s.Restart = &restart
	return &s
}

// withProgress returns the subject with the progress of its rollout.
func (s input) withProgress(update progress.Update) *input {
	s.Progress = update
	return &s
}

func (s *input) wasPaused() bool {
	return s.Stage == requeststatus.AwaitingResume || s.Stage == requeststatus.PausedDuringRollout
}

// followsOwnStamp reports whether the request follows the rollout of its own stamp.
func (s *input) followsOwnStamp() bool {
	switch {
	case s.Stamp != OnTemplate, s.Stage.Ended():
		return false
	case s.Stage.Executing():
		return true
	default: // With OnDelete, a foreign stamp that came and went may have ended the execution while old Pods still run.
		return s.facts.Rollout.OnDelete && s.decidedSinceOpened() && len(s.UncoveredChanges) == 0
	}
}

// decidedSinceOpened reports whether the restart on record was decided after the request last opened.
func (s *input) decidedSinceOpened() bool {
	return !s.OpenSince.IsZero() && !requeststatus.StampTime(s.Restart.Stamp).Before(s.OpenSince)
}

// lastFailed reports whether the restart on record has failed and not recovered.
func (s *input) lastFailed() bool {
	history := s.status.History
	recovered := s.Stamp == OnTemplate && s.RolloutDone && !s.facts.Rollout.OnDelete
	switch {
	case !s.Stamp.Written(), recovered, len(history) == 0:
		return false
	case history[0].Result == v1alpha1.ReasonSucceeded:
		return false
	default:
		return history[0].Failure != "" || s.Restart.Attempts >= MaxAttempts
	}
}

// pendingManual returns the manual restart that is not made yet, nil for none.
func (s *input) pendingManual() *v1alpha1.ManualRestart {
	manual := s.facts.Manual
	removed := s.Stamp.Gone() && s.decidedSinceOpened()
	undone := s.Stamp.Unwritten() || removed
	if undone && s.Restart.Manual {
		return manual
	}
	if len(requeststatus.Uncovered(s.status, requeststatus.ManualAsChange(manual))) > 0 {
		return manual
	}
	return nil
}

// withdrawnBy names the person whose waiting restart has left the spec, empty for none.
func (s *input) withdrawnBy() string {
	switch {
	case s.Stage.Executing(), s.Stage.Ended(): // It is too late.
		return ""
	case s.facts.Manual != nil, !s.facts.Policy.Managed():
		return ""
	}
	for source := range requeststatus.Uncovered(s.status, requeststatus.Changes(s.status.Causes)) {
		if source.Kind == v1alpha1.Manual {
			return source.Name
		}
	}
	return ""
}

// changesWithCovered adds the changes of the restart on record. They count even if their source is deleted or no policy covers it any more,
// and if this replica's ledger is behind.
func (s *input) changesWithCovered() freshness.Changes {
	return s.RequiredChanges.Merge(requeststatus.Coverage(s.Restart).Changes)
}
