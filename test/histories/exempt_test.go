package histories

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// exempt reports whether logic shows that a Pod carries a change although it came to its node before. KICK has to see that only if it has
// read each of the contents concerned.
func (j *judge) exempt(p *pod, t target) bool { return j.waitedFor(p, t) || j.sleptThrough(p, t) }

// followed reports whether every manager that learned of a change had read the content before it, and read no later one.
func (j *judge) followed(t target, version int) bool {
	return !slices.ContainsFunc(j.datingsOf(t.source, version), func(s sighting) bool { return s.previous != version-1 || s.version != version })
}

// waitedFor reports whether each reader of the Pod requires a source or key that did not exist before the change.
func (j *judge) waitedFor(p *pod, t target) bool {
	if !j.followed(t, t.version) || !j.c.removedAt[t.source].IsZero() {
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

// sleptThrough reports whether the change only refills an emptied Secret, and the Pod's containers have run since before it was emptied.
func (j *judge) sleptThrough(p *pod, t target) bool {
	history := j.c.history[t.source]
	if t.source.Kind != v1alpha1.Secret || t.version < 2 || j.c.sealed[t.source] || !j.followed(t, t.version) || !j.followed(t, t.version-1) {
		return false
	}
	emptied, former := history[t.version-1], target{source: t.source, version: t.version - 2, change: history[t.version-2]}
	if len(emptied.data) > 0 || !maps.Equal(former.data, t.data) || p.cameBy(j.latestDate(former)) || !p.ready {
		return false
	}
	return !slices.ContainsFunc(p.containers, func(k *container) bool { return k.started.Add(tolerance + time.Second).After(emptied.at) })
}
