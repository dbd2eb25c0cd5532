package simulator

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// This file simulates the kubelet, which works on a Pod in syncs. It publishes the status and refreshes the volumes only at the beginning
// of a sync. The sync then lasts as long as its grace periods, pulls and hooks do.

// Delays that are the same for all Pods.
const (
	// kubeletDelay is how long the kubelet takes to learn of a Pod.
	kubeletDelay       = 20 * time.Millisecond
	mountRetryInterval = 2 * time.Second
	// volumeRefreshDelay is how long the kubelet takes to update mounted files. Containers start in parallel with that.
	volumeRefreshDelay = 150 * time.Millisecond
	// statusDelay is how long the kubelet takes to see that a container has started.
	statusDelay = 200 * time.Millisecond
	// backOff is the delay before a container that keeps crashing is started again.
	backOff = 10 * time.Second
)

// admit runs when the kubelet first sees the Pod.
func (p *Pod) admit() {
	s := p.layout()
	for _, name := range s.containers() {
		p.Containers = append(p.Containers, &Container{
			name: name, waitingReason: "ContainerCreating",
			isInit: slices.Contains(s.inits, name), sidecar: slices.Contains(s.sidecars, name),
			fragile: p.Ordinal == p.Workload.Fragile,
		})
	}
	p.startedAt = p.Workload.Cluster.Now
	for _, name := range s.Sources() {
		p.fetch(name)
	}
	p.publishStatus()
	p.mount()
}

// mount writes the volumes, as soon as all sources and keys that they require exist.
func (p *Pod) mount() {
	if slices.ContainsFunc(p.layout().uses, func(u use) bool { return u.files() && !p.fetch(u.source).satisfies(u) }) {
		p.after(mountRetryInterval, p.mount)
		return
	}
	p.volumes = map[sourceref.Source]content{}
	p.refreshVolumes()
	p.sync()
}

// refreshVolumes updates the mounted files. If a required source was deleted, its old files stay.
func (p *Pod) refreshVolumes() {
	for _, u := range p.layout().uses {
		if current := p.fetch(u.source); u.files() && current.satisfies(u) {
			p.volumes[u.source] = current
		}
	}
}

// publishStatus writes the status of the containers.
func (p *Pod) publishStatus() {
	if !slices.EqualFunc(p.Containers, p.published, func(k *Container, shown containerState) bool { return k.containerState == shown }) {
		p.published = nil
		for _, k := range p.Containers {
			p.published = append(p.published, k.containerState)
		}
	}
	p.probe()
}

// sync is one sync of the Pod.
func (p *Pod) sync() {
	if p.syncing {
		p.syncPending = true
		return
	}
	p.syncing = true
	p.publishStatus()
	p.after(volumeRefreshDelay, p.refreshVolumes)
	p.startEach(p.toStart())
}

// periodicSync runs a sync, or marks one as due if a sync is running.
func (p *Pod) periodicSync() {
	if p.syncing {
		p.periodicSyncDue = true
		return
	}
	p.sync()
}

// finishSync ends a sync, and schedules the next sync if one is pending.
func (p *Pod) finishSync() {
	p.syncing = false
	switch {
	case p.syncPending:
		p.after(0, p.sync)
	case p.periodicSyncDue:
		p.after(p.Workload.Timing.Refresh, p.periodicSync)
	}
	p.syncPending = false
	p.periodicSyncDue = false
}

// toStart lists the containers that are down or hung. The list ends at an init container or a sidecar, because the next container waits for
// it.
func (p *Pod) toStart() []*Container {
	var down []*Container
	for _, k := range p.Containers {
		inTurn := k.isInit || k.sidecar
		switch {
		case k.hung:
			down = append(down, k)
		case k.completed, k.running && !k.isInit:
		case k.running, inTurn && p.Workload.Cluster.Now.Before(k.backOffUntil):
			return down
		case inTurn:
			return append(down, k)
		case !p.Workload.Cluster.Now.Before(k.backOffUntil):
			down = append(down, k)
		}
	}
	return down
}

// startEach starts containers one after another. Nothing else happens for the Pod meanwhile.
func (p *Pod) startEach(down []*Container) {
	if len(down) == 0 {
		p.finishSync()
		return
	}
	if p.Revision.ID.ImageMissing {
		p.failPull(down)
		return
	}
	k := down[0]
	next := func() { p.startEach(down[1:]) }
	p.kill(k, func() { p.pull(k, func() { p.create(k, next) }) })
}

