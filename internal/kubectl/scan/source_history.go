package scan

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// sourceHistory is what is known of the changes of one source.
type sourceHistory struct {
	Source
	// metadata is nil if the source is missing or forbidden.
	metadata *metav1.PartialObjectMetadata
	// record is nil if the ledger has none. It is outdated if the source was written since, and KICK is not going to read it.
	record   *sourcerecord.Record
	outdated bool
	// immutableRecreated is true if the source is known to have replaced an immutable one.
	immutableRecreated bool
	// unknownReason says why the last change may be later than known, empty if it may not. assumedReason says the same if waiting cannot
	// resolve it.
	unknownReason, assumedReason string
	// written is the last write by an owner of content. untimedChange is a later change that KICK has reported, such as the removal of a
	// key.
	written, untimedChange time.Time
	// valuesRead is true if Facts has the values. byValue is the result of Query.checksByValue.
	valuesRead, byValue bool
}

func (i *inventory) metadata(key source.Key) *metav1.PartialObjectMetadata {
	return i.sources[key.Kind][types.NamespacedName{Namespace: key.Namespace, Name: key.Name}]
}

// historyOf combines the ledger and the metadata. KICK follows a source if a managed workload counts its changes. requested is the last
// change that any request names.
func (i *inventory) historyOf(key source.Key, followed bool, requested time.Time) *sourceHistory {
	h := &sourceHistory{
		Source:   Source{Namespace: key.Namespace, Kind: key.Kind, Name: key.Name, State: UpToDate, Consumers: []Consumer{}},
		metadata: i.metadata(key), byValue: i.query.checksByValue(key),
	}
	last, asked := i.webhookStates[key]
	h.record = ledger.Import(last.Record)
	if h.record == nil && i.ledger != nil {
		h.record = i.ledger.Get(key)
	}
	if i.sources[key.Kind] == nil {
		h.unknownReason = "you do not have permission to list " + string(key.Kind) + "s"
		return h
	}
	h.Missing = h.metadata == nil
	if h.Missing {
		return h
	}
	values, valuesRead := i.contents[key]
	h.valuesRead = valuesRead
	h.Facts.Values = values.Values
	h.Facts.Version = h.metadata.ResourceVersion
	if i.fromWebhookOnly && last.ReadVersion == "" {
		h.unknownReason = "you may not read the " + string(key.Kind) + ", and KICK does not answer or has not read it yet"
		h.UnreadReason = h.unknownReason
		return h
	}
	h.written = source.LastWrite(h.metadata)
	followed = followed || last.ReadVersion != ""
	if h.record != nil {
		h.immutableRecreated = h.record.ImmutableRecreated
		last.ReadVersion = h.record.ResourceVersion
		last.ReadAt = h.record.LastWrite
	}
	managerRuns := asked || i.kick.Ready()
	read := sourcerecord.ReadInput{
		Current:  sourcerecord.SourceVersion{ResourceVersion: h.metadata.ResourceVersion, LastWrite: h.written},
		Recorded: sourcerecord.SourceVersion{ResourceVersion: last.ReadVersion, LastWrite: last.ReadAt},
		Watched:  followed && managerRuns && !h.byValue,
	}
	if read.Watched { // Otherwise nobody is going to read the later writes, and the record is outdated.
		read.Awaited = i.query.Awaited[key]
	}
	switch sourcerecord.CheckRead(read) {
	case sourcerecord.NeverRead:
		if asked {
			h.assumedReason = "only KICK can detect a removed key, and KICK did not respond: check that it is running and that you have " +
				"its restart role (kick-restart by default)"
		}
	case sourcerecord.NotWatched:
		expectedBack := followed && i.kick != nil && !i.kick.SwitchedOff()
		h.markOutdated(last.ReadAt, expectedBack)
	case sourcerecord.NotRecorded:
		h.unknownReason = "KICK has not yet recorded the last write" + inspect.UnreadHint
	case sourcerecord.WriteRead:
	}
	if !h.byValue {
		h.UnreadReason = h.unknownReason
	}
	h.setTime(timeutil.Latest(requested, last.LastChange))
	if h.byValue {
		h.relyOnValues(values.immutable)
	}
	return h
}

