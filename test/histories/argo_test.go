package histories

import (
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The controller of Argo Rollouts. A Rollout of the model has the canary strategy with two steps: one Pod of the new template, and a pause
// that lasts until a person promotes or aborts the release. spec.restartAt is the stamp of its templateID, and makes no revision.

// release is how far the present template of a Rollout has come.
type release int

const (
	released release = iota
	startingCanary
	pausedAtCanary
	promoted
	aborted
)

// moves reports whether the release goes on without a person.
func (r release) moves() bool { return r == startingCanary || r == promoted }

func (w *workload) isRollout() bool { return w.key.kind == v1alpha1.ArgoRollout }

// syncRollout skips the rest of a reconcile in which it has evicted a Pod.
func (w *workload) syncRollout(present *revision) {
	if sets := w.countSets(); sets != w.status.sets { // The status of a ReplicaSet is what wakes the controller.
		w.status.sets = sets
		w.moved()
	}
	s := &w.argo
	if s.stable == nil {
		s.stable = present
	}
	if s.current != present {
		s.current, s.release = present, startingCanary
		s.starts = append(s.starts, releaseStart{present, w.c.now})
	}
	if present == s.stable {
		s.release = released
	}
	if w.evict() || w.scaleSets() || w.stepRelease() {
		w.resync()
	}
	for _, r := range w.revisions { // The controller of ReplicaSets.
		pods := of(w.live(), r)
		for range int(r.wanted) - len(pods) {
			w.createPod(r, 0)
		}
		for ; len(pods) > int(r.wanted); pods = of(w.live(), r) {
			w.deletePod(pods[max(0, slices.IndexFunc(pods, func(p *pod) bool { return !p.ready }))])
		}
	}
}

// restartAt is the second before which Pods are evicted. It is zero while no restart is asked for, or its time has not come.
func (w *workload) restartAt() time.Time {
	at, _ := time.Parse(time.RFC3339, w.spec.id.stamp)
	if at.After(w.c.now) {
		return time.Time{}
	}
	return at
}

// evict works off spec.restartAt. It takes old Pods by name, ready or not, as far as enough Pods stay available. It starts none ahead.
func (w *workload) evict() (evicted bool) {
	at, err := time.Parse(time.RFC3339, w.spec.id.stamp)
	switch {
	case err != nil || w.spec.id.stamp == w.argo.restartedAt:
		return false
	case !at.Before(w.c.now):
		if wait := at.Sub(w.c.now); wait < time.Hour {
			w.c.after(wait, w.resync)
		}
		return false
	case !slices.ContainsFunc(w.pods, (*pod).outdated):
		w.argo.restartedAt = w.spec.id.stamp
		return false
	}
	allowed := w.evictionsAllowed()
	for _, p := range w.live() {
		if p.outdated() && allowed > 0 {
			w.deletePod(p)
			allowed, evicted = allowed-1, true
		}
	}
	return evicted
}

// evictionsAllowed is what the unready Pods leave of maxUnavailable. That is a quarter of the replicas, and at least one.
func (w *workload) evictionsAllowed() int32 {
	return int32(countReady(w.live())) - w.desired() + max(1, w.spec.replicas/4)
}

// desired is how many Pods the workload should have. A release can add one.
func (w *workload) desired() int32 { return max(w.spec.replicas, w.wanted()) }

func (w *workload) wanted() (sum int32) {
	for _, r := range w.revisions {
		sum += r.wanted
	}
	return sum
}

// share is how many Pods a revision has at the end of the present step.
func (w *workload) share(r *revision) int32 {
	s, canary := w.argo, w.spec.replicas
	stable := int32(0)
	switch s.release {
	case startingCanary, pausedAtCanary:
		canary = min(1, w.spec.replicas)
		stable = max(canary, w.spec.replicas-1)
	case aborted:
		canary, stable = 0, w.spec.replicas
	case released, promoted:
	}
	switch r {
	case s.current:
		return canary
	case s.stable:
		return stable
	default:
		return 0
	}
}

// scaleSets moves one ReplicaSet towards its share. It surges by one Pod, and gives up a ready Pod only if enough others are ready.
func (w *workload) scaleSets() bool {
	live := w.live()
	for _, r := range w.revisions {
		spare := countReady(live) > int(w.spec.replicas) || countReady(of(live, r)) < int(r.wanted)
		if r.wanted > w.share(r) && spare {
			r.wanted--
			return true
		}
	}
	for _, r := range []*revision{w.argo.stable, w.argo.current} {
		if room := w.spec.replicas + 1 - w.wanted(); r.wanted < w.share(r) && room > 0 {
			r.wanted = min(w.share(r), r.wanted+room)
			return true
		}
	}
	return false
}

// scaled reports whether every ReplicaSet has its share of ready Pods.
func (w *workload) scaled() bool {
	live := w.live()
	return !slices.ContainsFunc(w.revisions, func(r *revision) bool {
		return r.wanted != w.share(r) || countReady(of(live, r)) != int(r.wanted)
	})
}

func (w *workload) stepRelease() bool {
	s := &w.argo
	if !s.release.moves() || !w.scaled() {
		return false
	}
	if s.release == startingCanary {
		s.release = pausedAtCanary
	} else {
		s.stable, s.release = s.current, released
	}
	return true
}

// steer promotes or aborts a release, or retries an aborted one.
func (m *machine) steer(t *rapid.T) func() {
	w, next := m.workload(t), oneOf(t, "release", promoted, promoted, aborted, startingCanary)
	return func() { w.steer(next) }
}

func (w *workload) steer(next release) {
	if w.argo.release == released || w.argo.release == next {
		return
	}
	w.argo.release, w.completed, w.bornFresh = next, false, false
	w.c.judge.tell("%s: a person sets the release to %s", w.key, next)
	w.moved()
	w.resync()
}

func (r release) String() string {
	return [...]string{"released", "starting its canary", "paused at its canary", "promoted", "aborted"}[r]
}

// argoStatus is the state of the controller of Argo Rollouts.
type argoStatus struct {
	stable, current *revision
	release         release
	restartedAt     string
	starts          []releaseStart
}

type releaseStart struct {
	revision *revision
	at       time.Time
}

// running returns the revisions from which an evicted Pod of a Rollout would return.
func (w *workload) running() []*revision {
	return slices.DeleteFunc(slices.Clone(w.revisions), func(r *revision) bool { return r.wanted == 0 })
}
