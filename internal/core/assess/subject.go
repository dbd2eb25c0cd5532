package assess

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

// subject is what an assessment starts from: its input, and the fields of the result that hold in every situation. It is never
// modified. A method that learns something returns a new subject.
type subject struct {
	Assessment
	status      *v1alpha1.KickRequestStatus
	facts       *Facts
	results     freshness.Results
	now         time.Time
	silentNodes []string
	// unready names the missing Pods that the restart did not take down.
	unready []string
}

// noRequest stands for the status of a workload without a request. Each change was checked when it came, as after a request's end.
var noRequest = &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}

func newSubject(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) *subject {
	status = cmp.Or(status, noRequest)
	s := &subject{status: status, facts: facts, now: now}
	s.Stage, s.OpenSince, s.Progress.Record = stored.StageOf(status), status.OpenSince(), status.Progress
	s.Restart, s.Stamp = restartOf(status, facts, now)
	s.Rollout, s.Changes = facts.Rollout.Concerning(facts.Revision), facts.Changes
	s.TemplateUsedElsewhere = usedElsewhere(status, facts)
	if s.Adoption = adoptionOf(s); len(s.Adoption.Trusted) > 0 {
		s.Changes = s.Changes.Without(freshness.Coverage{Changes: s.Adoption.Trusted})
	}
	if facts.Manual != nil && facts.Scope.Managed() {
		s.Changes = s.Changes.And(stored.Wish(facts.Manual))
	}
	if s.silentNodes = s.onlyMissingOn(); len(s.silentNodes) > 0 {
		s.Rollout.Complete = true
	} else if s.unready = unreadyAnyway(s); len(s.unready) > 0 {
		s.Rollout.Complete = true
	}
	s.Open = stored.Uncovered(status, s.Changes)
	s.Manual, s.WithdrawnBy = s.openManual(), s.withdrawer()
	return s.withSoak()
}

// restartOf returns the restart on record. A removed stamp counts again if it is back before KICK has written its replacement.
func restartOf(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) (*v1alpha1.Rollout, StampState) {
	record := status.CurrentRollout
	state := stampStateOf(record, facts, now)
	retrying := state.Unwritten() && record.Attempts > 0 && stored.StageOf(status).Executing()
	isBack := facts.Stamp != "" && facts.Stamp == facts.Issued
	if !retrying || !isBack {
		return record, state
	}
	back := *record
	back.Stamp, back.Issued = facts.Stamp, true
	return &back, OnTemplate
}

// onlyMissingOn names the nodes that are not ready, if the rollout would be complete without them. A user who may not read nodes goes by
// the end of the request.
func (s *subject) onlyMissingOn() []string {
	switch pods := &s.facts.Stragglers; {
	case pods.OnlyDown():
		return pods.Down
	case pods.Unseen == "", !s.Stage.Ended(), s.Restart == nil:
		return nil
	case len(s.Restart.SilentNodes) < int(s.Rollout.Missing):
		return nil
	default:
		return s.Restart.SilentNodes
	}
}

// evidence adds to the snapshot what the ledger and the request know.
func (s *subject) evidence() freshness.Evidence {
	facts := s.facts
	evidence := freshness.Evidence{
		Snapshot: facts.Snapshot, CreatedAt: facts.CreatedAt, Rollout: s.Rollout, Debuts: facts.Debuts, Returned: facts.Returned,
		Trusted: s.facts.FoundAt.Until(s.Adoption.At), Settled: s.Stage.Ended() && len(s.reopening()) == 0,
	}
	if !s.Rollout.Evicts { // The order concerns a write of the template, and a Rollout may run Pods of other templates.
		evidence.Preceding = facts.Preceding
	}
	endedWell := s.Stage.Ended() && s.Stage != stored.Failed
	replacesPods := !s.Rollout.OnDelete || endedWell
	if s.Stamp == OnTemplate && replacesPods {
		evidence.Stamped = stored.Coverage(s.Restart)
	}
	if s.Stamp == NoStamp || endedWell {
		evidence.Confirmed = stored.Coverage(s.Restart)
	}
	return evidence
}

// undelivered returns the changes that the Pods of a complete rollout lack and that a restart would deliver. No restart reaches the Pods
// below a partition.
func (s *subject) undelivered(changes freshness.Changes) freshness.Lines {
	stale := s.results.Of(changes).Unproven()
	if s.Rollout.Partial {
		return stale.NotInTemplate()
	}
	return stale
}

