// Package freshness decides whether the running Pods of a workload provably carry the last change of every source in scope.
//
// A Pod carries a change if it came to its node after that change. No rule rests on how long a kubelet takes. A change exactly at a
// bound counts as carried.
package freshness

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Changes holds the time of the last relevant change of each source in scope.
type Changes map[deps.Source]time.Time

// Latest returns the time of the latest change, zero for none.
func (c Changes) Latest() time.Time {
	var latest time.Time
	for _, at := range c {
		latest = instant.Latest(latest, at)
	}
	return latest
}

// Without returns the changes that are not covered.
func (c Changes) Without(coverage Coverage) Changes {
	return c.filter(func(source deps.Source, at time.Time) bool { return !coverage.covers(source, at) })
}

// And returns these changes and others, each source at the later of its times.
func (c Changes) And(others Changes) Changes {
	all := Changes{}
	maps.Copy(all, c)
	for source, at := range others {
		if at.After(all[source]) {
			all[source] = at
		}
	}
	return all
}

// After returns the changes later than the bound.
func (c Changes) After(bound time.Time) Changes {
	return c.filter(func(_ deps.Source, at time.Time) bool { return at.After(bound) })
}

func (c Changes) filter(keep func(deps.Source, time.Time) bool) Changes {
	kept := Changes{}
	for source, at := range c {
		if keep(source, at) {
			kept[source] = at
		}
	}
	return kept
}

// Newest returns the sources from the newest change to the oldest, ties in the order of sources.
func (c Changes) Newest() []deps.Source {
	return slices.SortedFunc(maps.Keys(c), func(a, b deps.Source) int { return cmp.Or(c[b].Compare(c[a]), a.Compare(b)) })
}

// Coverage is a set of changes that some Pods are known to carry, with all older changes of the same sources.
type Coverage struct {
	Changes Changes
	// Through covers the sources that Changes had no room for: their changes up to this instant are carried. It is the
	// zero time where nothing was left out.
	Through time.Time
}

func (c Coverage) covers(source deps.Source, at time.Time) bool {
	if carried, listed := c.Changes[source]; listed {
		return !at.After(carried)
	}
	return !c.Through.IsZero() && !at.After(c.Through)
}

// Evidence is what is known of a workload's Pods. Revision and Pods cost reads, so they may be missing at first; the
// verdict says when they are needed.
type Evidence struct {
	// CreatedAt is when the workload object was created.
	CreatedAt time.Time
	// NoneOlder is a lower bound for the creation of all Pods, zero if unknown. It is the creation of the workload, unless
	// the workload may have adopted older Pods (kubectl delete --cascade=orphan).
	NoneOlder time.Time
	// Rollout is the state of the present rollout.
	Rollout rollout.State
	// Debuts holds the sources whose last change brought a source or keys into being.
	Debuts map[deps.Source]*observation.Debut
	// Returned holds the earlier times in which each source had its present content.
	Returned map[deps.Source][]observation.Span
	// Settled is true if no restart is open for the changes, because KICK judged them when they came. The order within a
	// second is no longer known, so a change in the second of a Pod's arrival counts as carried.
	Settled bool
	// Judged are the changes for which a request has ended well. A container that has started since saw no other content.
	Judged Coverage
	// TrustedUntil is the instant up to which the policies take all content as carried, zero for none.
	TrustedUntil time.Time
	// Carried are the changes that the present template's stamp is known to cover. It is set only when KICK issued the
	// stamp that the template carries: any other stamp proves nothing.
	Carried Coverage
	// Revision is the revision of the present template, nil when not found.
	Revision *rollout.Revision
	// RevisionRead is true once Revision has been looked up.
	RevisionRead bool
	// Preceding are the changes that were written before the present revision was made, as far as the order of writes is known. Dates do
	// not tell the order within a second.
	Preceding Changes
	// Waited is true if the restart has waited long enough for somebody to delete the revision. Its controller then
	// recreates the revision around the old Pods (kubectl delete replicaset --cascade=orphan).
	Waited bool
	// RunsSince is an instant since which some Pod of the current template has run, as far as the workload's status shows. It is
	// zero if unknown.
	RunsSince time.Time
	// Pods are the Pods of the workload, including terminating Pods. These need no restart and affect no verdict.
	Pods []Pod
	// PodsRead is true once Pods have been listed.
	PodsRead bool
	// Earlier is the previous finding, if the workload has not changed since.
	Earlier Finding
	// PodsLate is true if the list may lag a moment. Such a list can prove that a Pod is stale, but not that all are fresh.
	PodsLate bool
}

// Outcome is the kind of a verdict.
type Outcome int

// The outcomes. NeedsRevision and NeedsPods ask for more evidence and are no judgement.
const (
	Fresh Outcome = iota
	Stale
	NeedsRevision
	NeedsPods
)

// Verdict is the result of a judgement.
type Verdict struct {
	Outcome Outcome
	// Stale are the changes that some Pod does not provably carry.
	Stale Changes
	// Recalled is true if the verdict comes from an earlier finding. That is enough to keep waiting, but not to restart.
	Recalled bool
}

// Judge compares the changes with the evidence, cheapest evidence first. The rollout must be complete: while one is
// in progress there is no stable set of Pods to judge.
func Judge(changes Changes, evidence Evidence) Verdict {
	open := changes.Without(evidence.Carried).After(evidence.NoneOlder)
	if len(open) == 0 {
		return Verdict{Outcome: Fresh}
	}
	if evidence.allOfRevision() {
		if !evidence.RevisionRead && !evidence.predates(open) {
			return judgeUnrevised(open, evidence)
		}
		// A revision that may have been recreated around older Pods counts only after the Pods were read.
		if rest := open.filter(evidence.hasNotRevised); len(rest) > 0 || evidence.PodsRead || !evidence.Waited {
			open = rest
		}
	}
	if len(open) == 0 {
		return Verdict{Outcome: Fresh}
	}
	return judgePods(changes, open, evidence)
}

