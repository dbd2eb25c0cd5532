package histories

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// What the judge demands of one canary for the copies of the Secret db. Each content has its own value of the key a.

// sharing describes the cluster policy that shares the Secret.
type sharing struct {
	namespaces []string
	// suppliers are the namespaces that the canaries may come from.
	suppliers []string
}

func (j *judge) sharesCopies() bool { return j.trials != nil && j.trials.sharing != nil }

func (s *sharing) supplies(w *workload) bool { return slices.Contains(s.suppliers, w.key.namespace()) }

func (s *sharing) copies() (names []deps.Source) {
	for _, in := range s.namespaces {
		names = append(names, copyIn(in, db))
	}
	return names
}

// lastHad returns the last change, up to a version, that gave a copy a value. It returns -1 for none.
func (c *cluster) lastHad(name deps.Source, value string, upTo int) int {
	for upTo >= 0 && c.valueOf(name, upTo) != value {
		upTo--
	}
	return upTo
}

// isOwn reports whether no other copy has ever had the value of a copy.
func (j *judge) isOwn(name deps.Source, version int) bool {
	return !slices.ContainsFunc(j.trials.sharing.copies(), func(other deps.Source) bool {
		return other != name && j.c.lastHad(other, j.c.valueOf(name, version), j.c.content(other).version) >= 0
	})
}

// sharedTries lists the tries that speak for the content of a workload's copy. A copy that has moved on still speaks for its last few
// contents, except to a copy to which that content has returned.
func (j *judge) sharedTries(d *decision) (tries []*try, returned bool) {
	name := d.w.own(db)
	value := j.c.valueOf(name, d.known(name))
	returned = j.c.lastHad(name, value, d.known(name)-1) >= 0
	return j.trials.triesOf(func(t *try) bool {
		known := d.known(t.w.own(db))
		stillSpeaks := !returned && known-t.version <= remembered && t.version == j.c.lastHad(t.w.own(db), value, known)
		return j.trials.sharing.supplies(t.w) && t.value == value && (t.version == known || stillSpeaks)
	}), returned
}

// followsCopies checks a stamp against the canaries of all copies. It returns false if the namespace may have its own canaries.
func (j *judge) followsCopies(d *decision) bool {
	s := j.trials.sharing
	tries, returned := j.sharedTries(d)
	switch {
	case s.supplies(d.w):
		j.leadsOrFollows(d, tries, j.trials.canaries, s.supplies)
		return true
	case len(tries) > 0:
		j.follows(d, tries, j.trials.canaries, s.supplies)
		return true
	case d.Workload.Rollout().Available: // A workload that is down has nothing to lose.
		j.awaitsSuppliers(d, returned)
	}
	return j.anySupplier(d, func(w *workload, _ int) bool { return j.trials.lasted[lasting{w, j.knownValue(d, d.w)}] })
}

func (j *judge) knownValue(d *decision, w *workload) string {
	return j.c.valueOf(w.own(db), d.known(w.own(db)))
}

// anySupplier reports whether a workload in the canary namespaces meets a condition, with the version of its copy that the manager knows.
func (j *judge) anySupplier(d *decision, meets func(w *workload, version int) bool) bool {
	return slices.ContainsFunc(j.c.sortedWorkloads(), func(w *workload) bool {
		return j.trials.sharing.supplies(w) && meets(w, d.known(w.own(db)))
	})
}

// awaitsSuppliers checks the stamp of a workload outside the canary namespaces, for content that no workload inside has tried.
func (j *judge) awaitsSuppliers(d *decision, returned bool) {
	name, value := d.w.own(db), j.knownValue(d, d.w)
	if j.anySupplier(d, func(w *workload, _ int) bool { return j.trials.lasted[lasting{w, value}] }) {
		return
	}
	stale := func(w *workload, _ int) bool {
		return j.knownValue(d, w) == value && !slices.ContainsFunc(w.pods, func(p *pod) bool { return p.password() == value || !p.ready })
	}
	if j.anySupplier(d, stale) {
		d.object("%s is stamped, and a workload in the canary namespaces has yet to try %s", d.w.key, value)
	}
	copied := slices.ContainsFunc(j.trials.sharing.copies(), func(other deps.Source) bool {
		return other != name && j.c.valueOf(other, d.known(other)) == value
	})
	if copied && !returned {
		d.object("%s is stamped, and no Pod in the canary namespaces has lasted with %s", d.w.key, value)
	}
}

