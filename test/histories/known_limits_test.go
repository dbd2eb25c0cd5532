package histories

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// knownLimit names a limit of docs/limits.md. A case counts as a known limit only by what actually happened in the model, never by what
// KICK concluded.
type knownLimit string

const (
	limitWholeSeconds       knownLimit = "loss: a first sight has whole seconds"
	limitKeyRemoval         knownLimit = "loss: the API server did not date the removal of a key"
	limitMissedRevert       knownLimit = "loss: changed and changed back unseen"
	limitStartBeforeRevert  knownLimit = "loss: a container started before KICK saw its content leave, and that content returned"
	limitOptionalRecreated  knownLimit = "loss: an optional source was missing and came back as it was"
	limitSameSecondRollback knownLimit = "loss: a rollback to a revision from the second of the change"
	limitImmutableRecreated knownLimit = "loss: an immutable source was recreated before a first sight"
	limitAdoptedPods        knownLimit = "loss: a workload was made anew around its Pods while KICK was away"

	limitLateTimestamp     knownLimit = "extra: dated later than it happened"
	limitPodJustDeleted    knownLimit = "extra: a Pod was deleted a moment ago, and its workload did not show it"
	limitMissedTermination knownLimit = "early: an old Pod left before KICK saw it shut down"
	limitDuringRollback    knownLimit = "early: into a rollback, whose revision is old"
	limitNoRequest         knownLimit = "late: a workload without a request gets one only when its rollout is complete"
	limitLateStampRemoval  knownLimit = "failure: a stamp that a tool removed was missed for half a minute"
)

// maxCasesPerThousand caps the cases of each known limit per thousand restarts, at about twice what long runs show. A limit with more cases
// has begun to hide a bug.
var maxCasesPerThousand = map[knownLimit]int{
	limitWholeSeconds:       2,
	limitKeyRemoval:         5,
	limitMissedRevert:       10,
	limitStartBeforeRevert:  5,
	limitOptionalRecreated:  12,
	limitSameSecondRollback: 2,
	limitImmutableRecreated: 5,
	limitAdoptedPods:        15,
	limitLateTimestamp:      15,
	limitPodJustDeleted:     5,
	limitMissedTermination:  3,
	limitDuringRollback:     6,
	limitNoRequest:          20,
	limitLateStampRemoval:   2,
}

// extraCases is how many cases a limit may have beyond its cap, so that a short run does not fail by bad luck.
const extraCases = 5

// limitCase is one case of a known limit. It counts once, however many containers it affects and however often the oracle finds it.
type limitCase struct {
	limit knownLimit
	w     *workload
	at    time.Time
}

func (o *oracle) noteLimit(limit knownLimit, w *workload, at time.Time) {
	if found := (limitCase{limit, w, at}); !o.limitCases[found] {
		o.limitCases[found] = true
		o.logf("%s meets the known limit %q", w.key, limit)
	}
}

// limitCounts sums the restarts and the cases of known limits over all histories of a test.
type limitCounts struct {
	histories, restarts int
	cases               map[knownLimit]int
}

func newLimitCounts() *limitCounts { return &limitCounts{cases: map[knownLimit]int{}} }

func (counts *limitCounts) add(o *oracle) {
	counts.histories++
	counts.restarts += o.restarts
	for found := range o.limitCases {
		counts.cases[found.limit]++
	}
}

// check fails the test if a known limit has more cases than its cap.
func (counts *limitCounts) check(t *testing.T) {
	t.Logf("%d histories, %d restarts", counts.histories, counts.restarts)
	for _, limit := range slices.Sorted(maps.Keys(counts.cases)) {
		n := counts.cases[limit]
		most := maxCasesPerThousand[limit]*counts.restarts/1000 + extraCases
		t.Logf("%4d of at most %4d: %s", n, most, limit)
		if n > most {
			t.Errorf("%q has %d cases, more than its cap of %d", limit, n, most)
		}
	}
}

