package histories

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// excuse names a limit of docs/limits.md. Only what really happened in the model can earn an excuse, never what KICK concluded from it.
type excuse string

const (
	wholeSeconds  excuse = "loss: a first sight has whole seconds"
	removedUnseen excuse = "loss: the API server did not date the removal of a key"
	changedBack   excuse = "loss: changed and changed back unseen"
	leftUnseen    excuse = "loss: a container started before KICK saw its content leave, and that content returned"
	cameBack      excuse = "loss: an optional source was missing and came back as it was"
	redeployed    excuse = "loss: a rollback to a revision from the second of the change"
	sealedUnseen  excuse = "loss: an immutable source was recreated before a first sight"
	inherited     excuse = "loss: a workload was made anew around its Pods while KICK was away"

	datedLate    excuse = "extra: dated later than it happened"
	justLost     excuse = "extra: a Pod was deleted a moment ago, and its workload did not show it"
	traceless    excuse = "early: an old Pod left before KICK saw it shut down"
	intoRollback excuse = "early: into a rollback, whose revision is old"
	unrequested  excuse = "late: a workload without a request gets one only when its rollout is complete"
	seenLate     excuse = "failure: a stamp that a tool removed was missed for half a minute"
)

// caps says how many cases each limit may excuse for a thousand restarts, about twice as many as long runs show. A limit that excuses more
// has begun to hide a fault.
var caps = map[excuse]int{
	wholeSeconds: 2, removedUnseen: 5, changedBack: 10, leftUnseen: 5, cameBack: 12, redeployed: 2, sealedUnseen: 5, inherited: 15,
	datedLate: 15, justLost: 5, traceless: 3, intoRollback: 6, unrequested: 20, seenLate: 2,
}

// byChance is how many cases a limit may excuse beyond its cap, so that a short run does not fail by bad luck.
const byChance = 5

// excusedCase counts once, however many containers it concerns and however often the judge meets it.
type excusedCase struct {
	limit excuse
	w     *workload
	at    time.Time
}

func (j *judge) excuse(limit excuse, w *workload, at time.Time) {
	if found := (excusedCase{limit, w, at}); !j.excused[found] {
		j.excused[found] = true
		j.tell("%s is excused by %q", w.key, limit)
	}
}

// tally sums up the histories of a test.
type tally struct {
	histories, restarts int
	excused             map[excuse]int
}

func newTally() *tally { return &tally{excused: map[excuse]int{}} }

func (all *tally) add(j *judge) {
	all.histories++
	all.restarts += j.stamped
	for found := range j.excused {
		all.excused[found.limit]++
	}
}

// check holds each limit to its cap.
func (all *tally) check(t *testing.T) {
	t.Logf("%d histories, %d restarts", all.histories, all.restarts)
	for _, limit := range slices.Sorted(maps.Keys(all.excused)) {
		n, most := all.excused[limit], caps[limit]*all.restarts/1000+byChance
		if t.Logf("%4d of at most %4d: %s", n, most, limit); n > most {
			t.Errorf("%q excuses %d cases, more than its cap of %d", limit, n, most)
		}
	}
}

// lost reports whether a container lacks a change that KICK had the means to notice.
func (j *judge) lost(o comparison) bool {
	if !o.lacking() {
		return false
	}
	limit := j.byDeploy(o)
	if o.r.version < 0 && !o.at.After(o.r.readAt) {
		limit = cameBack
	}
	for _, s := range j.datingsOf(o.source, o.version) {
		if limit == "" {
			limit = j.bySighting(o, s)
		}
		if limit == "" && j.returned(o, s) { // The read showed nothing new, so an earlier one had to notice the content.
			o.version = j.c.relevant(o.source, o.keys, s.previous)
			o.change = j.c.history[o.source][o.version]
			return !o.lacking() || j.lost(o)
		}
	}
	if limit != "" {
		j.excuse(limit, o.p.w, o.at)
		return false
	}
	if removal, found := j.sameRemovalBefore(o); found {
		return j.lost(removal)
	}
	return true
}

// sameRemovalBefore finds an earlier removal of keys that left the same content, and that the container lacks too. If KICK had the wrong
// time for that removal, it takes the container to have this content.
func (j *judge) sameRemovalBefore(o comparison) (comparison, bool) {
	history := j.c.history[o.source]
	for version := o.r.version + 1; version < o.version; version++ {
		if history[version].undated && !o.differs(history[version].data, o.data) {
			o.version, o.change = version, history[version]
			return o, true
		}
	}
	return o, false
}

// returned reports whether a read found the content that the manager knew already.
func (j *judge) returned(o comparison, s sighting) bool {
	history := j.c.history[o.source]
	return !s.first() && !o.differs(history[s.previous].data, history[s.version].data)
}

// bySighting names the limit that hides a change from the read which should have shown it, if any.
func (j *judge) bySighting(o comparison, s sighting) excuse {
	history := j.c.history[o.source]
	datedBefore := !s.written.After(o.p.bound)
	gone := slices.ContainsFunc(o.keys, func(key string) bool { return history[s.version].data[key] == "" })
	returned := j.returned(o, s)
	switch {
	case returned && o.r.version < 0:
		return cameBack
	case returned && o.r.version > s.previous:
		return changedBack
	case j.leftUnseen(o):
		return leftUnseen
	case s.first() && !s.witnesses && datedBefore && o.at.Before(s.written.Add(time.Second)):
		return wholeSeconds
	case s.first() && gone, o.undated && datedBefore && (s.first() || s.written.After(history[s.previous].at)):
		return removedUnseen
	default:
		return ""
	}
}

// leftUnseen reports whether a container started on an interlude before the date that a manager could give it, and the former content
// returned.
func (j *judge) leftUnseen(o comparison) bool {
	history := j.c.history[o.source]
	for left := 1; left <= o.r.version; left++ {
		late := func(s sighting) bool {
			misdated := history[left].undated || s.written.After(history[left].at)
			return !s.first() && misdated && o.k.started.Before(s.at.Add(tolerance))
		}
		if !o.differs(history[left-1].data, o.data) && slices.ContainsFunc(j.datingsOf(o.source, left), late) {
			return true
		}
	}
	return false
}

// byDeploy names the limit that makes the workload or the revision of a Pod look younger than a change, if any.
func (j *judge) byDeploy(o comparison) excuse {
	w, revision := o.p.w, o.p.revision
	switch {
	case o.p.created.Before(w.created) && o.at.Before(w.created.Add(time.Second)) && j.c.startedAfter(w.created):
		return inherited
	case !w.isRollout() && o.at.Unix() == revision.createdAt.Unix() && w.changedAt.After(o.at):
		return redeployed
	default:
		return ""
	}
}

// blind is the longest time without a manager.
const blind = 30 * time.Minute

// startedAfter reports whether a manager has started soon after an instant, and so may not have seen what happened then.
func (c *cluster) startedAfter(at time.Time) bool {
	return slices.ContainsFunc(c.starts, func(start time.Time) bool { return start.After(at.Add(-tolerance)) && start.Before(at.Add(blind)) })
}
