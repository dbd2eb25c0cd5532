// Package serving says whether a workload is in an outage. It goes by the Pods, because the status of a workload can count a Pod that is
// gone or is between two crashes, and does not tell a healthy start from a failure. No restart depends on it.
package serving

import (
	"cmp"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Level says how a workload is doing.
type Level int

// The levels.
const (
	// Up: a Pod serves, or the workload wants none.
	Up Level = iota
	// Starting: no Pod serves yet, and nothing shows trouble.
	Starting
	// Down is an outage.
	Down
)

const (
	// maxPending is how long a Pod may wait for a node, a volume or an image, and how long the last old Pod may take to stop.
	maxPending = 5 * time.Minute
	// maxWithoutPods is how long a controller may take to create a Pod.
	maxWithoutPods = 2 * time.Minute
)

// Workload is the part of a workload that Of needs.
type Workload struct {
	rollout.State
	// StatusAt is when its controller last wrote the status. It is zero if that is unknown, or if the status is older than the spec.
	StatusAt time.Time
}

// Of is the one definition of an outage.
func Of(w Workload, pods []freshness.Pod, now time.Time) Level {
	stranded := hasStrandedPod(w, pods)
	wantsPods := w.Replicas > 0 || stranded
	if !wantsPods || For(w.State, pods, now, 0) {
		return Up
	}
	var live int
	var stoppedAt time.Time
	for i := range pods {
		switch pod := &pods[i]; {
		case !takesTraffic(w.State, pod):
		case pod.Terminating():
			stoppedAt = timeutil.Latest(stoppedAt, pod.GracePeriodStart)
		case isTroubled(pod, now):
			return Down
		default:
			live++
		}
	}
	lasts := func(since time.Time, limit time.Duration) bool { return !since.IsZero() && now.Sub(since) >= limit }
	switch {
	case stranded:
		return Down
	case live > 0:
		return Starting
	case w.PodsRefused, w.RevisionRefused, lasts(stoppedAt, maxPending):
		return Down
	case stoppedAt.IsZero() && lasts(w.StatusAt, maxWithoutPods):
		return Down
	default:
		return Starting
	}
}

// hasStrandedPod reports whether a DaemonSet keeps a Pod on a node that it no longer counts, as it does when the node is down. Such a Pod
// shows nothing itself if it was never ready. It is older than the status, which may be from before that node was replaced.
func hasStrandedPod(w Workload, pods []freshness.Pod) bool {
	var anyOlder bool
	var kept int32
	for i := range pods {
		if !pods[i].Terminating() {
			kept++
			anyOlder = anyOlder || w.StatusAt.IsZero() || !pods[i].CreatedAt.After(w.StatusAt)
		}
	}
	return anyOlder && w.Misscheduled > 0 && kept > w.Replicas
}

// For reports whether a Pod that takes traffic has been ready for some time, and is not between two crashes.
func For(state rollout.State, pods []freshness.Pod, now time.Time, atLeast time.Duration) bool {
	for i := range pods {
		pod := &pods[i]
		mayExitToo := pod.FollowsExit && now.Sub(pod.StableSince) < freshness.CrashFreeTime
		ready := !pod.Terminating() && !pod.NotReady && !pod.CrashLooping(now) && !mayExitToo
		lasted := atLeast == 0 || now.Sub(pod.StableSince) >= atLeast
		if ready && lasted && takesTraffic(state, pod) {
			return true
		}
	}
	return false
}

func takesTraffic(state rollout.State, pod *freshness.Pod) bool {
	return state.ActiveReplicaSet == "" || pod.Origin.Controller == state.ActiveReplicaSet
}

// isTroubled is for a Pod that does not serve. A late start does not end an outage, because only a Pod that serves does.
func isTroubled(pod *freshness.Pod, now time.Time) bool {
	late := cmp.Or(pod.StartedAt, now).Sub(pod.CreatedAt) >= maxPending
	crashed := pod.Restarted || pod.FollowsExit
	return pod.Fails(now) || crashed || pod.CannotStart || !pod.NodeLostAt.IsZero() || late
}
