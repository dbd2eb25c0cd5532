package histories

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/testing/golden"
)

// knownLimit names a limit of docs/limits.md. A case counts as a known limit only by what actually happened in the model, never by what
// KICK concluded.
type knownLimit string

const (
	limitWholeSeconds      knownLimit = "loss: a first sight has whole seconds"
	limitKeyRemoval        knownLimit = "loss: the API server did not date the removal of a key"
	limitMissedRevert      knownLimit = "loss: changed and changed back unseen"
	limitStartBeforeRevert knownLimit = "loss: a container started before KICK saw its content leave, and that content returned"
	limitUnreportedStart   knownLimit = "loss: the kubelet had not reported a start, and its source was reverted or recreated"
	limitUnrefreshedVolume knownLimit = "loss: a container started after a revert had ended the request, and before its volume was refreshed"
	limitOlderTemplate     knownLimit = "loss: a Pod of an older template started without a source that the current template requires"
	limitRecreatedUnread   knownLimit = "loss: a source was recreated before a first sight"

	limitLateTimestamp     knownLimit = "extra: dated later than it happened"
	limitMissedTermination knownLimit = "early: an old Pod left before KICK saw it shut down"
	limitUnseenProgress    knownLimit = "early: a Pod existed or was ready for a while, and the leader could not see it"
	limitDuringRollback    knownLimit = "early: into a rollback, whose revision is old"
	limitUntimedRelease    knownLimit = "early or late: a change without a timestamp was read late, around a release"
	limitUnseenHookEnd     knownLimit = "late: Helm's last hook has ended, and its upgrade has changed nothing since"
	limitUnseenRecovery    knownLimit = "late: a Pod of a Rollout has recovered, and the status of the Rollout has not changed"
	limitApparentLoop      knownLimit = "late: a source changed by chance with the same delay after three restarts"
	limitLateStampRemoval  knownLimit = "failure: a stamp that a tool removed was missed for half a minute"
)

// maxCasesPerThousand caps the cases of each known limit per thousand restarts, at about twice what long runs show. A limit with more cases
// has begun to hide a bug.
var maxCasesPerThousand = map[knownLimit]int{
	limitWholeSeconds:      2,
	limitKeyRemoval:        5,
	limitMissedRevert:      10,
	limitStartBeforeRevert: 5,
	limitUnreportedStart:   1,
	limitUnrefreshedVolume: 1,
	limitOlderTemplate:     1,
	limitRecreatedUnread:   5,
	limitLateTimestamp:     15,
	limitMissedTermination: 3,
	limitUnseenProgress:    1,
	limitDuringRollback:    6,
	limitUntimedRelease:    1,
	limitUnseenHookEnd:     2,
	limitUnseenRecovery:    1,
	limitApparentLoop:      1,
	limitLateStampRemoval:  2,
}

// minRestartsForCaps is how many restarts a run needs before its counts say anything about those rates.
const minRestartsForCaps = 5000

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

// check compares the counts of the default seed with testdata, so that no new case goes unnoticed. It compares the counts of a long run
// with their caps.
func (counts *limitCounts) check(t *testing.T) {
	text := fmt.Sprintf("%d histories, %d restarts\n", counts.histories, counts.restarts)
	for _, limit := range slices.Sorted(maps.Keys(counts.cases)) {
		n := counts.cases[limit]
		text += fmt.Sprintf("%4d %s\n", n, limit)
		if most := maxCasesPerThousand[limit] * counts.restarts / 1000; counts.restarts >= minRestartsForCaps && n > most {
			t.Errorf("%q has %d cases, more than its cap of %d", limit, n, most)
		}
	}
	t.Log(text)
	if usesDefaults() {
		golden.Compare(t, t.Name(), text)
	}
}

