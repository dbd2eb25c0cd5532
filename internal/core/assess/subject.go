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
	evidence    freshness.Evidence
	now         time.Time
	silentNodes []string
	// unready names the missing Pods for which the restart is not to blame.
	unready []string
}

// noRequest stands for the status of a workload without a request. Each change was judged when it came, as after a request's end.
var noRequest = &v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}

func newSubject(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) *subject {
	status = cmp.Or(status, noRequest)
	s := &subject{status: status, facts: facts, now: now}
	s.Stage, s.OpenSince, s.Progress.Record = stored.StageOf(status), status.OpenSince(), status.Progress
	s.Restart, s.Stamp = restartOf(status, facts, now)
	s.Rollout, s.Changes = facts.Evidence.Rollout, facts.Changes
	if facts.Evidence.RevisionRead {
		s.Rollout = s.Rollout.Concerning(facts.Evidence.Revision)
	}
	s.silentNodes = s.onlyMissingOn()
	s.Rollout.Complete = s.Rollout.Complete || len(s.silentNodes) > 0
	if s.Adoption = adoptionOf(s); len(s.Adoption.Trusted) > 0 {
		s.Changes = s.Changes.Without(freshness.Coverage{Changes: s.Adoption.Trusted})
	}
	if facts.Manual != nil && facts.Scope.Managed() {
		s.Changes = s.Changes.And(stored.Wish(facts.Manual))
	}
	if !s.Rollout.Complete {
		s.unready, s.Rollout.Complete = blameless(s)
	}
	s.Open = stored.Uncovered(status, s.Changes)
	s.Wish, s.WithdrawnBy, s.evidence = s.openWish(), s.withdrawer(), s.fullEvidence()
	return s
}

// restartOf returns the restart on record. A removed stamp counts again if it is back before KICK has written its replacement.
func restartOf(status *v1alpha1.KickRequestStatus, facts *Facts, now time.Time) (*v1alpha1.Rollout, Standing) {
	record := status.CurrentRollout
	standing := standingOf(record, facts, now)
	again := standing.Unwritten() && record.Attempts > 0 && stored.StageOf(status).Executing()
	if !again || facts.Stamp == "" || facts.Stamp != facts.Issued {
		return record, standing
	}
	back := *record
	back.Stamp, back.Issued = facts.Stamp, true
	return &back, OnTemplate
}

// onlyMissingOn names the nodes that are not ready, if the rollout would be complete without them. A user who may not read nodes goes by
// the end of the request.
func (s *subject) onlyMissingOn() []string {
	switch pods := s.facts.Stragglers; {
	case pods.OnlyDown():
		return pods.Down
	case pods != nil && pods.Unseen != "" && s.Stage.Ended() && s.Restart != nil && len(s.Restart.SilentNodes) >= int(s.Rollout.Missing):
		return s.Restart.SilentNodes
	default:
		return nil
	}
}

// fullEvidence adds to the gathered evidence what the sources and the request know.
func (s *subject) fullEvidence() freshness.Evidence {
	evidence := s.facts.Evidence
	evidence.Rollout, evidence.Debuts, evidence.Returned = s.Rollout, s.facts.Debuts, s.facts.Returned
	evidence.TrustedUntil = s.Adoption.At
	if s.Rollout.Evicts {
		evidence.Preceding = nil // The order concerns a write of the template, and Pods of other templates may run.
	}
	if unreplaced := s.awaitsReplacement() || s.Rollout.OnDelete && s.Stage == stored.Failed; s.Stamp == OnTemplate && !unreplaced {
		evidence.Carried = stored.Coverage(s.Restart)
	}
	if evidence.Settled = s.Stage.Ended(); s.Stamp == Undecided || evidence.Settled && s.Stage != stored.Failed {
		evidence.Judged = stored.Coverage(s.Restart)
	}
	// The workload may have taken over older Pods during a wait, and a former leader may have found such Pods.
	evidence.Waited = s.hasWaited()
	if evidence.Waited || s.Stage == stored.Reading || s.Stage.Executing() && len(evidence.Carried.Changes) == 0 {
		evidence.NoneOlder = time.Time{}
	}
	return evidence
}

// hasWaited reports whether the restart was held back beyond its quiet period.
func (s *subject) hasWaited() bool {
	return s.Stage.Delayed() || s.status.Waited != nil || s.Stage.Executing() && s.Restart != nil && s.Restart.WaitedFor != ""
}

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
	s.evidence.Settled = false
	return &s
}

// begun dates the start of KICK's own rollout. That can be long after the decision: the stamp was refused or left to a successor, the
// Deployment was paused, or the strategy was OnDelete.
func (s subject) begun() *subject {
	taken := !s.Rollout.OnDelete && s.Stage == stored.AwaitingReplacement
	if resumed := !s.Rollout.Paused && s.wasPaused(); !s.Restart.Issued || taken || resumed {
		restart := *s.Restart
		restart.Issued, restart.StartedAt = true, metav1.NewMicroTime(s.now)
		if !s.Restart.Issued && restart.Stamp == s.facts.Issued && !taken && !resumed {
			restart.StartedAt = metav1.NewMicroTime(instant.Earliest(s.now, s.facts.IssuedAt))
		}
		s.Restart, s.Progress = &restart, Progress{}
	}
	return &s
}

// issued notes that the stamp has been on the template. It may have gone before any pass saw it, and a successor has to know.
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
	// With OnDelete, a foreign stamp that came and went may have ended the execution while old Pods still run.
	return s.Stamp == OnTemplate && (s.Stage.Executing() || s.awaitsReplacement() && s.decidedSinceOpening() && len(s.Open) == 0)
}

// awaitsReplacement reports whether the request is open and somebody else replaces the Pods. The template then proves nothing.
func (s *subject) awaitsReplacement() bool { return s.Rollout.OnDelete && !s.Stage.Ended() }

// decidedSinceOpening reports whether the restart on record was decided after the request last opened.
func (s *subject) decidedSinceOpening() bool {
	return !s.OpenSince.IsZero() && !stored.TimeOf(s.Restart.Stamp).Before(s.OpenSince)
}

// lastFailed reports whether the restart on record has failed and not recovered.
func (s *subject) lastFailed() bool {
	history, recovered := s.status.History, s.Stamp == OnTemplate && s.Rollout.Complete && !s.Rollout.OnDelete
	return s.Stamp.Written() && !recovered && len(history) > 0 && history[0].Result != v1alpha1.ReasonSucceeded &&
		(history[0].Failure != "" || s.Restart.Attempts >= MaxAttempts)
}

// openWish returns the restart by hand that is not made yet, nil for none.
func (s *subject) openWish() *v1alpha1.ManualRestart {
	undone := s.Stamp.Unwritten() || (s.Stamp == Removed || s.Stamp == Replaced) && s.decidedSinceOpening()
	if wish := s.facts.Manual; wish != nil && (undone && s.Restart.Manual || len(stored.Uncovered(s.status, stored.Wish(wish))) > 0) {
		return wish
	}
	return nil
}

// withdrawer names the person whose waiting restart has left the spec, empty for none.
func (s *subject) withdrawer() string {
	if s.facts.Manual != nil || !s.facts.Scope.Managed() || s.Stage.Executing() || s.Stage.Ended() {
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
