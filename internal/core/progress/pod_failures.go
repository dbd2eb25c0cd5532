package progress

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Five checks say that an unready Pod is in trouble. The first two are in freshness/health.go.
//
//	Pod.Crashing   Has a container exited with an error?
//	Pod.Failing    Does it crash, lack a key, or has it lost its readiness? This needs no clock.
//	isDown         Is it pointless to wait for the Pod, whatever the cause?
//	hasFailed      Is it down, and could a value be the cause?
//	hadFailedBy    Had its own kubelet reported a lasting fault by some time, so that a dead node is no excuse?
//
//	The Pod                                     Crashing  Failing  isDown  hasFailed  hadFailedBy(now)
//	crashes                                     yes       yes      yes     yes        yes
//	crashes, and is terminating                 yes       yes      -       -          yes
//	was ready, and has just failed its probe    -         yes      yes     yes        -
//	lacks a key, or was ready on a dead node    -         yes      yes     yes        -
//	has run for startupTime, never ready        -         -        yes     yes        yes
//	cannot pull its image                       -         -        yes     -          -
//	has had no node for nodeStartupTime         -         -        yes     -          -
//
// The Reason Failing is hasFailed without an excuse. Readiness.Crashing is the alarm for a whole restart.

// isDown reports whether a Pod is not ready for another reason than a start that takes its usual time.
func (r *Rollout) isDown(pod *freshness.Pod) bool {
	if !pod.NotReady || pod.Terminating() {
		return false
	}
	overdue := !pod.StartedAt.IsZero() && !r.Now.Before(pod.StartedAt.Add(r.startupTime()))
	return pod.Failing || r.cannotStart(pod) || overdue
}

// hasFailed reports whether a Pod is down in a way that the content of a source may have caused.
func (r *Rollout) hasFailed(pod *freshness.Pod) bool { return hasReadSources(pod) && r.isDown(pod) }

// StalePodHasFailed reports whether a Pod that lacks one of some changes has failed, on a node that works. While other Pods serve, a brief
// failure of a probe does not count. It also returns when to check again, because no event announces that an unready Pod has failed.
func (r *Rollout) StalePodHasFailed(changes freshness.ChangeResults) (failed bool, recheckAt time.Time) {
	stale := stalePods(changes)
	serves := slices.ContainsFunc(r.Pods, func(pod freshness.Pod) bool { return !pod.NotReady && !pod.Terminating() })
	for i := range r.Pods {
		switch pod := &r.Pods[i]; {
		case !pod.NotReady, !stale[pod.Name], r.NodeOf(pod).NotReady:
		case serves && r.mayBeBrieflyUnready(pod):
			recheckAt = timeutil.Earliest(recheckAt, pod.NotReadySince.Add(briefUnreadiness))
		case r.hasFailed(pod):
			return true, time.Time{}
		default:
			recheckAt = timeutil.Earliest(recheckAt, r.Now.Add(minStartupTime))
			if readyBy := pod.StartedAt.Add(r.startupTime()); readyBy.After(r.Now) {
				recheckAt = timeutil.Earliest(recheckAt, readyBy)
			}
		}
	}
	return false, recheckAt
}

// hadFailedBy reports whether the kubelet has shown that a Pod crashes, or that it had stayed unready for too long by some time.
func (r *Readiness) hadFailedBy(pod *freshness.Pod, at time.Time) bool {
	stayedUnready := !pod.ProbeFailingSince.IsZero() && pod.ProbeFailingSince.Add(r.rollout.startupTime()).Before(at)
	return pod.Crashing || stayedUnready
}

// cannotStart reports whether a Pod does not start, whatever the sources contain.
func (r *Rollout) cannotStart(pod *freshness.Pod) bool {
	noNodeComes := pod.WaitsForNode && !r.Now.Before(pod.CreatedAt.Add(nodeStartupTime))
	return pod.CannotStart || noNodeComes
}
