package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// writeStatus counts the Pods, and tells the watchers if something has changed.
func (w *workload) writeStatus(current *revision) {
	live := w.live()
	if w.isDaemonSet() {
		live = slices.DeleteFunc(live, (*pod).onLostNode)
	}
	status := w.status
	status.observedGeneration = w.generation
	status.desired = w.desired()
	status.replicas = int32(len(live))
	if w.key.kind == v1alpha1.StatefulSet {
		status.replicas = int32(len(w.pods)) // Terminating Pods count too.
	}
	fresh := podsOf(live, current)
	status.updated = int32(len(fresh))
	status.ready = int32(countReady(live))
	status.terminating = 0
	status.misscheduled = 0
	for _, p := range w.pods {
		if p.deleted && w.key.kind == v1alpha1.Deployment && w.c.countsTerminating {
			status.terminating++
		}
		if unwanted := p.ordinal >= int(w.spec.replicas) || p.onLostNode(); unwanted && w.isDaemonSet() {
			status.misscheduled++
		}
	}
	status.currentReplicas = 0
	status.replicaSets = w.updateReplicaSetStatus()
	for _, p := range live {
		if p.revision.name == status.currentRevision {
			status.currentReplicas++
		}
	}
	if status.updated > w.status.updated || status.ready > w.status.ready {
		status.failedAt = time.Time{}
	}
	if w.replacedAllItCan(current) && !w.completed {
		w.replacedAt = w.c.now
	}
	if current != nil && w.rolledOut(live, fresh) {
		if !w.completed {
			w.completedAt = w.c.now
		}
		w.completed = true
		status.failedAt = time.Time{}
	}
	if status != w.status {
		w.status = status
		w.c.logf("%s: %d of %d, %d updated, %d ready, complete %v%s",
			w.key, status.replicas, status.desired, status.updated, status.ready, w.completed, status.replicaSets)
		w.store()
	}
}

// replacedAllItCan reports whether no old Pod is left on a reachable node, and as many Pods are ready as before, apart from those that
// have lost their node or have come with a new one.
func (w *workload) replacedAllItCan(current *revision) bool {
	expected := min(w.readyBefore, w.spec.replicas)
	possible := w.spec.replicas
	for _, p := range w.pods {
		isReplica := !p.deleted || p.identity() != ""
		switch {
		case p.onLostNode() && isReplica:
			possible--
		case p.deleted:
		case p.revision != current:
			return false
		case w.isDaemonSet() && !p.ready && p.node.joinedAt.After(current.createdAt):
			possible--
		}
	}
	return int32(countReady(w.pods)) >= max(1, min(expected, possible))
}

// rolledOut reports whether the rollout of the current template is actually complete.
func (w *workload) rolledOut(live, fresh []*pod) bool {
	if w.spec.onDelete {
		return true
	}
	if w.isArgoRollout() {
		return w.scaled() && !w.argo.phase.inProgress() && !slices.ContainsFunc(live, (*pod).outdated)
	}
	return len(live) == int(w.desired()) && len(fresh) >= int(w.desired()-w.spec.partition) && countReady(fresh) == len(fresh)
}

// fullyAvailable reports whether the current template is rolled out, all Pods are ready, and the status shows both.
func (w *workload) fullyAvailable() bool {
	live := w.live()
	s := w.status
	counted := s.observedGeneration == w.generation && s.desired == w.desired() && s.replicas == s.desired && s.ready == s.desired
	return counted && w.completed && w.rolledOut(live, podsOf(live, w.revisionOf(w.spec.id)))
}

// live returns the Pods that are not terminating.
func (w *workload) live() []*pod {
	var live []*pod
	for _, p := range w.pods {
		if !p.deleted {
			live = append(live, p)
		}
	}
	return live
}

func podsOf(pods []*pod, r *revision) []*pod {
	var found []*pod
	for _, p := range pods {
		if p.revision == r {
			found = append(found, p)
		}
	}
	return found
}

func countReady(pods []*pod) int {
	n := 0
	for _, p := range pods {
		if p.ready {
			n++
		}
	}
	return n
}
