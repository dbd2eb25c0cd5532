package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// resync schedules a sync of the workload controller, after the controller's delay.
func (w *workload) resync() {
	if w.syncing {
		return
	}
	w.syncing = true
	w.c.after(w.timing.controller, func() {
		w.syncing = false
		if w.c.workloads[w.key] == w && !w.controllerDown {
			w.sync()
		}
	})
}

// sync is one reconcile of the workload controller.
func (w *workload) sync() {
	if w.scalesFirst() {
		w.scale()
		w.writeStatus(nil)
		w.resync()
		return
	}
	if w.deleteBeforeRecreating() {
		w.writeStatus(w.revisionOf(w.spec.id))
		return
	}
	current := w.ensureRevision()
	switch w.key.kind {
	case v1alpha1.Deployment:
		w.syncDeployment(current)
	case v1alpha1.StatefulSet:
		w.syncStatefulSet(current)
	case v1alpha1.DaemonSet:
		w.syncDaemonSet(current)
	case v1alpha1.ArgoRollout:
		w.syncArgoRollout(current)
	}
	w.writeStatus(current)
}

// deleteBeforeRecreating deletes all old Pods of a Deployment with the strategy Recreate, and reports whether some still exist. The
// controller creates the new ReplicaSet only afterwards.
func (w *workload) deleteBeforeRecreating() (waits bool) {
	for _, p := range w.pods {
		if w.spec.recreate && !w.spec.paused && p.outdated() {
			w.deletePod(p)
			waits = true
		}
	}
	return waits
}

// scalesFirst reports whether a Deployment was scaled together with a new template. Its controller then scales what runs, and observes the
// new generation, before it creates the ReplicaSet of the template.
func (w *workload) scalesFirst() bool {
	scaled := w.scaledReplicas != w.spec.replicas
	w.scaledReplicas = w.spec.replicas
	return scaled && w.key.kind == v1alpha1.Deployment && len(w.revisions) > 0 && w.revisionOf(w.spec.id) == nil && !w.spec.paused
}

func (w *workload) scale() {
	live := w.live()
	for range int(w.spec.replicas) - len(live) {
		w.createReplica(w.runningRevision(live))
	}
	w.deleteSurplus(live)
}

// inTemplate returns the part of an ID that lies in the Pod template.
func (w *workload) inTemplate(id templateID) templateID {
	if w.isArgoRollout() {
		id.stamp = ""
	}
	return id
}

// revisionOf is the revision of a template, nil for none.
func (w *workload) revisionOf(id templateID) *revision {
	for _, r := range w.revisions {
		if r.id == w.inTemplate(id) {
			return r
		}
	}
	return nil
}

// ensureRevision finds or creates the revision of the current template. A paused Deployment gets no new revision.
func (w *workload) ensureRevision() *revision {
	var newest int64
	found := w.revisionOf(w.spec.id)
	for _, r := range w.revisions {
		newest = max(newest, r.number)
	}
	if found == nil && w.spec.paused {
		return nil
	}
	if found == nil {
		found = &revision{name: w.key.name + "-" + w.c.nextID(), id: w.inTemplate(w.spec.id), template: w.template(), createdAt: w.c.now}
		w.revisions = append(w.revisions, found)
		w.status.failedAt = time.Time{}
	}
	if w.spec.paused {
		return found
	}
	if found.number != newest || newest == 0 {
		found.number = newest + 1
	}
	if w.status.progressingRevision != found.number {
		w.status.progressingRevision = found.number
		w.watchProgress(found)
	}
	w.status.revisionNumber = found.number
	return found
}

// watchProgress fails a Deployment's rollout after its progress deadline.
func (w *workload) watchProgress(r *revision) {
	if w.key.kind != v1alpha1.Deployment {
		return
	}
	number := r.number
	w.c.after(progressDeadline, func() {
		if w.c.workloads[w.key] == w && w.status.progressingRevision == number && !w.completed && !w.spec.paused {
			w.status.failedAt = w.c.now
			w.status.failedRevision = r.name
			w.store()
		}
	})
}

func (w *workload) syncDeployment(current *revision) {
	live := w.live()
	fresh := podsOf(live, current)
	old := len(live) - len(fresh)
	switch {
	case w.spec.paused && len(live) < int(w.spec.replicas) && len(w.revisions) > 0:
		w.createReplica(w.runningRevision(live))
	case w.spec.paused:
		w.deleteSurplus(live)
		return
	case len(fresh) < int(w.spec.replicas) && len(live) < int(w.spec.replicas)+1:
		w.createReplica(current)
	case len(fresh) > int(w.spec.replicas):
		w.deletePod(fresh[len(fresh)-1])
	case old > 0 && countReady(fresh)+old > int(w.spec.replicas-w.maxUnavailable()), old > 0 && !w.oldestOther(live, current).ready:
		w.deletePod(w.oldestOther(live, current))
	default:
		return
	}
	w.resync()
}

