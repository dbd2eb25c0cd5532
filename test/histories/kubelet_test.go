package histories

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
func (p *pod) admit() {
	s := p.layout()
	for _, name := range s.containers() {
		p.containers = append(p.containers, &container{
			containerState: containerState{name: name, waitingReason: "ContainerCreating"},
			isInit:         slices.Contains(s.inits, name), sidecar: slices.Contains(s.sidecars, name), fragile: p.ordinal == p.w.fragile,
		})
	}
	p.startedAt = p.w.c.now
	for _, name := range s.sources() {
		p.fetch(name)
	}
	p.publishStatus()
	p.mount()
}

// mount writes the volumes, as soon as all sources and keys that they require exist.
func (p *pod) mount() {
	if slices.ContainsFunc(p.layout().uses, func(u use) bool { return u.files() && !p.fetch(u.source).satisfies(u) }) {
		p.after(mountRetryInterval, p.mount)
		return
	}
	p.volumes = map[sourceref.Source]content{}
	p.refreshVolumes()
	p.sync()
}

// refreshVolumes updates the mounted files. If a required source was deleted, its old files stay.
func (p *pod) refreshVolumes() {
	for _, u := range p.layout().uses {
		if current := p.fetch(u.source); u.files() && current.satisfies(u) {
			p.volumes[u.source] = current
		}
	}
}

// publishStatus writes the status of the containers.
func (p *pod) publishStatus() {
	if !slices.EqualFunc(p.containers, p.published, func(k *container, shown containerState) bool { return k.containerState == shown }) {
		p.published = nil
		for _, k := range p.containers {
			p.published = append(p.published, k.containerState)
		}
	}
	p.probe()
}

// sync is one sync of the Pod.
func (p *pod) sync() {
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
func (p *pod) periodicSync() {
	if p.syncing {
		p.periodicSyncDue = true
		return
	}
	p.sync()
}

// finishSync ends a sync, and schedules the next sync if one is pending.
func (p *pod) finishSync() {
	p.syncing = false
	switch {
	case p.syncPending:
		p.after(0, p.sync)
	case p.periodicSyncDue:
		p.after(p.w.timing.refresh, p.periodicSync)
	}
	p.syncPending = false
	p.periodicSyncDue = false
}

// toStart lists the containers that are down or hung. The list ends at an init container or a sidecar, because the next container waits for
// it.
func (p *pod) toStart() []*container {
	var down []*container
	for _, k := range p.containers {
		inTurn := k.isInit || k.sidecar
		switch {
		case k.hung:
			down = append(down, k)
		case k.completed, k.running && !k.isInit:
		case k.running, inTurn && p.w.c.now.Before(k.backOffUntil):
			return down
		case inTurn:
			return append(down, k)
		case !p.w.c.now.Before(k.backOffUntil):
			down = append(down, k)
		}
	}
	return down
}

// startEach starts containers one after another. Nothing else happens for the Pod meanwhile.
func (p *pod) startEach(down []*container) {
	if len(down) == 0 {
		p.finishSync()
		return
	}
	if p.revision.id.imageMissing {
		p.failPull(down)
		return
	}
	k := down[0]
	next := func() { p.startEach(down[1:]) }
	p.kill(k, func() { p.pull(k, func() { p.create(k, next) }) })
}

// kill waits for the grace period of a hung container.
func (p *pod) kill(k *container, then func()) {
	if !k.hung {
		then()
		return
	}
	p.after(p.w.timing.kill, func() {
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

func (p *pod) pull(k *container, then func()) {
	if k.pulled && !p.revision.id.pullsAlways() {
		then()
		return
	}
	takes := p.w.timing.pull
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
func (p *pod) create(k *container, then func()) {
	environment, resolved := p.resolve(k)
	if !resolved {
		k.waitingReason = "CreateContainerConfigError"
		p.after(mountRetryInterval, p.sync)
		then()
		return
	}
	p.w.c.after(p.w.timing.create, func() {
		if p.gone || p.onLostNode() {
			return
		}
		p.start(k, slices.Concat(environment, p.files(k), p.w.readFromAPI(k)))
		if k.isInit {
			then()
			return
		}
		p.after(p.w.timing.postStart, then)
	})
}

// resolve reads the environment of a container. It returns false if a required source or key is missing.
func (p *pod) resolve(k *container) ([]containerRead, bool) {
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
func (p *pod) files(k *container) []containerRead {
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
func (p *pod) start(k *container, reads []containerRead) {
	c := p.w.c
	restarts := k.restarts
	k.started = c.now
	k.running = true
	k.waitingReason = ""
	k.reads = reads
	c.logf("%s: container %s of %s starts, revision %s", p.w.key, k.name, p.name, p.revision.name)
	c.trace.containerStarted(p, k)
	p.after(statusDelay, p.sync)
	p.crashOnBadContent(k)
	if k.isInit {
		p.after(p.w.timing.initContainer, func() {
			if k.running && k.restarts == restarts {
				k.running = false
				k.completed = true
				k.finished = c.now
				p.sync()
			}
		})
		return
	}
	p.after(p.w.timing.startup, func() {
		k.serving = k.serving || k.restarts == restarts
		p.probe()
	})
}

// probe makes the Pod ready once all containers serve and the status shows them.
func (p *pod) probe() {
	serves := func(k *container, shown containerState) bool {
		up := k.serving && !k.hung
		working := k.completed || up
		return k.containerState == shown && working
	}
	switch {
	case p.ready || p.probing || p.onLostNode() || !slices.EqualFunc(p.containers, p.published, serves):
	case p.w.timing.stuck:
		p.probeAfter(time.Minute)
	case p.misconfigured():
	default:
		p.setReady(true)
	}
}
