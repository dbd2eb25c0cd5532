package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// This file simulates the controller of Argo Rollouts. Every Rollout has the canary strategy with two steps: one Pod of the new template,
// and a pause that lasts until a user promotes or aborts the release. spec.restartAt is kept in templateID.stamp, and creates no revision.

// releasePhase is how far the release of a Rollout's current template has progressed.
type releasePhase int

const (
	released releasePhase = iota
	startingCanary
	pausedAtCanary
	promoted
	aborted
)

// inProgress reports whether the release continues without a user's action.
func (p releasePhase) inProgress() bool { return p == startingCanary || p == promoted }

func (w *workload) isArgoRollout() bool { return w.key.kind == v1alpha1.ArgoRollout }

// syncArgoRollout skips the rest of a reconcile in which it has evicted a Pod.
func (w *workload) syncArgoRollout(current *revision) {
	if sets := w.updateReplicaSetStatus(); sets != w.status.replicaSets { // The status of a ReplicaSet is what wakes the controller.
		w.status.replicaSets = sets
		w.store()
	}
	s := &w.argo
	if s.stable == nil {
		s.stable = current
	}
	if s.current != current {
		s.current = current
		s.phase = startingCanary
	}
	if current == s.stable {
		s.phase = released
	}
	if w.evict() || w.scaleReplicaSets() || w.stepRelease() {
		w.resync()
	}
	for _, r := range w.revisions { // This loop is the ReplicaSet controller.
		pods := podsOf(w.live(), r)
		for range int(r.replicas) - len(pods) {
			w.createReplica(r)
		}
		for ; len(pods) > int(r.replicas); pods = podsOf(w.live(), r) {
			w.deletePod(pods[max(0, slices.IndexFunc(pods, func(p *pod) bool { return !p.ready }))])
		}
	}
}

// restartAt returns spec.restartAt: older Pods are evicted. It is zero if the field is unset or in the future.
func (w *workload) restartAt() time.Time {
	at, _ := time.Parse(time.RFC3339, w.spec.id.stamp)
	if at.After(w.c.now) {
		return time.Time{}
	}
	return at
}

// evict carries out spec.restartAt. It evicts old Pods in order of name, ready or not, as long as enough Pods stay available. It does not
// start a new Pod first.
func (w *workload) evict() (evicted bool) {
	at, err := time.Parse(time.RFC3339, w.spec.id.stamp)
	switch {
	case err != nil || w.spec.id.stamp == w.argo.restartedAt:
		return false
	case !at.Before(w.c.now):
		if wait := at.Sub(w.c.now); wait < time.Hour {
			w.c.after(wait, w.resync)
		}
		return false
	case !slices.ContainsFunc(w.pods, (*pod).outdated):
		w.argo.restartedAt = w.spec.id.stamp
		return false
	}
	allowed := w.evictionsAllowed()
	for _, p := range w.live() {
		if p.outdated() && allowed > 0 {
			w.deletePod(p)
			allowed--
			evicted = true
		}
	}
	return evicted
}

// evictionsAllowed is maxUnavailable minus the Pods that are not ready. maxUnavailable is a quarter of the replicas, and at least one.
func (w *workload) evictionsAllowed() int32 {
	return int32(countReady(w.live())) - w.desired() + max(1, w.spec.replicas/4)
}

// desired is how many Pods the workload should have. A release can add one Pod.
func (w *workload) desired() int32 {
	return max(w.spec.replicas-w.taintedNodes(), w.totalSetReplicas())
}

func (w *workload) totalSetReplicas() (sum int32) {
	for _, r := range w.revisions {
		sum += r.replicas
	}
	return sum
}

// targetReplicas is how many Pods a revision has at the end of the current step.
func (w *workload) targetReplicas(r *revision) int32 {
	s := w.argo
	canary := w.spec.replicas
	stable := int32(0)
	switch s.phase {
	case startingCanary, pausedAtCanary:
		canary = min(1, w.spec.replicas)
		stable = max(canary, w.spec.replicas-1)
	case aborted:
		canary = 0
		stable = w.spec.replicas
	case released, promoted:
	}
	switch r {
	case s.current:
		return canary
	case s.stable:
		return stable
	default:
		return 0
	}
}

// scaleReplicaSets moves one ReplicaSet towards its target. It surges by one Pod, and removes a ready Pod only if enough other Pods are
// ready.
func (w *workload) scaleReplicaSets() bool {
	live := w.live()
	for _, r := range w.revisions {
		spare := countReady(live) > int(w.spec.replicas) || countReady(podsOf(live, r)) < int(r.replicas)
		if r.replicas > w.targetReplicas(r) && spare {
			r.replicas--
			return true
		}
	}
	for _, r := range []*revision{w.argo.stable, w.argo.current} {
		if surge := w.spec.replicas + 1 - w.totalSetReplicas(); r.replicas < w.targetReplicas(r) && surge > 0 {
			r.replicas = min(w.targetReplicas(r), r.replicas+surge)
			return true
		}
	}
	return false
}

// scaled reports whether every ReplicaSet has its target number of ready Pods.
func (w *workload) scaled() bool {
	live := w.live()
	return !slices.ContainsFunc(w.revisions, func(r *revision) bool {
		return r.replicas != w.targetReplicas(r) || countReady(podsOf(live, r)) != int(r.replicas)
	})
}

func (w *workload) stepRelease() bool {
	s := &w.argo
	if !s.phase.inProgress() || !w.scaled() {
		return false
	}
	if s.phase == startingCanary {
		s.phase = pausedAtCanary
	} else {
		s.stable = s.current
		s.phase = released
	}
	return true
}

func (w *workload) setReleasePhase(next releasePhase) {
	if w.argo.phase == released || w.argo.phase == next {
		return
	}
	w.argo.phase = next
	w.completed = false
	w.c.logf("%s: a user sets the release to %s", w.key, next)
	w.store()
	w.resync()
}

func (p releasePhase) String() string {
	return [...]string{"released", "starting its canary", "paused at its canary", "promoted", "aborted"}[p]
}

// argoStatus is the state of the controller of Argo Rollouts.
type argoStatus struct {
	stable, current *revision
	phase           releasePhase
	restartedAt     string
}

// activeRevisions returns the revisions from which an evicted Pod of a Rollout could be recreated.
func (w *workload) activeRevisions() []*revision {
	return slices.DeleteFunc(slices.Clone(w.revisions), func(r *revision) bool { return r.replicas == 0 })
}
