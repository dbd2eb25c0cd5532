package revocation

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/internal/core/podreport"
)

// checkOldValue requires that no place has the old value, and that no Pod can have read it. For the named source, the Pods in
// ofCopies are left to checkCopies.
func (c *check) checkOldValue(search Scan, ofCopies sets.Set[types.UID]) {
	c.Memory.BeganAt = cmp.Or(c.Memory.BeganAt, search.StartedAt)
	if search.Places > 0 {
		c.Memory.Found = true
		c.note(Finding{Kind: OldValueFound})
	}
	c.checkReaders(search.Pods)
	c.Memory.noteOwners(search.Pods, c.firstLook && c.goal.BeforeChange)
	c.Memory.searched = map[Key]string{}
	for n := range search.Sources {
		source := &search.Sources[n]
		// A wildcard speaks only of earlier contents, so it does not excuse what could not be searched.
		if keys := source.Values.TooLarge; len(keys) > 0 && !c.goal.Unrelated.Name(source.Key.Source) {
			c.note(Finding{Kind: NotUnpacked, Source: source.Key, Keys: keys})
		}
		switch place, wasPlace := c.Memory.Places[source.Key]; {
		case wasPlace && place.isOfOtherValue(source):
			c.note(Finding{Kind: OtherOldValue, Source: source.Key})
		case len(source.Values.WithOldValue) > 0:
			delete(c.Memory.Versions, source.Key)
			c.Memory.Places[source.Key] = OldVersion{
				Version: source.Version, Keys: source.Values.WithOldValue,
				LastWrite: source.Timestamps.LastWrite, LastSeen: search.StartedAt,
			}
		case wasPlace:
			c.checkFormerPlace(source, &search)
		case source.Key.Source == c.goal.Source:
			c.checkOtherSource(source, &search, ofCopies)
		case c.goal.Unrelated.Match(source.Key.Source), podreport.IsServiceAccountSource(source.Key.Source):
			for _, consumer := range source.Consumers {
				c.proofs += len(consumer.Pods)
			}
		default:
			c.checkOtherSource(source, &search, nil)
		}
	}
}

// isOfOtherValue reports whether the search that found this version was for another value: the source has kept its content, but the
// current search finds other keys, or none.
func (v OldVersion) isOfOtherValue(source *Source) bool {
	before := sets.New(v.Keys...)
	now := sets.New(source.Values.WithOldValue...)
	if v.Version == source.Version {
		return !now.Equal(before)
	}
	// A new label changes the version too. Some writes of content leave no timestamp, such as the removal of a key, so it only counts if
	// the value seems to have left one key and entered another.
	stamps := source.Timestamps
	sameLastWrite := stamps.Present && stamps.MergingWriter == "" && stamps.LastWrite.Equal(v.LastWrite)
	moved := !now.IsSuperset(before) && !before.IsSuperset(now)
	return sameLastWrite && moved
}

// checkReaders requires that every Pod is gone that was seen reading the old value. That needs no timestamp.
func (c *check) checkReaders(pods []ListedPod) {
	for _, pod := range pods {
		if pod.ReadsOldValue {
			c.Memory.Readers = append(c.Memory.Readers, pod.UID)
		}
	}
	slices.Sort(c.Memory.Readers)
	c.Memory.Readers = slices.Compact(c.Memory.Readers)
	for _, pod := range pods {
		if c.Memory.isReader(pod.UID) {
			c.note(Finding{Kind: ReaderRuns, Source: Key{Namespace: pod.Namespace}, Owner: pod.Owner, Automatic: pod.Terminating})
		}
	}
}

// checkFormerPlace requires that the Pods were scheduled after the old value left, because no search sees every reader.
func (c *check) checkFormerPlace(source *Source, search *Scan) {
	change := c.Memory.lastChange(source, search)
	for _, consumer := range source.Consumers {
		consumer.Pods = c.proveByFirstRead(source, consumer.Pods, search)
		c.checkPods(source, consumer, change)
	}
	c.checkRollouts(source, search.StartedAt)
}

// checkOtherSource is for a source in which the old value was never seen. Nothing in the cluster tells what it held before its last change.
func (c *check) checkOtherSource(source *Source, search *Scan, checkedElsewhere sets.Set[types.UID]) {
	c.Memory.searched[source.Key] = source.Version
	for _, consumer := range source.Consumers {
		var older []Pod
		for _, pod := range consumer.Pods {
			if pod.State == podreport.UpToDate || checkedElsewhere.Has(pod.UID) {
				c.proofs++
			} else if !c.Memory.isReader(pod.UID) { // A reader has to go in any case.
				older = append(older, pod)
			}
		}
		switch older = c.proveByFirstRead(source, older, search); {
		case len(older) == 0:
		case source.Record.Unread:
			c.note(Finding{Kind: Unread, Source: source.Key})
		default:
			c.note(consumer.finding(Doubt, source, older, Change{Basis: ByFirstRead, By: c.Memory.firstSeen(source, search)}))
		}
	}
}

// proveByFirstRead proves the Pods that were scheduled after this version was first read, so that a restart ends every doubt about a
// timestamp. It returns the other Pods.
func (c *check) proveByFirstRead(source *Source, pods []Pod, search *Scan) (unproven []Pod) {
	for _, pod := range pods {
		fromKubeletCache := source.MayBeCached || pod.State == podreport.Deleted
		if fromKubeletCache || pod.scheduledBefore(c.Memory.firstSeen(source, search)) {
			unproven = append(unproven, pod)
		} else {
			c.proofs++
		}
	}
	return unproven
}
