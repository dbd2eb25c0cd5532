package histories

import (
	"maps"
	"slices"
	"time"
)

// freshDespiteAge reports whether a Pod that was scheduled before a change is still up to date: by adoption, because it waited for the
// source, or after a revert. KICK has to recognize the last two cases only if it has read each version involved.
func (o *oracle) freshDespiteAge(p *pod, t target) bool {
	return o.trusted(p.w, t) || o.waitedForSource(p, t) || o.unaffectedByRevert(p, t)
}

// readEveryVersion reports whether every manager that learned of a change had read the content before it, and read no later content.
func (o *oracle) readEveryVersion(t target, version int) bool {
	skips := func(s sourceRead) bool { return s.previous != version-1 || s.version != version }
	return !slices.ContainsFunc(o.readsOfChange(t.source, version), skips)
}

// waitedForSource reports whether each of the Pod's uses of the source requires it, and the change created it. For an added key, KICK
// also needs to have watched the write, so only a scenario demands that case.
func (o *oracle) waitedForSource(p *pod, t target) bool {
	if t.isExtraSource || t.version > 0 || !o.readEveryVersion(t, t.version) || !o.c.removedAt[t.source].IsZero() {
		return false
	}
	if o.latestTimestamp(t).After(t.at) {
		return false // A later write has hidden that the content is as old as the source.
	}
	return !slices.ContainsFunc(p.layout().usesOf(t.source), func(u use) bool {
		key := u.requiredKey()
		stillMissing := key != "" && t.data[key] == ""
		return !u.required() || stillMissing
	})
}

// previousVersionsKept is the number of changes after which KICK still has to recognize a revert.
const previousVersionsKept = 3

// unaffectedByRevert reports whether the change reverts to the content with which the Pod was scheduled, and the Pod's containers have been
// running since before that content was replaced.
func (o *oracle) unaffectedByRevert(p *pod, t target) bool {
	if p.scheduledBy(o.c.unreadUntil[t.source].Add(time.Second)) {
		return false // The Pod may have started with a version that had expired when KICK asked for it.
	}
	history := o.c.history[t.source]
	for replaced := t.version - 1; replaced >= max(1, t.version+1-previousVersionsKept); replaced-- {
		if !o.readEveryVersion(t, replaced) || !o.readEveryVersion(t, t.version) {
			break
		}
		previous := target{source: t.source, version: replaced - 1, change: history[replaced-1]}
		startedLater := func(k *container) bool { return k.started.Add(tolerance + 2*time.Second).After(history[replaced].at) }
		scheduledWithIt := maps.Equal(previous.data, t.data) && !p.scheduledBy(o.latestTimestamp(previous))
		if scheduledWithIt && p.ready && !slices.ContainsFunc(p.containers, startedLater) {
			return !o.c.immutable[t.source] && o.c.removedAt[t.source].Before(previous.at)
		}
	}
	return false
}
