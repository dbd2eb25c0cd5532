package scan

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Expected holds, by key, the values that every copy of a source has to have.
type Expected map[string]credential.Value

// Keys returns the keys in order.
func (e Expected) Keys() []string { return slices.Sorted(maps.Keys(e)) }

// Contents is what a scan keeps of a copy whose values it has compared.
type Contents struct {
	// Comparisons lacks the expected keys that the copy does not have.
	Comparisons map[string]credential.Comparison
	// SeenBy is a time by which the copy had its current version.
	SeenBy    time.Time
	immutable bool
}

// Has reports whether the copy has the expected value of a key. The contents may be nil.
func (c *Contents) Has(key string) bool {
	if c == nil {
		return false
	}
	comparison, present := c.Comparisons[key]
	return present && comparison == credential.Equal
}

// compare compares a copy that the API server has just returned.
func (i *inventory) compare(key source.Key, version string, content fingerprint.Content) *Contents {
	contents := &Contents{
		Comparisons: map[string]credential.Comparison{}, SeenBy: i.Clock.AfterLastResponse().Add(time.Second), immutable: content.Immutable,
	}
	for name, stored := range content.Values() {
		if expected, named := i.query.Expected[name]; named {
			contents.Comparisons[name] = expected.Compare(stored)
		}
	}
	if before := i.query.Previous.Find(key); before != nil && before.Version == version {
		contents.SeenBy = before.Contents.SeenBy
	}
	return contents
}

// Find returns the result for a source, nil for none. The report may be nil.
func (r *Report) Find(key source.Key) *Source {
	if r == nil {
		return nil
	}
	if n := slices.IndexFunc(r.Sources, func(s Source) bool { return s.Key() == key }); n >= 0 {
		return &r.Sources[n]
	}
	return nil
}

// timestampDoubt says why the last change may be later than the timestamps of the source show, and is empty if it may not.
func (h *sourceHistory) timestampDoubt() string {
	switch writer := source.WriterWithOldTimestamp(h.metadata); {
	case h.sawLastChange():
		return ""
	case !source.HasWriteTimestamp(h.metadata):
		return "it has no timestamp in managedFields"
	case writer != "":
		return writer + " takes over the fields of other writers and keeps its own, older timestamp"
	case h.outdated && source.MayHaveLostKey(h.metadata, h.record.Keys):
		return "a key seems to be gone from it, which leaves no timestamp"
	default:
		return ""
	}
}

// sawLastChange reports whether KICK has read the versions before and after the last change, or has seen the source being created.
func (h *sourceHistory) sawLastChange() bool {
	if !h.recorded() || !h.record.UnreadUntil.Before(h.record.ChangedAt.Truncate(time.Second)) {
		return false
	}
	return !h.ChangedAt.IsZero() || h.record.CreationObserved
}

// relyOnContents replaces the doubts about a source by a time that every Pod has to be newer than. The contents are known, so nothing
// depends on KICK.
func (h *sourceHistory) relyOnContents() {
	h.unknownReason = ""
	h.assumedReason = ""
	h.unread = false
	switch {
	case h.TimestampDoubt != "":
		h.notBefore = h.Contents.SeenBy
	case !h.recorded():
		h.notBefore = h.written.Add(time.Second)
	}
	if h.Contents.immutable && !h.recorded() {
		h.assumedReason = "the " + string(h.Kind) + " is immutable, and only KICK can tell whether it has replaced one of the same name, " +
			"which a kubelet may still serve"
	}
}

// removedKey names a key that the source lacks, and without which a container of the Pod could not have started. It is empty for none.
// Nothing else shows such a removal without KICK's record.
func (h *sourceHistory) removedKey(pod *freshness.Pod, refs []sourceref.Reference) string {
	started := func(reader sourceref.Reader) bool { return !pod.Starts[reader.Container].First.IsZero() }
	for _, ref := range refs {
		for _, key := range ref.RequiredKeys {
			if h.keys != nil && !slices.Contains(h.keys, key) && slices.ContainsFunc(ref.Readers, started) {
				return key
			}
		}
	}
	return ""
}

// olderThanContents returns the result for a Pod that only notBefore shows to be stale.
func (h *sourceHistory) olderThanContents() Result {
	if h.TimestampDoubt == "" {
		return Result{State: PossiblyOld, Why: "the Pod is not newer than the last write"}
	}
	return Result{State: PossiblyOld, Why: "the Pod is older than this command, and the time of the last write is uncertain"}
}

// restartForContents says what to do about such Pods. KICK sees no reason to restart them.
func (u *sourceUse) restartForContents() Restart {
	restart := Restart{Summary: "only a Pod that is newer than the last write counts", Remedy: "restart " + u.owner.String()}
	if doubt := u.history.TimestampDoubt; doubt != "" {
		restart.Summary = "the time of the last write is uncertain: " + doubt
		restart.Remedy += " while this command runs"
	}
	return restart
}
