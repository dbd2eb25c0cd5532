package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// grace is the grace period of every Pod that is deleted.
const grace = 30 * time.Second

// pod is a Pod, with what its containers have really read.
type pod struct {
	w        *workload
	name     string
	revision *revision
	ordinal  int
	// bound is when the Pod came to its node, and startedAt when the kubelet took it up. Both are zero before.
	created, bound, startedAt time.Time
	// deleted Pods run on until they are gone.
	deleted, gone bool
	deletedAt     time.Time
	// watches holds what each manager does when the Pod is gone.
	watches map[*manager]func()
	// readyAt is when ready last changed.
	ready   bool
	readyAt time.Time

	volumes    map[deps.Source]content
	containers []*container
	// kept holds the immutable sources that the kubelet keeps for the Pod.
	kept map[deps.Source]content
	// published is what the kubelet has last told the API server about the containers. The kubelet replaces the slice as a whole.
	published []run

	// busy is true during a sync. The next sync follows at once if something happened meanwhile, or after the usual time if a
	// periodic sync was due.
	busy, happened, due bool
	// probing is true while a failed readiness probe waits for its next try.
	probing bool
}

// run is the part of a container that a status shows.
type run struct {
	name string
	// started and finished bound the last run, formerly the one before.
	started, finished time.Time
	formerly          [2]time.Time
	running, ended    bool
	restarts          int32
	// waitsFor is the reason of a container that is down.
	waitsFor string
}

// container is the truth about a container.
type container struct {
	run
	initial bool // an init container that ends
	sidecar bool
	pulled  bool
	// booted is true once the process can serve. A hung process has failed its liveness probe.
	booted, hung bool
	// waitsUntil is when it may be started again.
	waitsUntil time.Time
	reads      []reading
}

// reading is what a container has read by one use.
type reading struct {
	use use
	content
}

func (p *pod) shape() shape { return p.w.shapeOf(p.revision.id) }

// after runs an event later, unless the Pod is deleted by then.
func (p *pod) after(d time.Duration, do func()) {
	p.w.c.after(d, func() {
		if !p.deleted {
			do()
		}
	})
}

// stir notes that something has happened to the Pod.
func (p *pod) stir() { p.w.stirredAt = p.w.c.now }

func (w *workload) createPod(r *revision, ordinal int) {
	p := &pod{w: w, name: w.key.name + "-" + w.c.id(), revision: r, ordinal: ordinal, created: w.c.now, kept: map[deps.Source]content{}, watches: map[*manager]func(){}}
	w.pods = append(w.pods, p)
	p.stir()
	p.after(w.pace.schedule, p.bind)
}

// bind gives the Pod its node.
func (p *pod) bind() {
	p.bound = p.w.c.now
	p.stir()
	p.w.c.judge.tell("%s: Pod %s comes to its node", p.w.key, p.name)
	p.after(hearing, p.takeUp)
}

// deletePod begins the end of a Pod. The API server removes a Pod without a node at once.
func (w *workload) deletePod(p *pod) {
	if p.deleted {
		return
	}
	w.c.judge.trials.noteLasting(w)
	p.deleted, p.deletedAt, p.ready = true, w.c.now, false
	p.stir()
	w.c.judge.tell("%s: Pod %s is deleted", w.key, p.name)
	w.lost = append(w.lost, p)
	if p.bound.IsZero() {
		w.c.after(0, p.vanish)
		return
	}
	w.c.after(w.pace.stop, p.vanish)
}

func (p *pod) vanish() {
	w := p.w
	p.gone, w.pods = true, slices.DeleteFunc(w.pods, func(other *pod) bool { return other == p })
	p.stir()
	w.resync()
	for _, m := range w.c.managers {
		if gone := p.watches[m]; gone != nil {
			m.hear("Pod", gone)
		}
	}
}

// outdated reports whether the present spec of the workload replaces the Pod. For a Rollout, only spec.restartAt counts.
func (p *pod) outdated() bool {
	if p.w.isRollout() {
		return p.created.Truncate(time.Second).Before(p.w.restartAt())
	}
	return p.revision.id != p.w.spec.id
}

// cameBy reports whether the Pod came to its node before an instant or in its second.
func (p *pod) cameBy(at time.Time) bool {
	return !p.bound.IsZero() && !p.bound.Truncate(time.Second).After(at)
}

// consumes reports whether the Pod's spec names the source of a change, or its workload declares the source.
func (p *pod) consumes(t target) bool { return t.declared || len(p.shape().usesOf(t.source)) > 0 }

// setReady changes the readiness, which reaches the API server also during a sync.
func (p *pod) setReady(ready bool) {
	if p.ready != ready {
		p.w.c.judge.trials.noteLasting(p.w)
		p.ready, p.readyAt = ready, p.w.c.now
		p.stir()
		p.w.resync()
	}
}

// crash lets a container die. It runs again in its Pod, at once for the first time.
func (p *pod) crash(k *container) {
	if !k.running || p.deleted {
		return
	}
	p.die(k)
	if k.restarts > 1 {
		k.waitsUntil, k.waitsFor = p.w.c.now.Add(backOff), "CrashLoopBackOff"
		p.after(backOff, p.look)
	}
	p.look()
}

// hang lets a container fail its liveness probe. The process ignores the signal to stop.
func (p *pod) hang(k *container) {
	if !k.running || k.initial || p.deleted {
		return
	}
	p.w.c.judge.tell("%s: container %s of %s hangs", p.w.key, k.name, p.name)
	k.hung = true
	p.setReady(false)
	p.look()
}

func (p *pod) die(k *container) {
	p.w.c.judge.tell("%s: container %s of %s dies", p.w.key, k.name, p.name)
	k.running, k.booted, k.hung, k.formerly = false, false, false, [2]time.Time{k.started, p.w.c.now}
	k.restarts++
	p.stir()
	p.setReady(false)
}
