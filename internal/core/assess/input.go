package assess

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// input is what an assessment starts from: its input, and the fields of the result that hold in every situation. It is never
// modified. A method that learns something returns a new subject.
type input struct {
	Assessment
	status        *v1alpha1.KickRequestStatus
	facts         *Facts
	results       freshness.Results
	now           time.Time
	notReadyNodes []string
	// unready names the missing Pods that the restart did not take down.
	unready []string
}

// noRequest stands for the status of a workload without a request. Each change was checked when it came, as after a request's end.
var noRequest = &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}

func newInput(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) *input {
	status = cmp.Or(status, noRequest)
	s := &input{status: status, facts: facts, now: now}
	s.Stage = requeststatus.StageOf(status)
	s.OpenSince = status.OpenSince()
	s.Progress.Record = status.Progress
	s.Restart, s.Stamp = restartOf(status, facts, now)
	s.Rollout = facts.Rollout.ForRevision(facts.Revision)
	s.Changes = facts.Changes
	s.TemplateUsedElsewhere = templateUsedElsewhere(status, facts)
	if s.Adoption = adoptionOf(s); len(s.Adoption.Trusted) > 0 {
		s.Changes = s.Changes.Without(freshness.Coverage{Changes: s.Adoption.Trusted})
	}
	if facts.Manual != nil && facts.Policy.Managed() {
		s.Changes = s.Changes.Merge(requeststatus.ManualAsChange(facts.Manual))
	}
	if s.notReadyNodes = s.nodesWithMissingPods(); len(s.notReadyNodes) > 0 {
		s.Rollout.Complete = true
	} else if s.unready = unrelatedUnreadyPods(s); len(s.unready) > 0 {
		s.Rollout.Complete = true
	}
	s.UncoveredChanges = requeststatus.Uncovered(status, s.Changes)
	s.Manual, s.WithdrawnBy = s.pendingManual(), s.withdrawnBy()
	return s.withSoak()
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
	case len(s.Restart.SilentNodes) < int(s.Rollout.Missing):
		return nil
	default:
		return s.Restart.SilentNodes
	}
}

// evidence adds to the snapshot what the ledger and the request know.
func (s *input) evidence() freshness.Evidence {
	facts := s.facts
	evidence := freshness.Evidence{
		Snapshot: facts.Snapshot, CreatedAt: facts.CreatedAt, Rollout: s.Rollout, Creations: facts.Creations, SameContentPeriods: facts.SameContentPeriods,
		Trusted: s.facts.FirstReadAt.Until(s.Adoption.At), AlreadyChecked: s.Stage.Ended() && len(s.reopeningChanges()) == 0,
	}
	if !s.Rollout.HasReleases { // The order concerns a write of the template, and a Rollout may run Pods of other templates.
		evidence.WrittenBeforeTemplate = facts.WrittenBeforeTemplate
	}
	endedWithoutFailure := s.Stage.Ended() && s.Stage != requeststatus.Failed
	replacesPods := !s.Rollout.OnDelete || endedWithoutFailure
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
	stale := s.results.Of(changes).Unproven()
	if s.Rollout.Partitioned {
		return stale.NotInTemplate()
	}
	return stale
}

// reopeningChanges returns the changes that open an ended request again. The controller of sources creates a missing request.
func (s *input) reopeningChanges() freshness.Changes {
	if s.status == noRequest {
		return nil
	}
	return requeststatus.ReopeningChanges(s.status, s.Changes)
}

// startsAdoption reports whether the workload needs a request only to record when KICK first saw it.
func (s *input) startsAdoption() bool { return s.status == noRequest && !s.Adoption.At.IsZero() }

// is concludes the assessment.
func (s *input) is(situation Situation) Assessment {
	a := s.Assessment
	a.Situation = situation
	a.input = s
	return a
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
	leftOnDelete := !s.Rollout.OnDelete && s.Stage == requeststatus.AwaitingReplacement
	resumed := !s.Rollout.Paused && s.wasPaused()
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
	s.Progress = Progress{}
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
func (s input) withProgress(p progressCheck) *input {
	s.Progress = p.Progress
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
		return s.Rollout.OnDelete && s.decidedSinceOpened() && len(s.UncoveredChanges) == 0
	}
}

// decidedSinceOpened reports whether the restart on record was decided after the request last opened.
func (s *input) decidedSinceOpened() bool {
	return !s.OpenSince.IsZero() && !requeststatus.StampTime(s.Restart.Stamp).Before(s.OpenSince)
}

// lastFailed reports whether the restart on record has failed and not recovered.
func (s *input) lastFailed() bool {
	history := s.status.History
	recovered := s.Stamp == OnTemplate && s.Rollout.Complete && !s.Rollout.OnDelete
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
	return s.Changes.Merge(requeststatus.Coverage(s.Restart).Changes)
}