// missed reports whether a container lacks a change that KICK could have detected.
func (o *oracle) missed(comp comparison) bool {
	if !comp.stale() {
		return false
	}
	var limit knownLimit
	if comp.readAfterDeletion() && !comp.optional {
		limit = limitOlderTemplate
	}
	if o.startedOnUnrefreshedVolume(comp) {
		limit = limitUnrefreshedVolume
	}
	for _, s := range o.readsOfChange(comp.source, comp.version) {
		if limit == "" {
			limit = o.limitOfRead(comp, s)
		}
		if limit == "" && o.readSameContent(comp, s) { // The read showed nothing new, so an earlier read had to detect the content.
			comp.version = o.c.lastChangeFor(comp.target, s.previous)
			comp.change = o.c.history[comp.source][comp.version]
			return !comp.stale() || o.missed(comp)
		}
	}
	if limit != "" {
		o.noteLimit(limit, comp.p.w, comp.at)
		return false
	}
	if earlier, found := o.sameContentBefore(comp); found {
		return o.missed(earlier)
	}
	return true
}

// startedOnUnrefreshedVolume reports whether KICK had ended the request for a revert, and a container then started with the files from
// before that revert.
func (o *oracle) startedOnUnrefreshedVolume(comp comparison) bool {
	endedBeforeStart := !comp.r.successBefore.Before(comp.at)
	return comp.r.use.files() && comp.r.readAt.Before(comp.at) && endedBeforeStart && o.revertsRead(comp)
}

// revertsRead reports whether the source had the content of a change already before the container read it.
func (o *oracle) revertsRead(comp comparison) bool {
	hadContent := func(c change) bool { return !comp.differs(c.data, comp.data) }
	return slices.ContainsFunc(o.c.history[comp.source][:max(0, comp.r.version)], hadContent)
}

