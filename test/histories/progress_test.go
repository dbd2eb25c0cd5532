package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// writeStatus counts the Pods, and tells the watchers if something has changed.
func (w *workload) writeStatus(present *revision) {
	live := w.live()
	status := w.status
	status.observed = w.generation
	status.desired, status.replicas = w.desired(), int32(len(live))
	if w.key.kind == v1alpha1.StatefulSet {
		status.replicas = int32(len(w.pods)) // Those that are being deleted count, too.
	}
	fresh := of(live, present)
	status.updated, status.ready = int32(len(fresh)), int32(countReady(live))
	status.terminating, status.misscheduled = 0, 0
	for _, p := range w.pods {
		if p.deleted && w.key.kind == v1alpha1.Deployment && w.c.countsTerminating {
			status.terminating++
		}
		if p.ordinal >= int(w.spec.replicas) && w.key.kind == v1alpha1.DaemonSet {
			status.misscheduled++
		}
	}
	status.currentReplicas, status.sets = 0, w.countSets()
	for _, p := range live {
		if p.revision.name == status.currentRevision {
			status.currentReplicas++
		}
	}
	if status.updated > w.status.updated || status.ready > w.status.ready {
		status.failedAt = time.Time{}
	}
	w.syncedAt = w.c.now
	w.step()
	if present != nil && w.rolledOut(live, fresh) {
		if !w.completed {
			w.completedAt = w.c.now
		}
		w.completed, status.failedAt = true, time.Time{}
	}
	if status != w.status {
		w.status = status
		w.c.judge.tell("%s: %d of %d, %d updated, %d ready, complete %v%s",
			w.key, status.replicas, status.desired, status.updated, status.ready, w.completed, status.sets)
		w.moved()
	}
}

func (w *workload) progress() rollout.Progress {
	live := w.live()
	fresh := slices.DeleteFunc(slices.Clone(live), (*pod).outdated)
	return rollout.Progress{Replaced: int32(len(fresh)), Available: int32(countReady(fresh)), Remaining: int32(len(live) - len(fresh))}
}

// step notes the progress of the rollout.
func (w *workload) step() {
	now := w.progress()
	if now.Replaced > w.steps.Replaced || now.Available > w.steps.Available {
		w.steppedAt = w.c.now
	}
	if now.Remaining < w.steps.Remaining {
		w.shrunkAt = w.c.now
	}
	if w.leavesAfter(w.c.now) {
		w.leftAt = w.c.now
	}
	w.steps = w.steps.Furthest(now)
}

// leavesAfter reports whether an old Pod is shutting down, with a grace period that ends after the given time.
func (w *workload) leavesAfter(at time.Time) bool {
	return slices.ContainsFunc(w.pods, func(p *pod) bool {
		return p.deleted && p.outdated() && p.deletedAt.Add(grace).After(at)
	})
}

// rolledOut is the truth about the rollout of the present template.
func (w *workload) rolledOut(live, fresh []*pod) bool {
	if w.spec.onDelete {
		return true
	}
	if w.isRollout() {
		return w.scaled() && !w.argo.release.moves() && !slices.ContainsFunc(live, (*pod).outdated)
	}
	return len(live) == int(w.spec.replicas) && len(fresh) >= int(w.spec.replicas-w.spec.partition) && countReady(fresh) == len(fresh)
}

// atRest reports whether the present template is rolled out, all Pods are ready, and the status shows both.
func (w *workload) atRest() bool {
	live, s := w.live(), w.status
	counted := s.observed == w.generation && s.desired == w.desired() && s.replicas == s.desired && s.ready == s.desired
	return counted && w.completed && w.rolledOut(live, of(live, w.revisionOf(w.spec.id)))
}

// live are the Pods that are not being deleted.
func (w *workload) live() []*pod {
	var live []*pod
	for _, p := range w.pods {
		if !p.deleted {
			live = append(live, p)
		}
	}
	return live
}

func of(pods []*pod, r *revision) []*pod {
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
