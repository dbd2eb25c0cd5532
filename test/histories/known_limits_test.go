package histories

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// knownLimit names a limit of docs/limits.md. Only what really happened in the model can earn an excuse, never what KICK concluded from it.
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

// maxCasesPerThousand says how many cases each limit may excuse for a thousand restarts, about twice as many as long runs show. A limit that excuses more
// has begun to hide a fault.
var maxCasesPerThousand = map[knownLimit]int{
	limitWholeSeconds: 2, limitKeyRemoval: 5, limitMissedRevert: 10, limitStartBeforeRevert: 5, limitOptionalRecreated: 12, limitSameSecondRollback: 2, limitImmutableRecreated: 5, limitAdoptedPods: 15,
	limitLateTimestamp: 15, limitPodJustDeleted: 5, limitMissedTermination: 3, limitDuringRollback: 6, limitNoRequest: 20, limitLateStampRemoval: 2,
}

// extraCases is how many cases a limit may excuse beyond its cap, so that a short run does not fail by bad luck.
const extraCases = 5

// limitCase counts once, however many containers it concerns and however often the judge meets it.
type limitCase struct {
	limit knownLimit
	w     *workload
	at    time.Time
}

func (j *oracle) noteLimit(limit knownLimit, w *workload, at time.Time) {
	if found := (limitCase{limit, w, at}); !j.limitCases[found] {
		j.limitCases[found] = true
		j.logf("%s is excused by %q", w.key, limit)
	}
}

// limitCounts sums up the histories of a test.
type limitCounts struct {
	histories, restarts int
	cases               map[knownLimit]int
}

func newLimitCounts() *limitCounts { return &limitCounts{cases: map[knownLimit]int{}} }

func (all *limitCounts) add(j *oracle) {
	all.histories++
	all.restarts += j.restarts
	for found := range j.limitCases {
		all.cases[found.limit]++
	}
}

// check holds each limit to its cap.
func (all *limitCounts) check(t *testing.T) {
	t.Logf("%d histories, %d restarts", all.histories, all.restarts)
	for _, limit := range slices.Sorted(maps.Keys(all.cases)) {
		n := all.cases[limit]
		most := maxCasesPerThousand[limit]*all.restarts/1000 + extraCases
		if t.Logf("%4d of at most %4d: %s", n, most, limit); n > most {
			t.Errorf("%q excuses %d cases, more than its cap of %d", limit, n, most)
		}
	}
}

// missed reports whether a container lacks a change that KICK had the means to notice.
func (j *oracle) missed(o comparison) bool {
	if !o.stale() {
		return false
	}
	limit := j.limitOfDeploy(o)
	if o.r.version < 0 && !o.at.After(o.r.readAt) {
		limit = limitOptionalRecreated
	}
	for _, s := range j.readsOfChange(o.source, o.version) {
		if limit == "" {
			limit = j.limitOfRead(o, s)
		}
		if limit == "" && j.readSameContent(o, s) { // The read showed nothing new, so an earlier one had to notice the content.
			o.version = j.c.lastRelevantChange(o.source, o.keys, s.previous)
			o.change = j.c.history[o.source][o.version]
			return !o.stale() || j.missed(o)
		}
	}
	if limit != "" {
		j.noteLimit(limit, o.p.w, o.at)
		return false
	}
	if removal, found := j.sameRemovalBefore(o); found {
		return j.missed(removal)
	}
	return true
}

// sameRemovalBefore finds an earlier removal of keys that left the same content, and that the container lacks too. If KICK had the wrong
// time for that removal, it takes the container to have this content.
func (j *oracle) sameRemovalBefore(o comparison) (comparison, bool) {
	history := j.c.history[o.source]
	for version := o.r.version + 1; version < o.version; version++ {
		if history[version].noTimestamp && !o.differs(history[version].data, o.data) {
			o.version = version
			o.change = history[version]
			return o, true
		}
	}
	return o, false
}

// readSameContent reports whether a read found the content that the manager knew already.
func (j *oracle) readSameContent(o comparison, s sourceRead) bool {
	history := j.c.history[o.source]
	return !s.first() && !o.differs(history[s.previous].data, history[s.version].data)
}

// limitOfRead names the limit that hides a change from the read which should have shown it, if any.
func (j *oracle) limitOfRead(o comparison, s sourceRead) knownLimit {
	history := j.c.history[o.source]
	writtenBefore := !s.written.After(o.p.scheduledAt)
	gone := slices.ContainsFunc(o.keys, func(key string) bool { return history[s.version].data[key] == "" })
	returned := j.readSameContent(o, s)
	switch {
	case returned && o.r.version < 0:
		return limitOptionalRecreated
	case returned && o.r.version > s.previous:
		return limitMissedRevert
	case j.startedBeforeRevert(o):
		return limitStartBeforeRevert
	case s.first() && !s.seesCreation && writtenBefore && o.at.Before(s.written.Add(time.Second)):
		return limitWholeSeconds
	case s.first() && gone, o.noTimestamp && writtenBefore && (s.first() || s.written.After(history[s.previous].at)):
		return limitKeyRemoval
	default:
		return ""
	}
}

// startedBeforeRevert reports whether a container started on an interlude before the date that a manager could give it, and the former content
// returned.
func (j *oracle) startedBeforeRevert(o comparison) bool {
	history := j.c.history[o.source]
	for left := 1; left <= o.r.version; left++ {
		late := func(s sourceRead) bool {
			wrongTimestamp := history[left].noTimestamp || s.written.After(history[left].at)
			return !s.first() && wrongTimestamp && o.k.started.Before(s.at.Add(tolerance))
		}
		if !o.differs(history[left-1].data, o.data) && slices.ContainsFunc(j.readsOfChange(o.source, left), late) {
			return true
		}
	}
	return false
}

// limitOfDeploy names the limit that makes the workload or the revision of a Pod look younger than a change, if any.
func (j *oracle) limitOfDeploy(o comparison) knownLimit {
	w := o.p.w
	revision := o.p.revision
	switch {
	case o.p.created.Before(w.created) && o.at.Before(w.created.Add(time.Second)) && j.c.managerStartedAfter(w.created):
		return limitAdoptedPods
	case !w.isArgoRollout() && o.at.Unix() == revision.createdAt.Unix() && w.templateChangedAt.After(o.at):
		return limitSameSecondRollback
	default:
		return ""
	}
}

// maxManagerDowntime is the longest time without a manager.
const maxManagerDowntime = 30 * time.Minute

// managerStartedAfter reports whether a manager has started soon after an instant, and so may not have seen what happened then.
func (c *cluster) managerStartedAfter(at time.Time) bool {
	return slices.ContainsFunc(c.managerStarts, func(start time.Time) bool {
		return start.After(at.Add(-tolerance)) && start.Before(at.Add(maxManagerDowntime))
	})
}
