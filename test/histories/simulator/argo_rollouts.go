package simulator

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// This file simulates the controller of Argo Rollouts. Every Rollout has the canary strategy with two steps: one Pod of the new template,
// and a pause that lasts until a user promotes or aborts the release. spec.restartAt is kept in TemplateID.Stamp, and creates no revision.

// releasePhase is how far the release of a Rollout's current template has progressed.
type releasePhase int

// The phases of a release.
const (
	Released releasePhase = iota
	startingCanary
	PausedAtCanary
	Promoted
	Aborted
)

// inProgress reports whether the release continues without a user's action.
func (p releasePhase) inProgress() bool { return p == startingCanary || p == Promoted }

// IsArgoRollout reports whether the workload is a Rollout of Argo Rollouts.
func (w *Workload) IsArgoRollout() bool { return w.Key.Kind == v1alpha1.ArgoRollout }

// syncArgoRollout skips the rest of a reconcile in which it has evicted a Pod.
func (w *Workload) syncArgoRollout(current *revision) {
	if sets := w.updateReplicaSetStatus(); sets != w.status.replicaSets { // The status of a ReplicaSet is what wakes the controller.
		w.status.replicaSets = sets
		w.Store()
	}
	s := &w.Argo
	if s.stable == nil {
		s.stable = current
	}
	if s.current != current {
		s.current = current
		s.Phase = startingCanary
	}
	if current == s.stable {
		s.Phase = Released
	}
	if w.evict() || w.scaleReplicaSets() || w.stepRelease() {
		w.Resync()
	}
	for _, r := range w.revisions { // This loop is the ReplicaSet controller.
		pods := podsOf(w.Live(), r)
		for range int(r.replicas) - len(pods) {
			w.createReplica(r)
		}
		for ; len(pods) > int(r.replicas); pods = podsOf(w.Live(), r) {
			w.DeletePod(pods[max(0, slices.IndexFunc(pods, func(p *Pod) bool { return !p.Ready }))])
		}
	}
}

// restartAt returns spec.restartAt: older Pods are evicted. It is zero if the field is unset or in the future.
func (w *Workload) restartAt() time.Time {
	at, _ := time.Parse(time.RFC3339, w.Spec.ID.Stamp)
	if at.After(w.Cluster.Now) {
		return time.Time{}
	}
	return at
}

// evict carries out spec.restartAt. It evicts old Pods in order of name, ready or not, as long as enough Pods stay available. It does not
// start a new Pod first.
func (w *Workload) evict() (evicted bool) {
	at, err := time.Parse(time.RFC3339, w.Spec.ID.Stamp)
	switch {
	case err != nil || w.Spec.ID.Stamp == w.Argo.restartedAt:
		return false
	case !at.Before(w.Cluster.Now):
		if wait := at.Sub(w.Cluster.Now); wait < time.Hour {
			w.Cluster.After(wait, w.Resync)
		}
		return false
	case !slices.ContainsFunc(w.Pods, (*Pod).Outdated):
		w.Argo.restartedAt = w.Spec.ID.Stamp
		return false
	}
	allowed := w.evictionsAllowed()
	for _, p := range w.Live() {
		if p.Outdated() && allowed > 0 {
			w.DeletePod(p)
			allowed--
			evicted = true
		}
	}
	return evicted
}

// evictionsAllowed is maxUnavailable minus the Pods that are not ready. maxUnavailable is a quarter of the replicas, and at least one.
func (w *Workload) evictionsAllowed() int32 {
	return int32(CountReady(w.Live())) - w.Desired() + max(1, w.Spec.Replicas/4)
}

// Desired is how many Pods the workload should have. A release can add one Pod.
func (w *Workload) Desired() int32 {
	return max(w.Spec.Replicas-w.taintedNodes(), w.totalSetReplicas())
}

func (w *Workload) totalSetReplicas() (sum int32) {
	for _, r := range w.revisions {
		sum += r.replicas
	}
	return sum
}

// targetReplicas is how many Pods a revision has at the end of the current step.
func (w *Workload) targetReplicas(r *revision) int32 {
	s := w.Argo
	canary := w.Spec.Replicas
	stable := int32(0)
	switch s.Phase {
	case startingCanary, PausedAtCanary:
		canary = min(1, w.Spec.Replicas)
		stable = max(canary, w.Spec.Replicas-1)
	case Aborted:
		canary = 0
		stable = w.Spec.Replicas
	case Released, Promoted:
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
func (w *Workload) scaleReplicaSets() bool {
	live := w.Live()
	for _, r := range w.revisions {
		spare := CountReady(live) > int(w.Spec.Replicas) || CountReady(podsOf(live, r)) < int(r.replicas)
		if r.replicas > w.targetReplicas(r) && spare {
			r.replicas--
			return true
		}
	}
	for _, r := range []*revision{w.Argo.stable, w.Argo.current} {
		if surge := w.Spec.Replicas + 1 - w.totalSetReplicas(); r.replicas < w.targetReplicas(r) && surge > 0 {
			r.replicas = min(w.targetReplicas(r), r.replicas+surge)
			return true
		}
	}
	return false
}

// scaled reports whether every ReplicaSet has its target number of ready Pods.
func (w *Workload) scaled() bool {
	live := w.Live()
	return !slices.ContainsFunc(w.revisions, func(r *revision) bool {
		return r.replicas != w.targetReplicas(r) || CountReady(podsOf(live, r)) != int(r.replicas)
	})
}

func (w *Workload) stepRelease() bool {
	s := &w.Argo
	if !s.Phase.inProgress() || !w.scaled() {
		return false
	}
	if s.Phase == startingCanary {
		s.Phase = PausedAtCanary
	} else {
		s.stable = s.current
		s.Phase = Released
	}
	return true
}

// SetReleasePhase promotes or aborts the release in progress, as a user does.
func (w *Workload) SetReleasePhase(next releasePhase) {
	if w.Argo.Phase == Released || w.Argo.Phase == next {
		return
	}
	w.Argo.Phase = next
	w.completed = false
	w.Cluster.Logf("%s: a user sets the release to %s", w.Key, next)
	w.Store()
	w.Resync()
}

func (p releasePhase) String() string {
	return [...]string{"released", "starting its canary", "paused at its canary", "promoted", "aborted"}[p]
}

// argoStatus is the state of the controller of Argo Rollouts.
type argoStatus struct {
	stable, current *revision
	Phase           releasePhase
	restartedAt     string
}

// activeRevisions returns the revisions from which an evicted Pod of a Rollout could be recreated.
func (w *Workload) activeRevisions() []*revision {
	return slices.DeleteFunc(slices.Clone(w.revisions), func(r *revision) bool { return r.replicas == 0 })
}

// RunningRevisions counts the revisions of a Rollout that have Pods.
func (w *Workload) RunningRevisions() int { return len(w.activeRevisions()) }
