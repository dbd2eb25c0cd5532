package histories

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// This file checks shared canaries: one canary for all copies of the Secret db. Each content has its own value of the key a.

// sharedSource describes the cluster policy that shares the Secret.
type sharedSource struct {
	namespaces []string
	// canaryNamespaces are the namespaces that the canaries may come from.
	canaryNamespaces []string
}

func (o *oracle) sharesCopies() bool { return o.canaryRuns != nil && o.canaryRuns.shared != nil }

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
func (o *oracle) isLocalContent(name sourceref.Source, version int) bool {
	return !slices.ContainsFunc(o.canaryRuns.shared.copies(), func(other sourceref.Source) bool {
		return other != name && o.c.lastVersionWith(other, o.c.valueOf(name, version), o.c.content(other).version) >= 0
	})
}

// sharedAttempts lists the attempts that count for the content of a workload's copy. The attempts of a copy that has changed since still
// count for its last few versions, except for a copy that was reverted to that content.
func (o *oracle) sharedAttempts(d *decision) (attempts []*attempt, reverted bool) {
	name := d.w.localSource(db)
	value := o.c.valueOf(name, d.known(name))
	reverted = o.c.lastVersionWith(name, value, d.known(name)-1) >= 0
	return o.canaryRuns.firstAttempts(func(t *attempt) bool {
		known := d.known(t.w.localSource(db))
		stillCounts := !reverted && known-t.version <= previousVersionsKept && t.version == o.c.lastVersionWith(t.w.localSource(db), value, known)
		counts := t.version == known || stillCounts
		return o.canaryRuns.shared.inCanaryNamespace(t.w) && t.value == value && counts
	}), reverted
}

// checkSharedCanaries checks a restart against the canaries of all copies. It returns false if the namespace may have its own canaries.
func (o *oracle) checkSharedCanaries(d *decision) bool {
	s := o.canaryRuns.shared
	attempts, reverted := o.sharedAttempts(d)
	switch {
	case s.inCanaryNamespace(d.w):
		o.checkCanaryOrFollower(d, attempts, o.canaryRuns.canaries, s.inCanaryNamespace)
		return true
	case len(attempts) > 0:
		o.checkFollower(d, attempts, o.canaryRuns.canaries, s.inCanaryNamespace)
		return true
	case d.Workload.RolloutState().Available: // A workload that is down has nothing to lose.
		o.checkCanaryNamespacesFirst(d, reverted)
	}
	return o.anyCanaryCandidate(d, func(w *workload, _ int) bool { return o.canaryRuns.soaked[soakKey{w, o.knownValue(d, d.w)}] })
}

func (o *oracle) knownValue(d *decision, w *workload) string {
	return o.c.valueOf(w.localSource(db), d.known(w.localSource(db)))
}

// anyCanaryCandidate reports whether a workload in the canary namespaces meets a condition, with the version of its copy that the manager
// knows.
func (o *oracle) anyCanaryCandidate(d *decision, meets func(w *workload, version int) bool) bool {
	return slices.ContainsFunc(o.c.sortedWorkloads(), func(w *workload) bool {
		return o.canaryRuns.shared.inCanaryNamespace(w) && meets(w, d.known(w.localSource(db)))
	})
}

// checkCanaryNamespacesFirst checks the restart of a workload outside the canary namespaces, for content that no workload inside has tried.
func (o *oracle) checkCanaryNamespacesFirst(d *decision, reverted bool) {
	name := d.w.localSource(db)
	value := o.knownValue(d, d.w)
	if o.anyCanaryCandidate(d, func(w *workload, _ int) bool { return o.canaryRuns.soaked[soakKey{w, value}] }) {
		return
	}
	stale := func(w *workload, _ int) bool {
		return o.knownValue(d, w) == value && !slices.ContainsFunc(w.pods, func(p *pod) bool { return p.password() == value || !p.ready })
	}
	if o.anyCanaryCandidate(d, stale) {
		d.violate("%s is restarted, and a workload in the canary namespaces has yet to try %s", d.w.key, value)
	}
	copied := slices.ContainsFunc(o.canaryRuns.shared.copies(), func(other sourceref.Source) bool {
		return other != name && o.c.valueOf(other, d.known(other)) == value
	})
	if copied && !reverted {
		d.violate("%s is restarted, and no Pod in the canary namespaces has completed its soak with %s", d.w.key, value)
	}
}

// checkCanaryWait checks which canary a decision waits for, and that content which has passed gets no new canary.
func (o *oracle) checkCanaryWait(d *decision) {
	name := d.w.localSource(db)
	status := &d.Step.Status
	if !o.sharesCopies() || d.known(name) < 0 {
		return
	}
	o.checkNoNamespaceLeak(d.w.key.namespace(), string(encode(status)))
	elsewhere := status.Gate != nil && status.Gate.CanaryUID != ""
	if elsewhere {
		i := slices.IndexFunc(o.c.sortedWorkloads(), func(w *workload) bool { return w.uid == status.Gate.CanaryUID })
		if canary := o.c.sortedWorkloads()[i]; !o.canaryRuns.shared.inCanaryNamespace(canary) {
			o.fail("%s waits for %s, which is outside the canary namespaces", d.w.key, canary.key)
		}
	}
	if elsewhere && o.isLocalContent(name, d.known(name)) {
		o.fail("%s waits for another namespace, and only its own copy has this content", d.w.key)
	}
	waitsHere := status.Gate != nil && status.Gate.Canary != "" && strings.Contains(status.Gate.Message, "secret/db")
	leads := d.Step.Stamp != "" && !d.decidedBefore() && strings.Contains(status.CurrentRollout.Canary, "secret/db")
	canaryHere := waitsHere || leads
	newCanary := canaryHere && d.policies.namespaced().canaries() == 0
	usesCanary := elsewhere || newCanary
	if usesCanary && o.hasPassed(d) {
		o.fail("%s has passed, and %s is %s: %s", o.knownValue(d, d.w), d.w.key, reasonOf(status), readyOf(status).Message)
	}
}

