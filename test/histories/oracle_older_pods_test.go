package histories

import (
	"maps"
	"slices"
	"time"
)

// freshDespiteAge reports whether the trust or logic says that a Pod carries a change although it came to its node before. KICK has to follow the
// logic only if it has read each of the contents concerned.
func (o *oracle) freshDespiteAge(p *pod, t target) bool {
	return o.trusted(p.w, t) || o.waitedForSource(p, t) || o.unaffectedByRevert(p, t)
}

// readEveryVersion reports whether every manager that learned of a change had read the content before it, and read no later one.
func (o *oracle) readEveryVersion(t target, version int) bool {
	return !slices.ContainsFunc(o.readsOfChange(t.source, version), func(s sourceRead) bool { return s.previous != version-1 || s.version != version })
}

// waitedForSource reports whether each reader of the Pod requires a source or key that did not exist before the change.
func (o *oracle) waitedForSource(p *pod, t target) bool {
	if t.isExtraSource || !o.readEveryVersion(t, t.version) || !o.c.removedAt[t.source].IsZero() {
		return false
	}
	if t.version == 0 && o.latestTimestamp(t).After(t.at) {
		return false // A later write has hidden that the content is as old as the source.
	}
	return !slices.ContainsFunc(p.layout().usesOf(t.source), func(u use) bool {
		key := u.requiredKey()
		existed := slices.ContainsFunc(o.c.history[t.source][:t.version], func(c change) bool { return key == "" || c.data[key] != "" })
		return !u.required() || existed || key != "" && t.data[key] == ""
	})
}

// previousVersionsKept is how many changes back KICK has to recognize content.
const previousVersionsKept = 3

// unaffectedByRevert reports whether the change brings back the content with which the Pod came, and its containers have run since before that
// content left.
func (o *oracle) unaffectedByRevert(p *pod, t target) bool {
	history := o.c.history[t.source]
	for left := t.version - 1; left >= max(1, t.version+1-previousVersionsKept) && o.readEveryVersion(t, left) && o.readEveryVersion(t, t.version); left-- {
		previous := target{source: t.source, version: left - 1, change: history[left-1]}
		startedLater := func(k *container) bool { return k.started.Add(tolerance + 2*time.Second).After(history[left].at) }
		if maps.Equal(previous.data, t.data) && !p.scheduledBy(o.latestTimestamp(previous)) && p.ready && !slices.ContainsFunc(p.containers, startedLater) {
			return !o.c.immutable[t.source]
		}
	}
	return false
}