// kill waits for the grace period of a hung container.
func (p *Pod) kill(k *Container, then func()) {
	if !k.hung {
		then()
		return
	}
	p.after(p.Workload.Timing.Kill, func() {
		if k.running {
			p.terminate(k)
		}
		if !p.gone {
			then()
		}
	})
}

// unthrottledPulls is how many Pods in a row can fail before the registry limits their pulls. A ReplicaSet has no back-off, so hours with
// bad content would otherwise take thousands of Pods.
const unthrottledPulls = 30

func (p *Pod) pull(k *Container, then func()) {
	if k.pulled && !p.Revision.ID.pullsAlways() {
		then()
		return
	}
	takes := p.Workload.Timing.Pull
	if p.endsWith(k) && p.failedPredecessors >= unthrottledPulls {
		takes = maxBackOff
	}
	p.after(takes, func() {
		k.pulled = true
		then()
	})
}

// create resolves the environment, has the runtime start the container, and waits for the postStart hook. The runtime goes on even if the
// Pod is deleted meanwhile.
func (p *Pod) create(k *Container, then func()) {
	environment, resolved := p.resolve(k)
	if !resolved {
		k.waitingReason = "CreateContainerConfigError"
		p.after(mountRetryInterval, p.sync)
		then()
		return
	}
	p.Workload.Cluster.After(p.Workload.Timing.Create, func() {
		if p.gone || p.OnLostNode() {
			return
		}
		p.start(k, slices.Concat(environment, p.files(k), p.Workload.readFromAPI(k)))
		if k.isInit {
			then()
			return
		}
		p.after(p.Workload.Timing.PostStart, then)
	})
}

// resolve reads the environment of a container. It returns false if a required source or key is missing.
func (p *Pod) resolve(k *Container) ([]containerRead, bool) {
	var reads []containerRead
	for _, u := range p.layout().uses {
		if u.container != k.name || !u.environment() {
			continue
		}
		current := p.fetch(u.source)
		if !current.satisfies(u) {
			return nil, false
		}
		reads = append(reads, containerRead{use: u, content: current})
	}
	return reads, true
}

// files returns what a container finds in its volumes. A subPath that was once missing stays a directory.
func (p *Pod) files(k *Container) []containerRead {
	var reads []containerRead
	for _, u := range p.layout().uses {
		if u.container != k.name || !u.files() {
			continue
		}
		found := containerRead{use: u, content: p.volumes[u.source]}
		for _, previous := range k.reads {
			if previous.use == u && u.mode == subPath && previous.data[u.key] == "" {
				found = previous
			}
		}
		reads = append(reads, found)
	}
	return reads
}

// start runs a container.
func (p *Pod) start(k *Container, reads []containerRead) {
	c := p.Workload.Cluster
	restarts := k.Restarts
	k.started = c.Now
	k.running = true
	k.waitingReason = ""
	k.reads = reads
	c.Logf("%s: container %s of %s starts, revision %s", p.Workload.Key, k.name, p.Name, p.Revision.name)
	c.Trace.containerStarted(p, k)
	p.after(statusDelay, p.sync)
	p.crashOnBadContent(k)
	if k.isInit {
		p.after(p.Workload.Timing.InitContainer, func() {
			if k.running && k.Restarts == restarts {
				k.running = false
				k.completed = true
				k.finished = c.Now
				p.sync()
			}
		})
		return
	}
	p.after(p.Workload.Timing.Startup, func() {
		k.serving = k.serving || k.Restarts == restarts
		p.probe()
	})
}

// probe makes the Pod ready once all containers serve and the status shows them.
func (p *Pod) probe() {
	serves := func(k *Container, shown containerState) bool {
		up := k.serving && !k.hung
		working := k.completed || up
		return k.containerState == shown && working
	}
	switch {
	case p.startedAt.IsZero(): // No kubelet has the Pod yet.
	case p.Ready || p.probing || p.OnLostNode() || !slices.EqualFunc(p.Containers, p.published, serves):
	case p.Workload.Timing.Stuck:
		p.probeAfter(time.Minute)
	case p.misconfigured():
	default:
		p.SetReady(true)
	}
}
