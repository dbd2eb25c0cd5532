// Package assess says what is the case with a workload and its request. It is the only judge of freshness, for the manager and the
// plugin alike. It changes neither status nor facts, and asks only for the facts that the situation needs.
package assess

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Situation names what is the case. Each situation has one action.
type Situation int

// The situations.
const (
	// Unknown: a fact is missing, which Assessment.Need names.
	Unknown Situation = iota
	// AtRest: there is no request or it has ended, and nothing calls for one.
	AtRest
	// Failed: the request has failed, and nothing newer calls for another restart.
	Failed
	// FailureObsolete: the failure is older than the TTL, and the Pods carry the change by now.
	FailureObsolete
	// Unmanaged: no policy selects the workload.
	Unmanaged
	// Lent: another workload runs the template. Lending: the request says so already, or there is none.
	Lent
	Lending
	// Sourceless: the workload consumes no source that a policy covers.
	Sourceless
	// Adopted: KICK takes all changes on trust.
	Adopted
	// Unread: KICK has yet to read the sources for the first time.
	Unread
	// WithdrawnAfterFailure: a restart by hand was withdrawn, and the restart before it had failed.
	WithdrawnAfterFailure
	// Stale: Pods lack changes that a restart would bring.
	Stale
	// Draining: the staying Pods carry the changes, and older ones shut down.
	Draining
	// Fresh: the Pods carry the changes, except as Assessment.Except says.
	Fresh
	// Paused: Pods lack changes, and the Deployment is paused.
	Paused
	// OtherRollout: a rollout that the request does not follow has to end first.
	OtherRollout
	// OwnRollout: the workload controller replaces the Pods for KICK's stamp.
	OwnRollout
	// WishedMidway: a person has asked for another restart during KICK's own rollout.
	WishedMidway
	// PausedMidway: the Deployment was paused during KICK's own rollout.
	PausedMidway
	// AwaitingReplacement: the stamp is on the template, and somebody else has to delete the Pods.
	AwaitingReplacement
	// Stalling: the evictions for KICK's stamp fail, and keep the controller of Argo Rollouts from all other work.
	Stalling
	// Stuck: KICK's own rollout makes no progress, and no newer change could cure it.
	Stuck
	// StampRemoved: somebody has removed the stamp, and the pause before the next attempt runs.
	StampRemoved
	// RolledBack: a person has taken the restart back, and Pods lack its changes.
	RolledBack
)

// Assessment is all that is to be said of a workload at one moment. It must not be modified.
type Assessment struct {
	Situation Situation
	// Need is the missing fact in the situation Unknown.
	Need Need
	// LookAt is when the situation may change although nothing happens, zero for never.
	LookAt time.Time

	// Stage is that of the request. A request that has ended or is absent, and has to open, counts as Reading. Reopens says for
	// which changes, if any.
	Stage   stored.Stage
	Reopens freshness.Changes
	// OpenSince is when the request was opened.
	OpenSince time.Time
	// Restart is the restart on record, as far as the template has shown it to be. Stamp says where its stamp is.
	Restart *v1alpha1.Rollout
	Stamp   Standing
	// Rollout is the state of the present revision. It counts as complete if only Pods on silent nodes are missing, or Pods
	// for which the restart is not to blame.
	Rollout  rollout.State
	Progress Progress

	// Changes are those of the sources and the restart by hand, except the trusted ones. Restart does not cover the Open changes.
	Changes, Open freshness.Changes
	Adoption      Adoption
	// Wish is the restart by hand that is still to be made, nil for none. WithdrawnBy names the person who took one back.
	Wish        *v1alpha1.ManualRestart
	WithdrawnBy string
	// Due describes the restart that is called for, in the situations Stale and WishedMidway.
	Due
	// Ending, Except and Leaving describe the Pods in the situations Draining and Fresh, and wherever a request is over.
	Ending  Ending
	Except  Exceptions
	Leaving Leaving
	// Found is the judgement of the Pods, for Evidence.Earlier of later assessments.
	Found freshness.Finding

	subject *subject
}

// Due is a restart that is called for.
type Due struct {
	// Brings are the changes that the restart would bring.
	Brings freshness.Changes
	// Recalled is true if an earlier finding says so. That is enough to keep waiting, but not to restart.
	Recalled bool
	// Urgent is true if Pods fail, since the change may be their cure.
	Urgent bool
	// HoldsUpHelm is true if Helm works on the release and may be waiting for Pods that only the restart cures.
	HoldsUpHelm bool
	// Health is the state of the workload before the restart.
	Health Health
	// Certificate is the certificate that the stale Pods run on, where a wait can keep its renewal from them. Renews is true if the
	// restart would bring a longer one. CertificateUnknown is true if only the Pods can tell, which is worth a list once a wait lasts.
	Certificate                *v1alpha1.RunningCertificate
	Renews, CertificateUnknown bool
}

// Of assesses a workload. The status is nil if the workload has no request. A failure older than ttl is judged by its Pods.
func Of(status *v1alpha1.KickRequestStatus, facts *Facts, ttl time.Duration, now time.Time) Assessment {
	s := newSubject(status, facts, now)
	if a, is := lent(s); is {
		return a
	}
	doubtful := (s.Stage.Executing() || s.Stage == stored.Failed) && mayBeBlameless(s)
	switch {
	case status != nil && s.evidence.Rollout.Failed && !s.evidence.RevisionRead:
		return s.needs(NeedRevision) // It may be another template that has failed.
	case doubtful && !s.evidence.RevisionRead:
		return s.needs(NeedRevision)
	case doubtful && facts.Stragglers == nil:
		return s.needs(NeedStragglers)
	case s.Stage.Ended():
		return ended(s, ttl)
	default:
		return open(s)
	}
}

// open assesses a request that has not ended.
func open(s *subject) Assessment {
	switch {
	case s.Rollout.Unlisted:
		return s.needs(NeedPods)
	case s.Stamp == OnTemplate && s.Rollout.Progress.Remaining > 0 && s.facts.Eviction.Stalled() != "":
		return s.issued().is(Stalling)
	case s.followsOwnStamp():
		return ownRollout(s.begun())
	case s.WithdrawnBy != "" && len(s.Open) == 0 && s.lastFailed():
		return s.is(WithdrawnAfterFailure)
	case !s.Stage.Executing():
		return unstamped(s)
	case !s.facts.Live:
		return s.needs(NeedLive) // The cache may not show the stamp yet.
	case s.Stamp == Removed, s.Stamp == Replaced:
		return stampGone(s)
	default:
		return unstamped(s)
	}
}

// unstamped assesses a request that follows no rollout of its own.
func unstamped(s *subject) Assessment {
	switch {
	case !s.facts.Scope.Managed():
		return s.is(Unmanaged)
	case len(s.Changes) == 0 && s.facts.Unobserved:
		return s.is(Unread)
	case len(s.Changes) == 0 && len(s.Adoption.Trusted) > 0:
		return s.is(Adopted)
	case len(s.Changes) == 0:
		return s.is(Sourceless)
	case s.Rollout.Complete && s.Rollout.Releasing:
		return unlessFresh(s, OtherRollout)
	case s.Rollout.Complete:
		return rolledOut(s, NoRestartNeeded)
	case s.Rollout.Paused:
		return unlessFresh(s, Paused)
	default:
		return otherRollout(s)
	}
}