// reopening returns the changes that open an ended request again. The controller of sources creates a missing request.
func (s *subject) reopening() freshness.Changes {
	if s.status == noRequest {
		return nil
	}
	return stored.Reopening(s.status, s.Changes)
}

// startsAdoption reports whether the workload needs a request only to record when KICK first saw it.
func (s *subject) startsAdoption() bool { return s.status == noRequest && !s.Adoption.At.IsZero() }

// is concludes the assessment.
func (s *subject) is(situation Situation) Assessment {
	a := s.Assessment
	a.Situation, a.subject = situation, s
	return a
}

// until is for a situation that time may change.
func (s *subject) until(situation Situation, at time.Time) Assessment {
	a := s.is(situation)
	a.LookAt = at
	return a
}

func (s *subject) needs(need Need) Assessment {
	a := s.is(Unknown)
	a.Need = need
	return a
}

// reopened returns the subject of an ended request that opens again.
func (s subject) reopened(changes freshness.Changes) *subject {
	s.Stage, s.Reopens, s.OpenSince, s.WithdrawnBy = stored.Reading, changes, s.now.Truncate(time.Second), ""
	return &s
}

// begun sets the start of KICK's own rollout. That can be long after the decision: the stamp was refused or left to the next leader, the
// Deployment was paused, or the strategy was OnDelete.
func (s subject) begun() *subject {
	leftOnDelete := !s.Rollout.OnDelete && s.Stage == stored.AwaitingReplacement
	resumed := !s.Rollout.Paused && s.wasPaused()
	start := s.now
	switch {
	case leftOnDelete, resumed:
	case s.Restart.Issued:
		return &s
	case s.Restart.Stamp == s.facts.Issued:
		start = instant.Earliest(s.now, s.facts.IssuedAt)
	}
	restart := *s.Restart
	restart.Issued, restart.StartedAt = true, metav1.NewMicroTime(start)
	s.Restart, s.Progress = &restart, Progress{}
	return &s
}

// issued notes that the stamp has been on the template. It may have gone before any reconcile saw it, and the next leader has to know.
func (s subject) issued() *subject {
	restart := *s.Restart
	restart.Issued = true
	s.Restart = &restart
	return &s
}

// paced returns the subject with the progress of its rollout.
func (s subject) paced(p pace) *subject {
	s.Progress = p.Progress
	return &s
}

func (s *subject) wasPaused() bool {
	return s.Stage == stored.AwaitingResume || s.Stage == stored.PausedMidway
}

// followsOwnStamp reports whether the request follows the rollout of its own stamp.
func (s *subject) followsOwnStamp() bool {
	switch {
	case s.Stamp != OnTemplate, s.Stage.Ended():
		return false
	case s.Stage.Executing():
		return true
	default: // With OnDelete, a foreign stamp that came and went may have ended the execution while old Pods still run.
		return s.Rollout.OnDelete && s.decidedSinceOpening() && len(s.Open) == 0
	}
}

// decidedSinceOpening reports whether the restart on record was decided after the request last opened.
func (s *subject) decidedSinceOpening() bool {
	return !s.OpenSince.IsZero() && !stored.TimeOf(s.Restart.Stamp).Before(s.OpenSince)
}

// lastFailed reports whether the restart on record has failed and not recovered.
func (s *subject) lastFailed() bool {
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

// openManual returns the manual restart that is not made yet, nil for none.
func (s *subject) openManual() *v1alpha1.ManualRestart {
	manual := s.facts.Manual
	takenAway := s.Stamp.Gone() && s.decidedSinceOpening()
	undone := s.Stamp.Unwritten() || takenAway
	if undone && s.Restart.Manual {
		return manual
	}
	if len(stored.Uncovered(s.status, stored.Wish(manual))) > 0 {
		return manual
	}
	return nil
}

// withdrawer names the person whose waiting restart has left the spec, empty for none.
func (s *subject) withdrawer() string {
	switch {
	case s.Stage.Executing(), s.Stage.Ended(): // It is too late.
		return ""
	case s.facts.Manual != nil, !s.facts.Scope.Managed():
		return ""
	}
	for source := range stored.Uncovered(s.status, stored.Changes(s.status.Causes)) {
		if source.Kind == v1alpha1.Manual {
			return source.Name
		}
	}
	return ""
}

// andCovered adds the changes of the restart on record. They count even if their source is deleted or no policy covers it any more,
// and if this replica's ledger is behind.
func (s *subject) andCovered() freshness.Changes {
	return s.Changes.And(stored.Coverage(s.Restart).Changes)
}