// waitsRightly checks whom a decision waits for, and that content which has passed gets no new canary.
func (j *judge) waitsRightly(d *decision) {
	name, status := d.w.own(db), &d.Step.Status
	if !j.sharesCopies() || d.known(name) < 0 {
		return
	}
	j.tellsNothingOfOthers(d.w.key.namespace(), string(encode(status)))
	elsewhere := status.Gate != nil && status.Gate.CanaryUID != ""
	if elsewhere {
		i := slices.IndexFunc(j.c.sortedWorkloads(), func(w *workload) bool { return w.uid == status.Gate.CanaryUID })
		if canary := j.c.sortedWorkloads()[i]; !j.trials.sharing.supplies(canary) {
			j.fail("%s waits for %s, which is outside the canary namespaces", d.w.key, canary.key)
		}
	}
	if elsewhere && j.isOwn(name, d.known(name)) {
		j.fail("%s waits for another namespace, and only its own copy has this content", d.w.key)
	}
	waitsHere := status.Gate != nil && status.Gate.Canary != "" && strings.Contains(status.Gate.Message, "Secret db")
	leads := d.Step.Stamp != "" && !d.decidedBefore() && strings.Contains(status.CurrentRollout.Canary, "Secret db")
	newCanary := (waitsHere || leads) && d.rules.ofNamespace().canaries() == 0
	if (elsewhere || newCanary) && j.hasPassed(d) {
		j.fail("%s has passed, and %s is %s: %s", j.knownValue(d, d.w), d.w.key, reasonOf(status), readyOf(status).Message)
	}
}

// hasPassed reports whether the first canaries of a content, which no copy has had twice, succeeded well before their copies changed.
func (j *judge) hasPassed(d *decision) bool {
	value := j.knownValue(d, d.w)
	for _, name := range j.trials.sharing.copies() {
		last := j.c.lastHad(name, value, j.c.content(name).version)
		if last >= 0 && (j.c.lastHad(name, value, last-1) >= 0 || d.known(name)-last > remembered) {
			return false
		}
	}
	if j.lacksKeyOfOtherTry(d) {
		return false
	}
	tries, _ := j.sharedTries(d)
	doubtful := func(t *try) bool {
		later := j.c.history[t.w.own(db)][t.version+1:]
		overtaken := len(later) > 0 && later[0].at.Before(t.succeededAt.Add(tolerance))
		readsLess := t.w.uses().mergedKeys(t.w.own(db)) != nil && d.uses.mergedKeys(d.w.own(db)) == nil
		return t.w == d.w || t.succeededAt.IsZero() || overtaken || readsLess
	}
	return len(tries) >= j.trials.canaries && !slices.ContainsFunc(tries[:j.trials.canaries], doubtful)
}

// lacksKeyOfOtherTry reports whether a Pod lacks the key b, and a canary has tried that key with other content. The key waits for that canary.
func (j *judge) lacksKeyOfOtherTry(d *decision) bool {
	name := d.w.own(db)
	content := j.c.history[name][d.known(name)].data
	tried := slices.ContainsFunc(j.trials.tries, func(t *try) bool {
		return t.value != content["a"] && j.c.history[t.w.own(db)][t.version].data["b"] == content["b"]
	})
	arrival := j.c.relevant(name, []string{"b"}, d.known(name))
	return tried && arrival > 0 && d.w.kicks.dates[db].Before(j.c.history[name][arrival].at)
}

// tellsNothingOfOthers checks a text that the users of a namespace can read. The name of each workload holds its namespace.
func (j *judge) tellsNothingOfOthers(reader, text string) {
	for _, other := range j.trials.sharing.namespaces {
		if other != reader && strings.Contains(text, other) {
			j.fail("the namespace %s is told of %s: %s", reader, other, text)
		}
	}
}

// rivals lists the workloads that a restart may have to wait for. Content that only one copy has waits for no other namespace.
func (j *judge) rivals(w *workload) []*workload {
	all, name := j.c.sortedWorkloads(), w.own(db)
	if !j.sharesCopies() {
		return all
	}
	own := j.isOwn(name, j.c.content(name).version)
	return slices.DeleteFunc(all, func(other *workload) bool { return other.own(db) != name && (own || !j.trials.sharing.supplies(other)) })
}

// mayAwaitCopy reports whether a workload has copied content, and a copy in the canary namespaces has other content.
func (j *judge) mayAwaitCopy(w *workload) bool {
	value := func(w *workload) string { return j.c.content(w.own(db)).data["a"] }
	return slices.ContainsFunc(j.rivals(w), func(other *workload) bool { return value(other) != value(w) })
}

// copiesRecheck is how long a change of one copy may take to reach the workloads that wait in other namespaces.
const copiesRecheck = time.Minute
