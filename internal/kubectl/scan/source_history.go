package scan

import (
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// sourceHistory is what is known of the changes of one source.
type sourceHistory struct {
	Source
	// metadata is nil if the source is missing or not seen.
	metadata *metav1.PartialObjectMetadata
	// record is nil if the ledger has none. It is outdated if the source was written since, and KICK is not going to read it.
	record   *sourcerecord.Record
	outdated bool
	// immutableRecreated is true if the source is known to have replaced an immutable one.
	immutableRecreated bool
	// unknownReason says why the last change may be later than known, empty if it may not. assumption says the same where no wait will tell.
	unknownReason, assumedReason string
	// unread is true while KICK has yet to read the last write.
	unread bool
	// written is the last write by an owner of content. undated is a later change that KICK has told of, such as the removal of a key.
	written, untimedChange time.Time
}

func (i *inventory) metadata(key source.Key) *metav1.PartialObjectMetadata {
	return i.sources[key.Kind][types.NamespacedName{Namespace: key.Namespace, Name: key.Name}]
}

// historyOf combines the ledger and the metadata. KICK follows a source if a managed workload counts its changes. requested is the last
// change that any request names.
func (i *inventory) historyOf(key source.Key, followed bool, requested time.Time) *sourceHistory {
	h := &sourceHistory{
		Source:   Source{Namespace: key.Namespace, Kind: key.Kind, Name: key.Name, State: UpToDate, Consumers: []Consumer{}},
		metadata: i.metadata(key),
	}
	last, asked := i.webhookStates[key]
	if h.record = ledger.Import(last.Record); h.record == nil && i.ledger != nil {
		h.record = i.ledger.Get(key)
	}
	if i.sources[key.Kind] == nil {
		h.unknownReason = "you do not have permission to list " + string(key.Kind) + "s"
		return h
	}
	if h.Missing = h.metadata == nil; h.Missing {
		return h
	}
	if i.fromWebhookOnly && last.ReadVersion == "" {
		h.unknownReason = "you may not read the " + string(key.Kind) + ", and KICK does not answer or has not read it yet"
		h.unread = true
		return h
	}
	h.written = source.LastWrite(h.metadata)
	followed = followed || last.ReadVersion != ""
	if h.record != nil {
		h.immutableRecreated = h.record.ImmutableRecreated
		last.ReadVersion = h.record.ResourceVersion
		last.ReadAt = h.record.LastWrite
	}
	runs := asked || i.kick.Ready()
	readSinceTheCall := !i.query.WrittenBy.IsZero() && last.ReadAt.After(i.query.WrittenBy)
	switch order, err := resourceversion.CompareResourceVersion(last.ReadVersion, h.metadata.ResourceVersion); {
	case last.ReadVersion == "" && asked:
		h.assumedReason = "only KICK can detect a removed key, and KICK did not respond: check that it is running and that you have its " +
			"restart role (kick-restart by default)"
	case last.ReadVersion == "", err == nil && order >= 0:
	case !followed || !runs:
		if h.outdated = true; !h.written.After(last.ReadAt) {
			h.assumedReason = "the last write to the " + string(key.Kind) + " has no timestamp and may have removed a key, " +
				"and KICK is stopped or no longer tracks the " + string(key.Kind)
		}
	case readSinceTheCall:
	case h.written.After(last.ReadAt):
		h.unknownReason = "KICK has not yet recorded the last write" + inspect.UnreadHint
	case i.now.Before(i.assumedReadAt(h.written)): // KICK records the removal of a key at once, and the labels of others never.
		h.unknownReason = "KICK may not have read the last write yet, which takes up to " + inspect.AssumeReadAfter.String()
	}
	h.unread = h.unknownReason != ""
	h.setTime(timeutil.Latest(requested, last.LastChange))
	return h
}

// setTime sets the time of the last change or write. told is the last change that a request or KICK's webhook has named.
func (h *sourceHistory) setTime(reported time.Time) {
	switch h.WrittenAt = h.written; {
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

// assumedReadAt returns when a running KICK is assumed to have read a write.
func (i *inventory) assumedReadAt(written time.Time) time.Time {
	if !i.query.WrittenBy.IsZero() {
		written = i.query.WrittenBy
	}
	if i.kick == nil {
		return written.Add(inspect.AssumeReadAfter)
	}
	for _, condition := range i.kick.Deployment.Status.Conditions {
		if condition.Type == appsv1.DeploymentAvailable {
			written = timeutil.Latest(written, condition.LastTransitionTime.Time)
		}
	}
	return written.Add(inspect.AssumeReadAfter)
}

// readState returns the last change that concerns a consumer. Under the empty scope only the keys that it reads count.
func (h *sourceHistory) readState(o *owner, effective policy.Effective, reference sourceref.Reference) (readState facts.SourceReadState) {
	if h.recorded() {
		if readState, _ = facts.ReadStateOf(effective, reference, h.metadata, h.record); readState.FromFirstRead && !effective.Managed() {
			readState.ChangedAt = h.endOfSecond(readState.ChangedAt)
		}
		return readState
	}
	reference.AllKeys = reference.AllKeys || !effective.ByKey(source.ForPolicy(reference, h.metadata))
	written, known := h.lastWrite(reference)
	readState = facts.SourceReadState{Source: reference.Source, ChangedAt: h.endOfSecond(written)}
	if h.record != nil {
		consumed, _ := h.record.ChangeTimesFor(reference)
		known = timeutil.Latest(known, consumed)
	}
	if o.request != nil { // The request has exact times for a user who may not read the ledger.
		status := &o.request.Status
		known = timeutil.Latest(known, changesIn(status)[reference.Source])
		readState.FromFirstRead = status.AdoptedAt != nil && written.Before(status.AdoptedAt.Truncate(time.Second))
	}
	if known.After(written) && known.Truncate(time.Second).Equal(h.metadata.CreationTimestamp.Time) { // KICK saw it being recreated.
		h.immutableRecreated = h.immutableRecreated || len(ownersOf(h.metadata, "immutable")) > 0
	}
	if !known.Before(written) {
		readState.ChangedAt = known
	}
	if readState.ChangedAt.Equal(h.metadata.CreationTimestamp.Time) {
		readState.Creation = &sourcerecord.Creation{Source: true}
	}
	return readState
}

func changesIn(status *v1alpha1.KickRequestStatus) freshness.Changes {
	return requeststatus.Changes(status.Causes).Merge(requeststatus.Coverage(status.CurrentRollout).Changes)
}

// endOfSecond returns the end of the second of a write, because a Pod of that second may be older. The creation keeps its timestamp, as
// in KICK's first read: a first deploy creates sources and Pods together.
func (h *sourceHistory) endOfSecond(written time.Time) time.Time {
	if written.Equal(h.metadata.CreationTimestamp.Time) {
		return written
	}
	return written.Add(time.Second - sourcerecord.Precision)
}

// lastWrite leaves out the field managers that own none of the consumed keys. A key without an owner may have been removed by any of them,
// or by the undated change.
func (h *sourceHistory) lastWrite(reference sourceref.Reference) (written, untimedChange time.Time) {
	var narrowed metav1.PartialObjectMetadata
	narrowed.CreationTimestamp = h.metadata.CreationTimestamp
	for _, key := range reference.Keys {
		owners := ownersOf(h.metadata, key)
		reference.AllKeys = reference.AllKeys || len(owners) == 0
		narrowed.ManagedFields = append(narrowed.ManagedFields, owners...)
	}
	if reference.AllKeys {
		return h.written, h.untimedChange
	}
	return source.LastWrite(&narrowed), time.Time{}
}

// ownersOf returns the field managers that may own a field or key of some name.
func ownersOf(metadata *metav1.PartialObjectMetadata, name string) []metav1.ManagedFieldsEntry {
	return slices.DeleteFunc(slices.Clone(metadata.ManagedFields), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.FieldsV1 != nil && !strings.Contains(entry.FieldsV1.GetRawString(), `"f:`+name+`"`)
	})
}
