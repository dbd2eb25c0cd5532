package histories

import (
	"maps"
	"slices"
	"time"
)

// exempt reports whether the trust or logic says that a Pod carries a change although it came to its node before. KICK has to follow the
// logic only if it has read each of the contents concerned.
func (j *judge) exempt(p *pod, t target) bool {
	return j.trusted(p.w, t) || j.waitedFor(p, t) || j.sleptThrough(p, t)
}

// followed reports whether every manager that learned of a change had read the content before it, and read no later one.
func (j *judge) followed(t target, version int) bool {
	return !slices.ContainsFunc(j.datingsOf(t.source, version), func(s sighting) bool { return s.previous != version-1 || s.version != version })
}

// waitedFor reports whether each reader of the Pod requires a source or key that did not exist before the change.
func (j *judge) waitedFor(p *pod, t target) bool {
	if t.declared || !j.followed(t, t.version) || !j.c.removedAt[t.source].IsZero() {
		return false
	}
	if t.version == 0 && j.latestDate(t).After(t.at) {
		return false // A later write has hidden that the content is as old as the source.
	}
	return !slices.ContainsFunc(p.shape().usesOf(t.source), func(u use) bool {
		key := u.requiredKey()
		existed := slices.ContainsFunc(j.c.history[t.source][:t.version], func(c change) bool { return key == "" || c.data[key] != "" })
		return !u.required() || existed || key != "" && t.data[key] == ""
	})
}

// remembered is how many changes back KICK has to recognize content.
const remembered = 3

// sleptThrough reports whether the change brings back the content with which the Pod came, and its containers have run since before that
// content left.
func (j *judge) sleptThrough(p *pod, t target) bool {
	history := j.c.history[t.source]
	for left := t.version - 1; left >= max(1, t.version+1-remembered) && j.followed(t, left) && j.followed(t, t.version); left-- {
		former := target{source: t.source, version: left - 1, change: history[left-1]}
		disturbed := func(k *container) bool { return k.started.Add(tolerance + 2*time.Second).After(history[left].at) }
		if maps.Equal(former.data, t.data) && !p.cameBy(j.latestDate(former)) && p.ready && !slices.ContainsFunc(p.containers, disturbed) {
			return !j.c.sealed[t.source]
		}
	}
	return false
}
