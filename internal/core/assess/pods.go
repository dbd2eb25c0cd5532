package assess

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// assessCompleteRollout assesses a complete rollout.
func assessCompleteRollout(s *input, completion Completion) Assessment {
	if stale := s.undelivered(s.RequiredChanges); len(stale) > 0 {
		return needsRestart(s, s.is(Stale), stale)
	}
	return upToDate(s, s.RequiredChanges, completion)
}

// unlessFresh is for a rollout that may never complete. The request does not wait for it if the Pods have all changes already.
func unlessFresh(s *input, waiting Situation) Assessment {
	switch stale := s.RequiredResults().NotInPods(); {
	case len(stale) == 0:
		return upToDate(s, s.RequiredChanges, NoRestartNeeded)
	case waiting == Paused:
		return withCertificate(s, s.is(waiting), stale)
	default:
		return s.is(waiting)
	}
}

// needsRestart adds the restart that delivers some changes.
func needsRestart(s *input, a Assessment, stale freshness.ChangeResults) Assessment {
	a.Due = Due{ChangesToDeliver: stale.Changes(), Urgent: stale.AnyPod(isFailing), Health: healthOf(s)}
	if len(requeststatus.ManualAsChange(a.Manual).Without(freshness.Coverage{Changes: a.ChangesToDeliver})) > 0 {
		a.Manual = nil // The Pods are younger than the manual restart. A restart for other changes must not use its override.
	}
	return withCertificate(s, a, stale)
}

// healthOf describes the workload before a restart. KICK stays responsible for the Pods that its running restart has taken down.
func healthOf(s *input) *v1alpha1.Health {
	if s.followsOwnStamp() && !s.RolloutDone {
		return s.Restart.Before.DeepCopy()
	}
	return s.rollout().Health()
}

// nextRestartChanges returns the changes that a restart would deliver once the current rollout has ended.
func nextRestartChanges(s *input) freshness.ChangeResults {
	if s.RolloutDone {
		return s.undelivered(s.RequiredChanges)
	}
	return s.RequiredResults().NotInTemplate().NotInPods()
}

func isFailing(pod freshness.PodResult) bool { return pod.Failing }

const (
	// GracePeriodMargin is how long KICK waits for a Pod after its grace period. The node of such a Pod usually does not answer.
	GracePeriodMargin = time.Minute
	// terminatingRecheckDelay is the pause after the first list of terminating Pods. Most are gone by then, and need no watch.
	terminatingRecheckDelay = time.Second
)

// TerminatingPods describes the old Pods that are terminating. People revoke credentials when a request ends, so it waits for these Pods.
type TerminatingPods struct {
	Pods []string
	// Slowest names the Pod whose end is worth a watch, empty for none.
	Slowest string
}

// upToDate assesses a workload whose Pods have the changes, except perhaps for terminating Pods.
func upToDate(s *input, changes freshness.Changes, completion Completion) Assessment {
	a := withRemainingPods(s, s.is(Fresh), changes, completion)
	switch {
	case len(a.Terminating.Pods) > 0:
		a.Situation = Draining
	case s.Soak.Pending():
		a.Situation = Soaking
	default:
		a.Checked = permanentlyChecked(s)
	}
	return a
}

// permanentlyChecked returns the changes of an up-to-date workload that no later Pod can lack. Under a partition the template may go back
// to that of older Pods.
func permanentlyChecked(s *input) freshness.Changes {
	if !s.RolloutDone || s.facts.Rollout.Partitioned {
		return nil
	}
	return s.RequiredChanges
}

// withRemainingPods adds the Pods that the request has to wait for, and those that KICK cannot verify.
func withRemainingPods(s *input, a Assessment, changes freshness.Changes, completion Completion) Assessment {
	results := s.Results.Of(changes)
	a.Completion = completion
	a.Unverified = Unverified{
		Partition:          s.facts.Rollout.Partitioned && len(results.NotInPods()) > 0,
		NotReadyNodes:      s.NotReadyNodes,
		ImmutableRecreated: s.facts.ImmutableRecreated,
		ForbiddenSecrets:   s.facts.ForbiddenSecrets,
		Mounts:             csi.UnverifiedMessages(s.facts.Mounts),
		MayBeReferenced:    mayBeReferenced(s),
		ReferencedPods:     staleReferencedPods(s),
		NotReadyPods:       s.UnrelatedNotReady,
	}
	terminating := results.Terminating()
	if len(terminating) == 0 {
		return a
	}
	var names []string
	for _, pod := range terminating {
		names = append(names, pod.Name)
	}
	switch last := slices.MaxFunc(terminating, func(a, b *freshness.Pod) int { return a.GracePeriodEnd.Compare(b.GracePeriodEnd) }); {
	case !s.now.Before(last.GracePeriodEnd.Add(GracePeriodMargin)):
		a.Unverified.PastGracePeriod = names
	case s.now.Sub(last.GracePeriodStart) > 2*terminatingRecheckDelay: // The timestamp of a deletion has whole seconds.
		a.Terminating = TerminatingPods{Pods: names, Slowest: last.Name}
		a.RecheckAt = last.GracePeriodEnd.Add(GracePeriodMargin)
	default:
		a.Terminating = TerminatingPods{Pods: names}
		a.RecheckAt = s.now.Add(terminatingRecheckDelay)
	}
	return a
}
