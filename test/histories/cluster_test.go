package histories

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The namespace of most workloads, and KICK's own.
const namespace, kickNamespace = "shop", "kick-system"

// cluster is the simulated cluster. Its clock is the actual time.
type cluster struct {
	now        time.Time
	eventQueue []scheduledEvent
	counter    int
	watcher    watcher

	objects   store
	sources   map[sourceref.Source]*source
	history   map[sourceref.Source][]change
	workloads map[workloadKey]*workload
	owners    map[workloadKey]fluxState
	// nodes holds the nodes by name. nodeCount includes the deleted ones.
	nodes     map[string]*node
	nodeCount int
	// forbidsNodes is true if nobody may read nodes.
	forbidsNodes bool
	// chart is the release of Helm, nil for none.
	chart *chart
	// jobs holds the Pods of Jobs that are running.
	jobs []*jobPod
	// sourceVersions holds the write of a source for each resourceVersion.
	sourceVersions map[string]sourceVersion
	// fieldManager is the field manager of the next write of a source.
	fieldManager string
	// immutable holds the sources that are immutable.
	immutable map[sourceref.Source]bool
	// An application that is not restarted exits after exitDelay if it starts before refusesLoginsUntil.
	refusesLoginsUntil time.Time
	// countsTerminating is true if the status of a Deployment counts terminating Pods.
	countsTerminating bool
	// kubeletLag is how far the caches of the kubelets are behind.
	kubeletLag time.Duration
	// binaryKey is the key that ConfigMaps have in binaryData, empty for none.
	binaryKey string

	// nodeReads counts how often a node was read.
	nodeReads int
	podPages  podPages
	journal
	trace *tracer
}

// watcher is the software that runs in the cluster. The cluster knows nothing else of it.
type watcher interface {
	// ObjectChanged is called for each write to the API server. The object is nil if it was deleted.
	ObjectChanged(address, client.Object)
	// PodRemoved is called when a Pod is gone. The API server renders Pods on demand, so ObjectChanged shows none.
	PodRemoved(*pod)
	// FluxChanged is called when the Kustomization or HelmRelease of a workload has a new state.
	FluxChanged(workloadKey, fluxState)
	// RolloutObject converts an Argo Rollout to the Go type in which the watcher reads it from the API server.
	RolloutObject(rollout) client.Object
}

// newCluster returns an empty cluster.
func newCluster(t reporter, w watcher) *cluster {
	c := &cluster{
		now: startTime, watcher: w, journal: journal{t: t}, objects: store{},
		sources: map[sourceref.Source]*source{}, history: map[sourceref.Source][]change{}, immutable: map[sourceref.Source]bool{},
		workloads: map[workloadKey]*workload{}, owners: map[workloadKey]fluxState{},
		sourceVersions: map[string]sourceVersion{}, fieldManager: firstManager, nodes: map[string]*node{},
	}
	c.trace = newTracer(c)
	return c
}

// nextID returns the next number for a resourceVersion, a UID or a name.
func (c *cluster) nextID() string {
	c.counter++
	return strconv.Itoa(c.counter)
}

func (c *cluster) sortedWorkloads() []*workload {
	return slices.SortedFunc(maps.Values(c.workloads), func(a, b *workload) int { return cmp.Compare(a.key.name, b.key.name) })
}
