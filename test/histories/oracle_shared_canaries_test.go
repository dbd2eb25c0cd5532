package histories

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// What the judge demands of one canary for the copies of the Secret db. Each content has its own value of the key a.

// sharedSource describes the cluster policy that shares the Secret.
type sharedSource struct {
	namespaces []string
	// canaryNamespaces are the namespaces that the canaries may come from.
	canaryNamespaces []string
}

func (j *oracle) sharesCopies() bool { return j.canaryRuns != nil && j.canaryRuns.shared != nil }

func (s *sharedSource) inCanaryNamespace(w *workload) bool {
	return slices.Contains(s.canaryNamespaces, w.key.namespace())
}

func (s *sharedSource) copies() (names []sourceref.Source) {
	for _, in := range s.namespaces {
		names = append(names, copyIn(in, db))
	}
	return names
}

// lastVersionWith returns the last change, up to a version, that gave a copy a value. It returns -1 for none.
func (c *cluster) lastVersionWith(name sourceref.Source, value string, upTo int) int {
	for upTo >= 0 && c.valueOf(name, upTo) != value {
		upTo--
	}
	return upTo
}

// isLocalContent reports whether no other copy has ever had the value of a copy.
func (j *oracle) isLocalContent(name sourceref.Source, version int) bool {
	return !slices.ContainsFunc(j.canaryRuns.shared.copies(), func(other sourceref.Source) bool {
		return other != name && j.c.lastVersionWith(other, j.c.valueOf(name, version), j.c.content(other).version) >= 0
	})
}

// sharedAttempts lists the tries that speak for the content of a workload's copy. A copy that has moved on still speaks for its last few
// contents, except to a copy to which that content has returned.
func (j *oracle) sharedAttempts(d *decision) (attempts []*attempt, returned bool) {
	name := d.w.localSource(db)
	value := j.c.valueOf(name, d.known(name))
	returned = j.c.lastVersionWith(name, value, d.known(name)-1) >= 0
	return j.canaryRuns.firstAttempts(func(t *attempt) bool {
		known := d.known(t.w.localSource(db))
		stillCounts := !returned && known-t.version <= previousVersionsKept && t.version == j.c.lastVersionWith(t.w.localSource(db), value, known)
		return j.canaryRuns.shared.inCanaryNamespace(t.w) && t.value == value && (t.version == known || stillCounts)
	}), returned
}

// checkSharedCanaries checks a stamp against the canaries of all copies. It returns false if the namespace may have its own canaries.
func (j *oracle) checkSharedCanaries(d *decision) bool {
	s := j.canaryRuns.shared
	attempts, returned := j.sharedAttempts(d)
	switch {
	case s.inCanaryNamespace(d.w):
		j.checkCanaryOrFollower(d, attempts, j.canaryRuns.canaries, s.inCanaryNamespace)
		return true
	case len(attempts) > 0:
		j.checkFollower(d, attempts, j.canaryRuns.canaries, s.inCanaryNamespace)
		return true
	case d.Workload.RolloutState().Available: // A workload that is down has nothing to lose.
		j.checkCanaryNamespacesFirst(d, returned)
	}
	return j.anyCanaryCandidate(d, func(w *workload, _ int) bool { return j.canaryRuns.soaked[soakKey{w, j.knownValue(d, d.w)}] })
}

func (j *oracle) knownValue(d *decision, w *workload) string {
	return j.c.valueOf(w.localSource(db), d.known(w.localSource(db)))
}

// anyCanaryCandidate reports whether a workload in the canary namespaces meets a condition, with the version of its copy that the manager knows.
func (j *oracle) anyCanaryCandidate(d *decision, meets func(w *workload, version int) bool) bool {
	return slices.ContainsFunc(j.c.sortedWorkloads(), func(w *workload) bool {
		return j.canaryRuns.shared.inCanaryNamespace(w) && meets(w, d.known(w.localSource(db)))
	})
}

// checkCanaryNamespacesFirst checks the stamp of a workload outside the canary namespaces, for content that no workload inside has tried.
func (j *oracle) checkCanaryNamespacesFirst(d *decision, returned bool) {
	name := d.w.localSource(db)
	value := j.knownValue(d, d.w)
	if j.anyCanaryCandidate(d, func(w *workload, _ int) bool { return j.canaryRuns.soaked[soakKey{w, value}] }) {
		return
	}
	stale := func(w *workload, _ int) bool {
		return j.knownValue(d, w) == value && !slices.ContainsFunc(w.pods, func(p *pod) bool { return p.password() == value || !p.ready })
	}
	if j.anyCanaryCandidate(d, stale) {
		d.violate("%s is stamped, and a workload in the canary namespaces has yet to try %s", d.w.key, value)
	}
	copied := slices.ContainsFunc(j.canaryRuns.shared.copies(), func(other sourceref.Source) bool {
		return other != name && j.c.valueOf(other, d.known(other)) == value
	})
	if copied && !returned {
		d.violate("%s is stamped, and no Pod in the canary namespaces has lasted with %s", d.w.key, value)
	}
}

