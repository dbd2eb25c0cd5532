package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Delays that are the same for all Pods.
const (
	scheduling = 130 * time.Millisecond
	retryMount = 2 * time.Second
	grace      = 30 * time.Second
	// remounting is how long it takes to bring files up to date. Containers are started beside that.
	remounting = 150 * time.Millisecond
	// noticing is how long the kubelet takes to see that a container has started.
	noticing = 200 * time.Millisecond
	// backOff is the pause before a container that goes on crashing is started again.
	backOff = 10 * time.Second
)

// pod is a Pod, with what its containers have really read.
type pod struct {
	w        *workload
	name     string
	revision *revision
	ordinal  int
	created  time.Time
	// deleted Pods run on until they are gone.
	deleted   bool
	deletedAt time.Time
	ready     bool
	readyAt   time.Time
	// startedAt is when the kubelet took it up, zero before. Its volumes were written then or later.
	startedAt  time.Time
	volumes    map[deps.Source]content
	containers []*container
	// pulledAt is when an image was last pulled for it.
	pulledAt time.Time

	// busy is true while the kubelet starts containers. The next sync follows at once if something happened meanwhile,
	// or after the usual time if a periodic sync was due.
	busy, happened, due bool
}

// container is the present run of a container.
type container struct {
	name    string
	initial bool // an init container that ends
	sidecar bool
	// started and finished bound the last run, formerly the one before.
	started, finished time.Time
	formerly          [2]time.Time
	running           bool
	ended             bool
	restarts          int32
	pulled            bool
	// waitsUntil is when it may be started again.
	waitsUntil time.Time
	reads      []reading
}

// reading is what a container has read by one use.
type reading struct {
	use use
	content
	// at is when the content came from the API server. For files, that is before the container started.
	at time.Time
}

func (p *pod) shape() shape { return shapes[p.revision.id.shape] }

func (p *pod) after(d time.Duration, do func()) {
	p.w.c.after(d, func() {
		if !p.deleted {
			do()
		}
	})
}

func (w *workload) createPod(r *revision, ordinal int) {
	p := &pod{w: w, name: w.key.name + "-" + w.c.id(), revision: r, ordinal: ordinal, created: w.c.now}
	w.pods = append(w.pods, p)
	w.unkept = true
	p.after(scheduling, p.takeUp)
}

func (w *workload) deletePod(p *pod) {
	if p.deleted {
		return
	}
	p.deleted, p.deletedAt, p.ready, p.w.unkept = true, w.c.now, false, true
	w.lostAt = w.c.now
	w.c.after(w.pace.stop, func() {
		w := p.w
		w.pods, w.unkept = slices.DeleteFunc(w.pods, func(other *pod) bool { return other == p }), true
		w.resync()
	})
}

// takeUp is the kubelet seeing the Pod for the first time.
func (p *pod) takeUp() {
	p.startedAt, p.w.unkept = p.w.c.now, true
	p.mount()
}

// mount writes the volumes, as soon as all that they need exists.
func (p *pod) mount() {
	s, c := p.shape(), p.w.c
	if slices.ContainsFunc(s.uses, func(u use) bool { return u.files() && !c.provides(u) }) {
		p.after(retryMount, p.mount)
		return
	}
	p.volumes = map[deps.Source]content{}
	for _, u := range s.uses {
		if u.files() {
			p.volumes[u.source] = c.content(u.source)
		}
	}
	for _, name := range s.containers() {
		p.containers = append(p.containers, &container{
			name: name, initial: slices.Contains(s.inits, name), sidecar: slices.Contains(s.sidecars, name),
		})
	}
	p.look()
}

// look is one sync of the Pod by the kubelet. It refreshes the files and starts the containers in turn.
func (p *pod) look() {
	if p.busy {
		p.happened = true
		return
	}
	p.busy = true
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

// toStart lists the containers that are down: an init container or a sidecar by itself, since the next one waits for it.
func (p *pod) toStart() []*container {
	var down []*container
	for _, k := range p.containers {
		inTurn := k.initial || k.sidecar
		switch {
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

// startEach starts containers, each after its image was pulled. Nothing else happens for the Pod meanwhile.
func (p *pod) startEach(down []*container) {
	if len(down) == 0 {
		p.rest()
		return
	}
	next := func() {
		if !p.start(down[0]) {
			p.after(retryMount, p.look)
		}
		p.startEach(down[1:])
	}
	if down[0].pulled && !p.revision.id.pullsAlways() {
		next()
		return
	}
	p.after(p.w.pace.pull, func() {
		down[0].pulled, p.pulledAt = true, p.w.c.now
		next()
	})
}

// rest ends a look.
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

// start runs a container if what its environment needs exists: it reads the environment now, and the files as they are.
func (p *pod) start(k *container) bool {
	c := p.w.c
	var reads []reading
	for _, u := range p.shape().uses {
		switch {
		case u.container != "" && u.container != k.name:
		case u.files():
			files := p.volumes[u.source]
			reads = append(reads, reading{use: u, content: files, at: files.readAt})
		case !c.provides(u):
			return false
		default:
			reads = append(reads, reading{use: u, content: c.content(u.source), at: c.now})
		}
	}
	k.started, k.running, k.reads, p.w.unkept = c.now, true, reads, true
	c.judge.tell("%s: container %s of %s starts, revision %s", p.w.key, k.name, p.name, p.revision.name)
	run := k.restarts
	switch {
	case k.initial:
		p.after(p.w.pace.initial, func() {
			if k.running && k.restarts == run {
				k.running, k.ended, k.finished, p.w.unkept = false, true, c.now, true
				p.look()
			}
		})
	case k.sidecar:
		p.after(noticing, p.look)
	}
	p.after(p.w.pace.boot, p.boot)
	return true
}

func (p *pod) boot() {
	switch {
	case p.ready || slices.ContainsFunc(p.containers, func(k *container) bool { return !k.running && !k.ended }):
	case p.w.pace.stuck:
		p.after(time.Minute, p.boot)
	default:
		p.ready, p.readyAt = true, p.w.c.now
		p.w.resync()
	}
}

// crash lets a container die. It runs again in its Pod, at once for the first time.
func (p *pod) crash(k *container) {
	if !k.running || p.deleted {
		return
	}
	k.running, k.formerly, p.ready, p.w.unkept = false, [2]time.Time{k.started, p.w.c.now}, false, true
	k.restarts++
	p.w.lostAt = p.w.c.now
	if k.restarts > 1 {
		k.waitsUntil = p.w.c.now.Add(backOff)
		p.after(backOff, p.look)
	}
	p.w.resync()
	p.look()
}

// refresh brings the files up to date. A required source that is gone leaves the old ones.
func (p *pod) refresh() {
	for _, u := range p.shape().uses {
		if u.files() && p.w.c.provides(u) {
			p.volumes[u.source] = p.w.c.content(u.source)
		}
	}
}