// judgeUnrevised asks for the revision, unless the Pods provably lack all changes that no request has judged yet. A restart is due then,
// and it also brings whatever else they may lack.
func judgeUnrevised(open Changes, evidence Evidence) Verdict {
	if news := open.Without(evidence.Judged); len(news) > 0 && !evidence.PodsRead && evidence.predates(news) && evidence.ranBefore(news) {
		return Verdict{Outcome: Stale, Stale: news}
	}
	return Verdict{Outcome: NeedsRevision}
}

// judgePods judges those of the changes that no proof of the template covers.
func judgePods(changes, open Changes, evidence Evidence) Verdict {
	switch lacked := evidence.Earlier.lacked(open); {
	case evidence.PodsRead:
	case evidence.anyReturned(open) && !maps.EqualFunc(evidence.Earlier.Asked, changes, time.Time.Equal):
		return Verdict{Outcome: NeedsPods} // Pods from before such a change may carry it.
	case evidence.ranBefore(open):
		return Verdict{Outcome: Stale, Stale: open}
	case evidence.anyDebut(lacked.Without(Coverage{Changes: evidence.Earlier.Asked})):
		return Verdict{Outcome: NeedsPods} // A Pod that lacked an earlier change may have waited for this one.
	case len(lacked) > 0:
		return Verdict{Outcome: Stale, Stale: lacked, Recalled: true}
	default:
		return Verdict{Outcome: NeedsPods}
	}
	stale := open.filter(func(source deps.Source, at time.Time) bool {
		return anyLacks(evidence.Pods, evidence.change(source, at))
	})
	switch {
	case len(stale) > 0:
		return Verdict{Outcome: Stale, Stale: stale}
	case evidence.PodsLate:
		return Verdict{Outcome: NeedsPods}
	default:
		return Verdict{Outcome: Fresh}
	}
}

// JudgeTemplate compares the changes with the current template instead of the running Pods. It serves a stuck rollout, which
// only a change newer than the template may replace.
func JudgeTemplate(changes Changes, evidence Evidence) Verdict {
	open := changes.Without(evidence.Carried).After(evidence.NoneOlder)
	if len(open) == 0 {
		return Verdict{Outcome: Fresh}
	}
	if !evidence.RevisionRead {
		return Verdict{Outcome: NeedsRevision}
	}
	if open = open.filter(evidence.hasNotRevised); len(open) == 0 {
		return Verdict{Outcome: Fresh}
	}
	return Verdict{Outcome: Stale, Stale: open}
}

// Lingering returns the terminating Pods that may lack one of the changes. Until they are gone, old credentials may still be in use.
// No proof of the template holds for these Pods.
func Lingering(changes Changes, evidence Evidence) []Pod {
	return slices.DeleteFunc(slices.Clone(evidence.Pods), func(pod Pod) bool {
		lacks := func(source deps.Source, at time.Time) bool {
			return pod.lacks(change{source: source, at: at, debut: evidence.Debuts[source], returned: evidence.Returned[source]})
		}
		return !pod.leaves() || len(changes.filter(lacks)) == 0
	})
}

// ranBefore reports whether some Pod provably ran before each of the changes. With mixed templates that proves nothing,
// because that Pod may read none of the sources.
func (e Evidence) ranBefore(changes Changes) bool {
	return e.allOfRevision() && !e.anyReturned(changes) && !e.RunsSince.IsZero() && len(changes.After(e.RunsSince)) == len(changes)
}

func (e Evidence) anyReturned(changes Changes) bool {
	return len(changes.filter(func(source deps.Source, _ time.Time) bool { return len(e.Returned[source]) > 0 })) > 0
}

func (e Evidence) anyDebut(changes Changes) bool {
	return len(changes.filter(func(source deps.Source, _ time.Time) bool { return e.Debuts[source] != nil })) > 0
}

// change is one change of a source, with the evidence that concerns it.
type change struct {
	source          deps.Source
	at              time.Time
	settled, judged bool
	debut           *observation.Debut
	returned        []observation.Span
}

func (e Evidence) change(source deps.Source, at time.Time) change {
	return change{source, at, e.Settled, e.Judged.covers(source, at), e.Debuts[source], e.returned(source)}
}

// returned lists the earlier spans of the present content. A span includes the whole second of its start if the Pods of that second are
// known to carry it: by KICK's stamp, by their revision, or by the end of a request.
func (e Evidence) returned(source deps.Source) []observation.Span {
	spans := slices.Clone(e.Returned[source])
	for i, span := range spans {
		byTemplate := e.Rollout.Complete && e.allOfRevision() && (e.Carried.covers(source, span.Since) || e.hasRevised(source, span.Since))
		if !span.Since.After(e.TrustedUntil) && span.Until.After(e.TrustedUntil) { // The Pods are trusted to have this content.
			spans[i].Since = time.Time{}
		} else if byTemplate || e.Judged.covers(source, span.Since) && !e.Rollout.Partial {
			spans[i].Since = span.Since.Truncate(time.Second)
		}
	}
	return spans
}

// anyLacks reports whether some Pod that is not terminating may lack the change.
func anyLacks(pods []Pod, change change) bool {
	return slices.ContainsFunc(pods, func(pod Pod) bool { return !pod.leaves() && pod.lacks(change) })
}

// ReadBefore reports whether some staying Pod may have read a source before the second in which it changed.
func ReadBefore(source deps.Source, changedAt time.Time, pods []Pod) bool {
	return anyLacks(pods, change{source: source, at: changedAt.Truncate(time.Second)})
}
