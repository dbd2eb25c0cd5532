package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// The kubelet works on a Pod in syncs. It publishes the status and refreshes the volumes only at the beginning of a sync. The sync then
// lasts as long as its grace periods, pulls and hooks do.

// Delays that are the same for all Pods.
const (
	// hearing is how long the kubelet takes to learn of a Pod.
	hearing    = 20 * time.Millisecond
	retryMount = 2 * time.Second
	// remounting is how long it takes to bring files up to date. Containers are started beside that.
	remounting = 150 * time.Millisecond
	// noticing is how long the kubelet takes to see that a container has started.
	noticing = 200 * time.Millisecond
	// backOff is the pause before a container that goes on crashing is started again.
	backOff = 10 * time.Second
)

// takeUp is the kubelet seeing the Pod for the first time.
func (p *pod) takeUp() {
	s := p.shape()
	for _, name := range s.containers() {
		p.containers = append(p.containers, &container{
			run:     run{name: name, waitsFor: "ContainerCreating"},
			initial: slices.Contains(s.inits, name), sidecar: slices.Contains(s.sidecars, name),
		})
	}
	p.startedAt = p.w.c.now
	for _, name := range s.sources() {
		p.fetch(name)
	}
	p.publish()
	p.mount()
}

// mount writes the volumes, as soon as all that they need exists.
func (p *pod) mount() {
	if slices.ContainsFunc(p.shape().uses, func(u use) bool { return u.files() && !p.fetch(u.source).serves(u) }) {
		p.after(retryMount, p.mount)
		return
	}
	p.volumes = map[deps.Source]content{}
	p.refresh()
	p.look()
}

// refresh brings the files up to date. A required source that is gone leaves the old ones.
func (p *pod) refresh() {
	for _, u := range p.shape().uses {
		if present := p.fetch(u.source); u.files() && present.serves(u) {
			p.volumes[u.source] = present
		}
	}
}

// publish writes the status of the containers.
func (p *pod) publish() {
	if !slices.EqualFunc(p.containers, p.published, func(k *container, shown run) bool { return k.run == shown }) {
		p.published = nil
		for _, k := range p.containers {
			p.published = append(p.published, k.run)
		}
		p.stir()
	}
	p.probe()
}

// look is one sync of the Pod.
func (p *pod) look() {
	if p.busy {
		p.happened = true
		return
	}
	p.busy = true
	p.publish()
	p.after(remounting, p.refresh)
	p.startEach(p.toStart())
}

// routine is the periodic sync.
func (p *pod) routine() {
	if p.busy {
		p.due = true
		return
	}
	p.look()
}

// rest ends a sync.
func (p *pod) rest() {
	p.busy = false
	switch {
	case p.happened:
		p.after(0, p.look)
	case p.due:
		p.after(p.w.pace.refresh, p.routine)
	}
	p.happened, p.due = false, false
}

// toStart lists the containers that are down or hung: an init container or a sidecar by itself, since the next one waits for it.
func (p *pod) toStart() []*container {
	var down []*container
	for _, k := range p.containers {
		inTurn := k.initial || k.sidecar
		switch {
		case k.hung:
			down = append(down, k)
		case k.ended, k.running && !k.initial:
		case k.running, inTurn && p.w.c.now.Before(k.waitsUntil):
			return down
		case inTurn:
			return append(down, k)
		case !p.w.c.now.Before(k.waitsUntil):
			down = append(down, k)
		}
	}
	return down
}

// startEach starts containers one after another. Nothing else happens for the Pod meanwhile.
func (p *pod) startEach(down []*container) {
	if len(down) == 0 {
		p.rest()
		return
	}
	if p.revision.id.missing {
		p.failPull(down)
		return
	}
	k, next := down[0], func() { p.startEach(down[1:]) }
	p.kill(k, func() { p.pull(k, func() { p.create(k, next) }) })
}

// kill waits for the grace period of a hung container.
func (p *pod) kill(k *container, then func()) {
	if !k.hung {
		then()
		return
	}
	p.after(p.w.pace.kill, func() {
		if k.running {
			p.die(k)
		}
		then()
	})
}

func (p *pod) pull(k *container, then func()) {
	if k.pulled && !p.revision.id.pullsAlways() {
		then()
		return
	}
	p.after(p.w.pace.pull, func() {
		k.pulled = true
		then()
	})
}

// create resolves the environment, has the runtime start the container, and waits for the postStart hook. The runtime goes on even if the
// Pod is deleted meanwhile.
func (p *pod) create(k *container, then func()) {
	environment, resolved := p.resolve(k)
	if !resolved {
		k.waitsFor = "CreateContainerConfigError"
		p.after(retryMount, p.look)
		then()
		return
	}
	p.w.c.after(p.w.pace.create, func() {
		if p.gone {
			return
		}
		p.start(k, slices.Concat(environment, p.files(k), p.w.c.readFromAPI(k)))
		if k.initial {
			then()
			return
		}
		p.after(p.w.pace.hook, then)
	})
}

// resolve reads the environment of a container. It returns false if a required source or key is missing.
func (p *pod) resolve(k *container) ([]reading, bool) {
	var reads []reading
	for _, u := range p.shape().uses {
		if u.container != k.name || !u.environment() {
			continue
		}
		present := p.fetch(u.source)
		if !present.serves(u) {
			return nil, false
		}
		reads = append(reads, reading{u, present})
	}
	return reads, true
}

// files returns what a container finds in its volumes. A subPath that was once missing stays a directory.
func (p *pod) files(k *container) []reading {
	var reads []reading
	for _, u := range p.shape().uses {
		if u.container != k.name || !u.files() {
			continue
		}
		found := reading{u, p.volumes[u.source]}
		for _, former := range k.reads {
			if former.use == u && u.way == subPath && former.data[u.key] == "" {
				found = former
			}
		}
		reads = append(reads, found)
	}
	return reads
}

// start runs a container.
func (p *pod) start(k *container, reads []reading) {
	c, restarts := p.w.c, k.restarts
	k.started, k.running, k.waitsFor, k.reads = c.now, true, "", reads
	p.stir()
	c.judge.tell("%s: container %s of %s starts, revision %s", p.w.key, k.name, p.name, p.revision.name)
	c.judge.started(p, k)
	p.after(noticing, p.look)
	p.parse(k)
	if k.initial {
		p.after(p.w.pace.initial, func() {
			if k.running && k.restarts == restarts {
				k.running, k.ended, k.finished = false, true, c.now
				p.look()
			}
		})
		return
	}
	p.after(p.w.pace.boot, func() {
		k.booted = k.booted || k.restarts == restarts
		p.probe()
	})
}

// probe makes the Pod ready once all containers serve and the status shows them.
func (p *pod) probe() {
	serves := func(k *container, shown run) bool { return k.run == shown && (k.ended || k.booted && !k.hung) }
	switch {
	case p.ready || p.probing || !slices.EqualFunc(p.containers, p.published, serves):
	case p.w.pace.stuck:
		p.probeAfter(time.Minute)
	case p.misconfigured():
	case p.refused():
		p.probeAfter(reconnect)
	default:
		p.setReady(true)
	}
}