// sameContentBefore finds the previous change to the same content, if the container lacks it too. If a known limit hides that change, KICK
// assumes that the container has this content, also when it returns.
func (o *oracle) sameContentBefore(comp comparison) (comparison, bool) {
	history := o.c.history[comp.source]
	for version := comp.version - 1; version > comp.r.version; version-- {
		if !comp.differs(history[version].data, comp.data) {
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
	differs := func(c change) bool { return comp.differs(history[s.previous].data, c.data) }
	if s.first() || slices.ContainsFunc(history[*s.oldest:s.version+1], differs) {
		return false
	}
	recreated := slices.ContainsFunc(history[s.previous+1:s.version+1], func(c change) bool { return !c.deletedAt.IsZero() && !c.noTimestamp })
	return !comp.optional || !recreated
}

// limitOfRead names the limit that hides a change from the read which should have shown it, if any.
func (o *oracle) limitOfRead(comp comparison, s sourceRead) knownLimit {
	history := o.c.history[comp.source]
	writtenBefore := !s.written.After(comp.p.scheduledAt)
	gone := slices.ContainsFunc(comp.keys, func(key string) bool { return history[s.version].data[key] == "" })
	reverted := o.readSameContent(comp, s)
	switch {
	case reverted && comp.r.version < 0 && comp.noTimestamp, reverted && comp.r.version > s.previous && !o.couldRead(s, comp.r.version):
		return limitMissedRevert
	case o.startedBeforeRevert(comp), o.startedBeforeDeletionShown(comp):
		return limitStartBeforeRevert
	case o.hiddenByKubelet(comp, s):
		return limitUnreportedStart
	case !s.first() && comp.noTimestamp && writtenBefore && !o.couldRead(s, comp.r.version) && o.lacksOnlyUnseenKeys(comp, s):
		return limitKeyRemoval
	case s.first() && !s.seesCreation && writtenBefore && comp.at.Before(s.written.Add(time.Second)):
		return limitWholeSeconds
	case s.first() && o.looksAwaited(comp, s):
		return limitRecreatedUnread
	case s.first() && gone, s.first() && o.onlyLacksUntimedChanges(comp), s.first() && comp.noTimestamp && writtenBefore:
		return limitKeyRemoval
	case comp.noTimestamp && comp.adoption.trustsTimestamp(s):
		return limitKeyRemoval
	default:
		return ""
	}
}

// revertedUnread reports whether a version reverts changes that a manager could not read.
func (o *oracle) revertedUnread(name sourceref.Source, version int) bool {
	history := o.c.history[name]
	return slices.ContainsFunc(o.readsOfChange(name, version), func(s sourceRead) bool {
		skipped := !s.first() && s.previous < version-1 && !o.couldRead(s, version-1)
		return skipped && maps.Equal(history[s.previous].data, history[version].data)
	})
}

// couldRead reports whether a manager could have read a version that it has skipped: the write has a timestamp, the source was not deleted
// since, and the API server still had the version.
func (o *oracle) couldRead(s sourceRead, version int) bool {
	if version < 0 { // The source did not exist.
		return false
	}
	history := o.c.history[s.name]
	deleted := slices.ContainsFunc(history[version+1:s.version+1], func(c change) bool { return !c.deletedAt.IsZero() })
	return !history[version].noTimestamp && !deleted && s.at.Sub(history[version+1].at) < compactAfter
}

// startedBeforeDeletionShown reports whether a container started without a source, and before the watch showed its deletion.
func (o *oracle) startedBeforeDeletionShown(comp comparison) bool {
	return comp.r.version < 0 && slices.ContainsFunc(o.c.deletionsShown[sourceAddress(comp.source)], func(shown period) bool {
		return !comp.r.readAt.Before(shown.from) && comp.r.firstStart.Before(shown.until.Add(tolerance))
	})
}

// looksAwaited reports whether a container read a source that was then deleted and created again, and started only afterwards. It looks
// as if it had waited for the new source.
func (o *oracle) looksAwaited(comp comparison, s sourceRead) bool {
	return o.recreatedSinceRead(comp, s) && !comp.k.started.Before(s.written)
}

// recreatedSinceRead reports whether the last write that a read shows is a creation of the source, after the container had read it.
func (o *oracle) recreatedSinceRead(comp comparison, s sourceRead) bool {
	return slices.ContainsFunc(o.c.history[comp.source][:s.version+1], func(c change) bool {
		return comp.r.readAt.Before(c.deletedAt) && c.at.Truncate(time.Second).Equal(s.written)
	})
}

// hiddenByKubelet reports whether KICK ended a request without knowing of a container's start, and only that start disproves that the Pod
// waited for the source or kept earlier content.
func (o *oracle) hiddenByKubelet(comp comparison, s sourceRead) bool {
	if comp.k.unreportedAtSuccess != comp.k.containerState {
		return false
	}
	foundRecreated := s.first() && o.recreatedSinceRead(comp, s)
	return o.revertsRead(comp) || foundRecreated
}

// lacksOnlyUnseenKeys reports whether a container differs from the source only in keys that were added and removed between two reads.
func (o *oracle) lacksOnlyUnseenKeys(comp comparison, s sourceRead) bool {
	seen := maps.Clone(comp.r.data)
	maps.DeleteFunc(seen, func(key, _ string) bool {
		return comp.data[key] == "" && o.c.history[comp.source][s.previous].data[key] == ""
	})
	return !comp.differs(seen, comp.data)
}

// onlyLacksUntimedChanges reports whether a container has the content of the last write that has a timestamp.
func (o *oracle) onlyLacksUntimedChanges(comp comparison) bool {
	history := o.c.history[comp.source]
	version := comp.version
	for version > 0 && history[version].noTimestamp {
		version--
	}
	return !comp.differs(comp.r.data, history[version].data)
}

// startedBeforeRevert reports whether a container started between a change and its revert, and before the timestamp that a manager could
// give the change.
func (o *oracle) startedBeforeRevert(comp comparison) bool {
	history := o.c.history[comp.source]
	for replaced := 1; replaced <= comp.r.version; replaced++ {
		late := func(s sourceRead) bool {
			unreadable := replaced < s.version && !o.couldRead(s, replaced)
			wrongTimestamp := history[replaced].noTimestamp || unreadable
			if s.first() || !wrongTimestamp {
				return false
			}
			knowsOfGap := s.at.Sub(history[*s.oldest].at) > compactAfter && !history[*s.oldest].noTimestamp
			return !knowsOfGap && comp.r.firstStart.Before(s.at.Add(tolerance))
		}
		if !comp.differs(history[replaced-1].data, comp.data) && slices.ContainsFunc(o.readsOfChange(comp.source, replaced), late) {
			return true
		}
	}
	return false
}