// missed reports whether a container lacks a change that KICK could have detected.
func (o *oracle) missed(comp comparison) bool {
	if !comp.stale() {
		return false
	}
	limit := o.limitOfDeploy(comp)
	if comp.r.version < 0 && !comp.at.After(comp.r.readAt) {
		limit = limitOptionalRecreated
	}
	for _, s := range o.readsOfChange(comp.source, comp.version) {
		if limit == "" {
			limit = o.limitOfRead(comp, s)
		}
		if limit == "" && o.readSameContent(comp, s) { // The read showed nothing new, so an earlier read had to detect the content.
			comp.version = o.c.lastRelevantChange(comp.source, comp.keys, s.previous)
			comp.change = o.c.history[comp.source][comp.version]
			return !comp.stale() || o.missed(comp)
		}
	}
	if limit != "" {
		o.noteLimit(limit, comp.p.w, comp.at)
		return false
	}
	if removal, found := o.sameRemovalBefore(comp); found {
		return o.missed(removal)
	}
	return true
}

// sameRemovalBefore finds an earlier removal of keys that left the same content, and that the container lacks too. If KICK recorded the
// wrong time for that removal, it assumes that the container has this content.
func (o *oracle) sameRemovalBefore(comp comparison) (comparison, bool) {
	history := o.c.history[comp.source]
	for version := comp.r.version + 1; version < comp.version; version++ {
		if history[version].noTimestamp && !comp.differs(history[version].data, comp.data) {
			comp.version = version
			comp.change = history[version]
			return comp, true
		}
	}
	return comp, false
}

// readSameContent reports whether a read found the content that the manager knew already.
func (o *oracle) readSameContent(comp comparison, s sourceRead) bool {
	history := o.c.history[comp.source]
	return !s.first() && !comp.differs(history[s.previous].data, history[s.version].data)
}

// limitOfRead names the limit that hides a change from the read which should have shown it, if any.
func (o *oracle) limitOfRead(comp comparison, s sourceRead) knownLimit {
	history := o.c.history[comp.source]
	writtenBefore := !s.written.After(comp.p.scheduledAt)
	gone := slices.ContainsFunc(comp.keys, func(key string) bool { return history[s.version].data[key] == "" })
	reverted := o.readSameContent(comp, s)
	timestampIsNew := s.first() || s.written.After(history[s.previous].at)
	switch {
	case reverted && comp.r.version < 0:
		return limitOptionalRecreated
	case reverted && comp.r.version > s.previous:
		return limitMissedRevert
	case o.startedBeforeRevert(comp):
		return limitStartBeforeRevert
	case s.first() && !s.seesCreation && writtenBefore && comp.at.Before(s.written.Add(time.Second)):
		return limitWholeSeconds
	case s.first() && gone, comp.noTimestamp && writtenBefore && timestampIsNew:
		return limitKeyRemoval
	default:
		return ""
	}
}

// startedBeforeRevert reports whether a container started between a change and its revert, and before the timestamp that a manager could
// give the change.
func (o *oracle) startedBeforeRevert(comp comparison) bool {
	history := o.c.history[comp.source]
	for replaced := 1; replaced <= comp.r.version; replaced++ {
		late := func(s sourceRead) bool {
			wrongTimestamp := history[replaced].noTimestamp || s.written.After(history[replaced].at)
			return !s.first() && wrongTimestamp && comp.k.started.Before(s.at.Add(tolerance))
		}
		if !comp.differs(history[replaced-1].data, comp.data) && slices.ContainsFunc(o.readsOfChange(comp.source, replaced), late) {
			return true
		}
	}
	return false
}

// limitOfDeploy names the limit that makes the workload or the revision of a Pod look newer than a change, if any.
func (o *oracle) limitOfDeploy(comp comparison) knownLimit {
	w := comp.p.w
	revision := comp.p.revision
	switch {
	case comp.p.created.Before(w.created) && comp.at.Before(w.created.Add(time.Second)) && o.c.managerStartedAfter(w.created):
		return limitAdoptedPods
	case !w.isArgoRollout() && comp.at.Unix() == revision.createdAt.Unix() && w.templateChangedAt.After(comp.at):
		return limitSameSecondRollback
	default:
		return ""
	}
}

// maxManagerDowntime is the longest time without a manager.
const maxManagerDowntime = 30 * time.Minute

// managerStartedAfter reports whether a manager has started soon after the given time, and so may not have seen what happened then.
func (c *cluster) managerStartedAfter(at time.Time) bool {
	return slices.ContainsFunc(c.managerStarts, func(start time.Time) bool {
		return start.After(at.Add(-tolerance)) && start.Before(at.Add(maxManagerDowntime))
	})
}