// maxUnavailable is the default of 25%, rounded down.
func (w *workload) maxUnavailable() int32 { return w.spec.replicas / 4 }

// runningRevision returns the revision that a paused Deployment scales.
func (w *workload) runningRevision(live []*pod) *revision {
	if len(live) > 0 {
		return live[0].revision
	}
	return slices.MaxFunc(w.revisions, func(a, b *revision) int { return int(a.number - b.number) })
}

func (w *workload) deleteSurplus(live []*pod) {
	for i := int(w.spec.replicas); i < len(live); i++ {
		w.deletePod(live[i])
	}
}

// oldestOther returns a Pod of another revision. It prefers a Pod that is not ready.
func (w *workload) oldestOther(live []*pod, current *revision) *pod {
	var found *pod
	for _, p := range live {
		lessReady := found != nil && found.ready && !p.ready
		preferred := found == nil || lessReady
		if p.revision != current && preferred {
			found = p
		}
	}
	return found
}

func (w *workload) syncStatefulSet(update *revision) {
	w.status.updateRevision = update.name
	if w.status.currentRevision == "" {
		w.status.currentRevision = update.name
	}
	byOrdinal := map[int]*pod{}
	for _, p := range w.pods {
		if p.deleted && p.ordinal < int(w.spec.replicas) { // The Pod's name is taken until the Pod is gone.
			if !p.onLostNode() {
				return
			}
			byOrdinal[p.ordinal] = p
		}
	}
	for _, p := range w.live() {
		byOrdinal[p.ordinal] = p
		if p.ordinal >= int(w.spec.replicas) {
			w.deletePod(p)
		}
	}
	for ordinal := range int(w.spec.replicas) {
		p := byOrdinal[ordinal]
		if p == nil {
			w.createPod(w.statefulRevision(ordinal, update), ordinal)
			if w.parallel { // The controller does not wait for the Pod, even if the status stays the same.
				w.resync()
			}
			return
		}
		createsMore := w.parallel && len(byOrdinal) < int(w.spec.replicas)
		if !p.ready && !createsMore {
			// Pods are created in order. An old Pod that is not ready is still replaced below, unless it is broken.
			if p.revision == update || p.deleted || w.spec.onDelete || p.blocksStatefulSet() {
				return
			}
		}
	}
	if w.spec.onDelete {
		return
	}
	for ordinal := int(w.spec.replicas) - 1; ordinal >= int(w.spec.partition); ordinal-- {
		p := byOrdinal[ordinal]
		if p.revision != update {
			w.deletePod(p)
			w.resync()
			return
		}
		if !p.ready {
			return
		}
	}
	live := w.live()
	if len(podsOf(live, update)) == int(w.spec.replicas) && countReady(live) == int(w.spec.replicas) {
		w.status.currentRevision = update.name
	}
}

// statefulRevision returns the revision for a new Pod with the given ordinal.
func (w *workload) statefulRevision(ordinal int, update *revision) *revision {
	old := ordinal < int(w.spec.partition) || int64(ordinal) < w.status.currentReplicas
	if w.spec.onDelete || !old || w.status.currentRevision == update.name {
		return update
	}
	for _, r := range w.revisions {
		if r.name == w.status.currentRevision {
			return r
		}
	}
	return update
}

func (w *workload) syncDaemonSet(update *revision) {
	taken := map[int]bool{}
	for _, p := range w.pods {
		taken[p.ordinal] = true
		if p.ordinal >= int(w.spec.replicas) {
			w.deletePod(p)
		}
	}
	for node := range int(w.spec.replicas) {
		if !taken[node] && !w.nodeFor(node).down {
			w.createPod(update, node)
		}
	}
	live := w.live()
	other := w.oldestOther(live, update)
	if w.spec.onDelete || other == nil {
		return
	}
	// A Pod on a node that is down uses up maxUnavailable, although the status does not count that node.
	allAvailable := countReady(live) >= int(w.desired()) && !slices.ContainsFunc(w.pods, (*pod).onLostNode)
	if allAvailable || !other.ready {
		w.deletePod(other)
		w.resync()
	}
}
