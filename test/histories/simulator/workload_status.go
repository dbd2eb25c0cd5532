package simulator

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// writeStatus counts the Pods, and tells the watchers if something has changed.
func (w *Workload) writeStatus(current *revision) {
	live := w.Live()
	if w.IsDaemonSet() {
		live = slices.DeleteFunc(live, (*Pod).OnLostNode)
	}
	status := w.status
	status.observedGeneration = w.generation
	status.desired = w.Desired()
	status.replicas = int32(len(live))
	if w.Key.Kind == v1alpha1.StatefulSet {
		status.replicas = int32(len(w.Pods)) // Terminating Pods count too.
	}
	fresh := podsOf(live, current)
	status.updated = int32(len(fresh))
	status.ready = int32(CountReady(live))
	status.terminating = 0
	status.misscheduled = 0
	for _, p := range w.Pods {
		if p.Deleted && w.Key.Kind == v1alpha1.Deployment && w.Cluster.CountsTerminating {
			status.terminating++
		}
		if unwanted := p.Ordinal >= int(w.Spec.Replicas) || p.OnLostNode(); unwanted && w.IsDaemonSet() {
			status.misscheduled++
		}
	}
	status.currentReplicas = 0
	status.replicaSets = w.updateReplicaSetStatus()
	for _, p := range live {
		if p.Revision.name == status.currentRevision {
			status.currentReplicas++
		}
	}
	if status.updated > w.status.updated || status.ready > w.status.ready {
		status.failedAt = time.Time{}
	}
	if w.replacedAllItCan(current) && !w.completed {
		w.replacedAt = w.Cluster.Now
	}
	if current != nil && w.rolledOut(live, fresh) {
		if !w.completed {
			w.CompletedAt = w.Cluster.Now
		}
		w.completed = true
		status.failedAt = time.Time{}
	}
	if status != w.status {
		w.status = status
		w.statusAt = w.Cluster.Now
		w.Cluster.Logf("%s: %d of %d, %d updated, %d ready, complete %v%s",
			w.Key, status.replicas, status.desired, status.updated, status.ready, w.completed, status.replicaSets)
		w.Store()
	}
}

// replacedAllItCan reports whether no old Pod is left on a reachable node, and as many Pods are ready as before, apart from those that
// have lost their node, have come with a new one, or have been scaled away.
func (w *Workload) replacedAllItCan(current *revision) bool {
	possible := w.Spec.Replicas
	lost := map[string]bool{}
	for _, p := range w.Pods {
		isReplica := !p.Deleted || p.identity() != ""
		switch {
		case p.OnLostNode() && isReplica:
			lost[p.identity()] = true
			possible--
		case p.Deleted:
		case p.Revision != current:
			return false
		case w.IsDaemonSet() && !p.Ready && p.Node.JoinedAt.After(current.createdAt):
			possible--
		}
	}
	var expected int32
	for _, p := range w.readyBefore {
		scaledAway := p.Ordinal >= int(w.Spec.Replicas)
		placeIsGone := scaledAway || lost[p.identity()]
		if p.identity() == "" || !placeIsGone {
			expected++
		}
	}
	return int32(CountReady(w.Pods)) >= max(1, min(expected, possible))
}

// rolledOut reports whether the rollout of the current template is actually complete.
func (w *Workload) rolledOut(live, fresh []*Pod) bool {
	if w.Spec.OnDelete {
		return true
	}
	if w.IsArgoRollout() {
		return w.scaled() && !w.Argo.Phase.inProgress() && !slices.ContainsFunc(live, (*Pod).Outdated)
	}
	return len(live) == int(w.Desired()) && len(fresh) >= int(w.Desired()-w.Spec.Partition) && CountReady(fresh) == len(fresh)
}

// fullyAvailable reports whether the current template is rolled out, all Pods are ready, and the status shows both.
func (w *Workload) fullyAvailable() bool {
	live := w.Live()
	s := w.status
	counted := s.observedGeneration == w.generation && s.desired == w.Desired() && s.replicas == s.desired && s.ready == s.desired
	return counted && w.completed && w.rolledOut(live, podsOf(live, w.revisionOf(w.Spec.ID)))
}

// Live returns the Pods that are not terminating.
func (w *Workload) Live() []*Pod {
	var live []*Pod
	for _, p := range w.Pods {
		if !p.Deleted {
			live = append(live, p)
		}
	}
	return live
}

func podsOf(pods []*Pod, r *revision) []*Pod {
	var found []*Pod
	for _, p := range pods {
		if p.Revision == r {
			found = append(found, p)
		}
	}
	return found
}

// CountReady counts the ready Pods.
func CountReady(pods []*Pod) int {
	n := 0
	for _, p := range pods {
		if p.Ready {
			n++
		}
	}
	return n
}