// markOutdated notes that the source was written after its record. expectedBack is true if KICK will read it once it runs again.
func (h *sourceHistory) markOutdated(recordedWrite time.Time, expectedBack bool) {
	h.outdated = true
	doubt := "the last write to the " + string(h.Kind) + " has no timestamp and may have removed a key"
	lostKey := h.record != nil && source.MayHaveLostKey(h.metadata, h.record.Keys)
	if lostKey {
		doubt = "a key seems to be gone from the " + string(h.Kind) + ", which leaves no timestamp"
	}
	switch {
	case h.written.After(recordedWrite) && !lostKey:
	case expectedBack:
		h.unknownReason = doubt + ", and KICK has to be running to tell"
	default:
		h.assumedReason = doubt + ", and KICK is stopped or no longer tracks the " + string(h.Kind)
	}
}

// relyOnValues drops the doubts about the time of the last change, which revocation.Decide settles without KICK.
func (h *sourceHistory) relyOnValues(immutable bool) {
	h.unknownReason = ""
	h.assumedReason = ""
	if immutable && !h.recorded() {
		h.Facts.MayBeCached = true
		h.assumedReason = "the " + string(h.Kind) + " is immutable, and only KICK can tell whether it has replaced one of the same name, " +
			"which a kubelet may still serve; if the name is new, wait with only --old-value-file and --state"
	}
}

// removedKey names a key that the source lacks, and without which a container of the Pod could not have started. It is empty for none.
// Nothing else shows such a removal without KICK's record.
func (h *sourceHistory) removedKey(pod *freshness.Pod, refs []sourceref.Reference) string {
	started := func(reader sourceref.Reader) bool { return !pod.Starts[reader.Container].First.IsZero() }
	for _, ref := range refs {
		for _, key := range ref.RequiredKeys {
			if h.valuesRead && !slices.Contains(h.Facts.Values.Keys, key) && slices.ContainsFunc(ref.Readers, started) {
				return key
			}
		}
	}
	return ""
}

// setTime sets the time of the last change or write. reported is the last change that a request or KICK's webhook has named.
func (h *sourceHistory) setTime(reported time.Time) {
	h.WrittenAt = h.written
	switch {
	case h.recorded() && !h.record.ChangedAt.Equal(h.record.FirstReadAt):
		h.ChangedAt = h.record.ChangedAt
		h.WrittenAt = time.Time{}
	case reported.Truncate(time.Second).After(h.written):
		h.ChangedAt = reported
		h.WrittenAt = time.Time{}
		h.untimedChange = reported
	case !source.HasWriteTimestamp(h.metadata):
		h.WrittenAt = time.Time{}
		h.unknownReason = "the " + string(h.Kind) + " has no timestamp in managedFields"
	case h.recorded():
		h.WrittenAt = h.record.ChangedAt
	}
}

func (h *sourceHistory) recorded() bool { return h.record != nil && !h.outdated }

// foundAtFirstRead reports whether a change is a write after the creation that KICK knows only by its timestamp.
func (h *sourceHistory) foundAtFirstRead(changedAt time.Time) bool {
	return h.recorded() && changedAt.Equal(h.record.FirstReadAt) && h.record.CreationAt(changedAt) == nil
}

// readState returns the last change that concerns a consumer. Without a policy, only the keys that the consumer reads count.
func (h *sourceHistory) readState(o *owner, effective policy.Effective, reference sourceref.Reference) facts.SourceReadState {
	if h.recorded() {
		state, _ := facts.ReadStateOf(effective, reference, h.metadata, h.record)
		if state.FromFirstRead && !effective.Managed() {
			state.ChangedAt = sourcerecord.Writes{CreatedAt: h.metadata.CreationTimestamp.Time}.LatestPossible(state.ChangedAt)
		}
		return state
	}
	estimate := facts.Estimate{Metadata: h.metadata, Outdated: h.record, UntimedChange: h.untimedChange}
	state, immutableRecreated := estimate.ReadState(effective, reference, o.request)
	h.immutableRecreated = h.immutableRecreated || immutableRecreated
	return state
}