// checkCanaryWait checks whom a decision waits for, and that content which has passed gets no new canary.
func (j *oracle) checkCanaryWait(d *decision) {
	name := d.w.localSource(db)
	status := &d.Step.Status
	if !j.sharesCopies() || d.known(name) < 0 {
		return
	}
	j.checkNoNamespaceLeak(d.w.key.namespace(), string(encode(status)))
	elsewhere := status.Gate != nil && status.Gate.CanaryUID != ""
	if elsewhere {
		i := slices.IndexFunc(j.c.sortedWorkloads(), func(w *workload) bool { return w.uid == status.Gate.CanaryUID })
		if canary := j.c.sortedWorkloads()[i]; !j.canaryRuns.shared.inCanaryNamespace(canary) {
			j.fail("%s waits for %s, which is outside the canary namespaces", d.w.key, canary.key)
		}
	}
	if elsewhere && j.isLocalContent(name, d.known(name)) {
		j.fail("%s waits for another namespace, and only its own copy has this content", d.w.key)
	}
	waitsHere := status.Gate != nil && status.Gate.Canary != "" && strings.Contains(status.Gate.Message, "Secret db")
	leads := d.Step.Stamp != "" && !d.decidedBefore() && strings.Contains(status.CurrentRollout.Canary, "Secret db")
	newCanary := (waitsHere || leads) && d.policies.namespaced().canaries() == 0
	if (elsewhere || newCanary) && j.hasPassed(d) {
		j.fail("%s has passed, and %s is %s: %s", j.knownValue(d, d.w), d.w.key, reasonOf(status), readyOf(status).Message)
	}
}

// hasPassed reports whether the first canaries of a content, which no copy has had twice, succeeded well before their copies changed.
func (j *oracle) hasPassed(d *decision) bool {
	value := j.knownValue(d, d.w)
	for _, name := range j.canaryRuns.shared.copies() {
		last := j.c.lastVersionWith(name, value, j.c.content(name).version)
		if last >= 0 && (j.c.lastVersionWith(name, value, last-1) >= 0 || d.known(name)-last > previousVersionsKept) {
			return false
		}
	}
	if j.lacksKeyOfOtherAttempt(d) {
		return false
	}
	attempts, _ := j.sharedAttempts(d)
	uncertain := func(t *attempt) bool {
		later := j.c.history[t.w.localSource(db)][t.version+1:]
		superseded := len(later) > 0 && later[0].at.Before(t.succeededAt.Add(tolerance))
		readsLess := t.w.uses().mergedKeys(t.w.localSource(db)) != nil && d.uses.mergedKeys(d.w.localSource(db)) == nil
		return t.w == d.w || t.succeededAt.IsZero() || superseded || readsLess
	}
	return len(attempts) >= j.canaryRuns.canaries && !slices.ContainsFunc(attempts[:j.canaryRuns.canaries], uncertain)
}

// lacksKeyOfOtherAttempt reports whether a Pod lacks the key b, and a canary has tried that key with other content. The key waits for that canary.
func (j *oracle) lacksKeyOfOtherAttempt(d *decision) bool {
	name := d.w.localSource(db)
	content := j.c.history[name][d.known(name)].data
	tried := slices.ContainsFunc(j.canaryRuns.attempts, func(t *attempt) bool {
		return t.value != content["a"] && j.c.history[t.w.localSource(db)][t.version].data["b"] == content["b"]
	})
	arrival := j.c.lastRelevantChange(name, []string{"b"}, d.known(name))
	return tried && arrival > 0 && d.w.lastRestart.changeTimes[db].Before(j.c.history[name][arrival].at)
}

// checkNoNamespaceLeak checks a text that the users of a namespace can read. The name of each workload holds its namespace.
func (j *oracle) checkNoNamespaceLeak(reader, text string) {
	for _, other := range j.canaryRuns.shared.namespaces {
		if other != reader && strings.Contains(text, other) {
			j.fail("the namespace %s is told of %s: %s", reader, other, text)
		}
	}
}

// possibleBlockers lists the workloads that a restart may have to wait for. Content that only one copy has waits for no other namespace.
func (j *oracle) possibleBlockers(w *workload) []*workload {
	all := j.c.sortedWorkloads()
	name := w.localSource(db)
	if !j.sharesCopies() {
		return all
	}
	own := j.isLocalContent(name, j.c.content(name).version)
	return slices.DeleteFunc(all, func(other *workload) bool {
		return other.localSource(db) != name && (own || !j.canaryRuns.shared.inCanaryNamespace(other))
	})
}

// mayAwaitCopy reports whether a workload has copied content, and a copy in the canary namespaces has other content.
func (j *oracle) mayAwaitCopy(w *workload) bool {
	value := func(w *workload) string { return j.c.content(w.localSource(db)).data["a"] }
	return slices.ContainsFunc(j.possibleBlockers(w), func(other *workload) bool { return value(other) != value(w) })
}

// copiesRecheck is how long a change of one copy may take to reach the workloads that wait in other namespaces.
const copiesRecheck = time.Minute