// hasPassed reports whether the first canaries of a content, which no copy has had twice, succeeded well before their copies changed.
func (o *oracle) hasPassed(d *decision) bool {
	value := o.knownValue(d, d.w)
	for _, name := range o.canaryRuns.shared.copies() {
		last := o.c.lastVersionWith(name, value, o.c.content(name).version)
		if last < 0 {
			continue
		}
		if o.c.lastVersionWith(name, value, last-1) >= 0 || d.known(name)-last > previousVersionsKept {
			return false
		}
	}
	if o.lacksKeyOfOtherContent(d) {
		return false
	}
	attempts, _ := o.sharedAttempts(d)
	// A restart that was decided for the previous content tries this one too, and may be the first canary.
	triesUnknowingly := func(w *workload, version int) bool {
		isAttempt := slices.ContainsFunc(attempts, func(t *attempt) bool { return t.w == w })
		knownToBeComplete := w.completed && w.storedAt.Add(d.m.latency).Before(o.c.now)
		if isAttempt || knownToBeComplete || o.knownValue(d, w) != value {
			return false
		}
		return w.lastRestart.writtenAt.After(o.c.history[w.localSource(db)][version].at)
	}
	if o.anyCanaryCandidate(d, triesUnknowingly) {
		return false
	}
	uncertain := func(t *attempt) bool {
		later := o.c.history[t.w.localSource(db)][t.version+1:]
		superseded := len(later) > 0 && later[0].at.Before(t.succeededAt.Add(tolerance))
		readsLess := t.w.uses().mergedKeys(t.w.localSource(db)) != nil && d.uses.mergedKeys(d.w.localSource(db)) == nil
		return t.w == d.w || t.succeededAt.IsZero() || superseded || readsLess
	}
	return len(attempts) >= o.canaryRuns.canaries && !slices.ContainsFunc(attempts[:o.canaryRuns.canaries], uncertain)
}

// lacksKeyOfOtherContent reports whether a Pod lacks the key b, and a copy has had that key with other content. The key waits for the
// canaries of that content.
func (o *oracle) lacksKeyOfOtherContent(d *decision) bool {
	name := d.w.localSource(db)
	content := o.c.history[name][d.known(name)].data
	cameEarlier := slices.ContainsFunc(o.canaryRuns.shared.copies(), func(other sourceref.Source) bool {
		return slices.ContainsFunc(o.c.history[other], func(c change) bool { return c.data["b"] == content["b"] && c.data["a"] != content["a"] })
	})
	keyVersion := o.c.lastRelevantChange(name, []string{"b"}, d.known(name))
	return cameEarlier && keyVersion > 0 && d.w.lastRestart.changeTimes[db].Before(o.c.history[name][keyVersion].at)
}

// checkNoNamespaceLeak checks a text that the users of a namespace can read. The name of each workload contains its namespace.
func (o *oracle) checkNoNamespaceLeak(reader, text string) {
	for _, other := range o.canaryRuns.shared.namespaces {
		if other != reader && strings.Contains(text, other) {
			o.fail("the namespace %s can read the name of %s: %s", reader, other, text)
		}
	}
}

// possibleBlockers lists the workloads that a restart may have to wait for. Content that only one copy has waits for no other namespace.
func (o *oracle) possibleBlockers(w *workload) []*workload {
	all := o.c.sortedWorkloads()
	name := w.localSource(db)
	if !o.sharesCopies() {
		return all
	}
	own := o.isLocalContent(name, o.c.content(name).version)
	return slices.DeleteFunc(all, func(other *workload) bool {
		if other.localSource(db) == name {
			return false
		}
		return own || !o.canaryRuns.shared.inCanaryNamespace(other)
	})
}

// triesCopyFor reports whether another workload is in the canary namespaces, and w is not.
func (o *oracle) triesCopyFor(w, other *workload) bool {
	return o.sharesCopies() && o.canaryRuns.shared.inCanaryNamespace(other) && !o.canaryRuns.shared.inCanaryNamespace(w)
}

// mayAwaitCopy reports whether a workload has to wait for another copy: a canary's copy changed again before that canary had passed with
// the content, or no running workload in the canary namespaces has the content.
func (o *oracle) mayAwaitCopy(w *workload) bool {
	name := w.localSource(db)
	if !o.sharesCopies() || o.isLocalContent(name, o.c.content(name).version) {
		return false
	}
	value := func(w *workload) string { return o.c.content(w.localSource(db)).data["a"] }
	abandoned := func(t *attempt) bool {
		later := o.c.history[t.w.localSource(db)][t.version+1:]
		if t.value != value(w) || len(later) == 0 {
			return false
		}
		return t.succeededAt.IsZero() || later[0].at.Before(t.succeededAt.Add(tolerance))
	}
	if slices.ContainsFunc(slices.Concat(o.canaryRuns.attempts, o.canaryRuns.overtaken), abandoned) {
		return true
	}
	return !slices.ContainsFunc(o.c.sortedWorkloads(), func(other *workload) bool {
		return o.canaryRuns.shared.inCanaryNamespace(other) && value(other) == value(w) && other.spec.replicas > 0
	})
}

// copiesRecheck is how long a change of one copy may take to reach the workloads that wait in other namespaces.
const copiesRecheck = time.Minute
