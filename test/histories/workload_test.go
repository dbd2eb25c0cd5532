package histories

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// progressDeadline is the API's default for Deployments.
const progressDeadline = 10 * time.Minute

type workloadKey struct {
	kind v1alpha1.WorkloadKind
	name string
}

func (k workloadKey) String() string { return string(k.kind) + "/" + k.name }

// workload is a Deployment, StatefulSet, DaemonSet or Argo Rollout with everything that belongs to it.
type workload struct {
	c          *cluster
	key        workloadKey
	uid        types.UID
	generation int64
	created    time.Time
	labels     map[string]string
	spec       workloadSpec
	timing     timing
	status     workloadStatus
	argo       argoStatus
	revisions  []*revision
	pods       []*pod
	syncing    bool
	// nodes holds the node for each ordinal.
	nodes map[int]*node
	// faulty holds the ordinals whose Pods crash with any content, and fragile is the one that a defect inOnePod affects.
	faulty  map[int]bool
	fragile int
	// redirected is the value of the annotation of a redirected restart, or "".
	redirected string
	// scaledReplicas are the replicas that the controller of a Deployment has scaled its ReplicaSets for.
	scaledReplicas int32
	// parallel is the podManagementPolicy of a StatefulSet.
	parallel bool
	// scaledBy is the field manager that last wrote the replicas together with the template, at scaledAt. It is empty for none.
	scaledBy string
	scaledAt time.Time
	// stampedAt is when KICK wrote the stamp, zero if the template has no stamp or somebody else has written it since.
	stampedAt time.Time
	// controllerDown is true while the workload's controller does nothing.
	controllerDown bool

	// completed is true if the current template was rolled out once, at completedAt.
	completed   bool
	completedAt time.Time
	// readyBefore is how many Pods were ready when the template changed. At replacedAt, a rollout last had as many again and no old Pod.
	readyBefore int32
	replacedAt  time.Time
	// onRestart is called when KICK restarts the workload, unless it is nil.
	onRestart func()
}

type workloadSpec struct {
	id        templateID
	replicas  int32 // of a DaemonSet: the number of nodes
	paused    bool
	onDelete  bool
	recreate  bool
	partition int32
	// extraSource is the source that the annotation kick.dev/extra-sources names, zero for none.
	extraSource sourceref.Source
}

// workloadStatus is what the workload controller has written last.
type workloadStatus struct {
	observedGeneration                   int64
	desired, replicas, updated           int32
	ready                                int32
	terminating, misscheduled            int32
	revisionNumber                       int64
	currentRevision, updateRevision      string
	currentReplicas, progressingRevision int64
	// failedAt is when the controller reported failedRevision as failed. Both stay until another rollout makes progress.
	failedAt       time.Time
	failedRevision string
	// replicaSets summarizes the release and the ReplicaSets of a Rollout.
	replicaSets string
}

// revision is a ReplicaSet or a ControllerRevision.
type revision struct {
	name      string
	id        templateID
	template  corev1.PodTemplateSpec
	createdAt time.Time
	number    int64
	// replicas and ready count the Pods of a Rollout's ReplicaSet.
	replicas, ready int32
	// unreplaced are the Pods that have failed, and have no successor yet.
	unreplaced []*pod
}

// create creates a workload.
func (c *cluster) create(kind v1alpha1.WorkloadKind, name string, spec workloadSpec, timing timing) *workload {
	key := workloadKey{kind, name}
	w := &workload{
		c: c, key: key, uid: types.UID(c.nextID()), generation: 1, created: c.second(), labels: map[string]string{"app": "web"},
		spec: spec, timing: timing, nodes: map[int]*node{}, faulty: map[int]bool{}, fragile: fragileOrdinal(key.kind),
	}
	c.workloads[key] = w
	c.logf("%s is created as %+v", key, spec)
	if _, owned := c.owners[key]; !owned {
		c.setFluxState(key, inSync)
	}
	w.store()
	w.resync()
	return w
}

// deleteWorkload deletes a workload; its Pods, revisions and request go with it.
func (c *cluster) deleteWorkload(w *workload) {
	for _, p := range w.pods {
		p.deleted = true
		p.gone = true
	}
	c.orphan(w)
}

// orphan deletes a workload and leaves its Pods.
func (c *cluster) orphan(w *workload) {
	delete(c.workloads, w.key)
	c.logf("%s is deleted", w.key)
	c.deleteObject(address{string(w.key.kind), w.key.name})
	c.collectGarbage()
}

// adoptPods adopts the Pods and revisions of a deleted workload.
func (w *workload) adoptPods(previous *workload) {
	w.pods = previous.pods
	w.revisions = previous.revisions
	w.nodes = previous.nodes
	for _, p := range w.pods {
		p.w = w
	}
	previous.pods = nil
	w.resync()
}

// updateSpec changes the spec as a user or a tool does.
func (w *workload) updateSpec(change func(*workloadSpec)) {
	before := w.spec
	w.writeSpec(func(spec *workloadSpec) {
		if change(spec); spec.id.stamp != before.id.stamp {
			w.stampedAt = time.Time{}
		}
	})
	w.c.trace.specChanged(w, before)
}

// writeBack is a tool that writes a whole spec from an old plan, with other replicas and an earlier stamp.
func (w *workload) writeBack(manager, stamp string, replicas int32) {
	if replicas != w.spec.replicas {
		w.scaledBy = manager
		w.scaledAt = w.c.now
	}
	w.updateSpec(func(s *workloadSpec) {
		s.id.stamp = stamp
		s.replicas = replicas
	})
}

// restart applies the patch by which a manager of KICK sets the restartedAt annotation.
func (w *workload) restart(by, stamp string) {
	w.c.trace.patched(by, w)
	w.stampedAt = w.c.now
	w.writeSpec(func(s *workloadSpec) { s.id.stamp = stamp })
}

// setRedirected sets the annotation of a redirected restart. The empty value removes it.
func (w *workload) setRedirected(value string) {
	w.redirected = value
	w.store()
}

// writeSpec changes the spec as an API request does.
func (w *workload) writeSpec(change func(*workloadSpec)) {
	before := w.spec
	change(&w.spec)
	if w.spec == before {
		return
	}
	w.c.logf("%s is %+v", w.key, w.spec)
	if w.key.kind != v1alpha1.DaemonSet || before.id != w.spec.id || before.onDelete != w.spec.onDelete {
		w.generation++
	}
	if before.id != w.spec.id {
		w.completed = false
		w.readyBefore = int32(countReady(w.live()))
	}
	w.store()
	w.resync()
}

// store writes the current state of the workload to the API server, unless the workload was deleted.
func (w *workload) store() {
	if w.c.workloads[w.key] == w {
		w.c.put(w.object())
	}
}

// lackingSources lists the sources of which a Pod that is not terminating has other content than the API server.
func (w *workload) lackingSources() (lacking []sourceref.Source) {
	for _, p := range w.live() {
		for _, read := range p.reads() {
			current := w.c.content(read.use.source).data
			if current != nil && !maps.Equal(read.use.partOf(read.data), read.use.partOf(current)) {
				lacking = append(lacking, read.use.source)
			}
		}
	}
	return lacking
}

var builtinKinds = []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet}

var allKinds = append(slices.Clone(builtinKinds), v1alpha1.ArgoRollout)
