package v1alpha1

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// SourceRecord is what KICK stores about one Secret or ConfigMap, to detect whether and when its content changed. Each record is stored as
// a JSON string, so that the API server does not have to validate and track every field on each write.
//
// +kubebuilder:validation:Type=string
type SourceRecord struct {
	// kind is Secret or ConfigMap.
	//
	// +required
	// +kubebuilder:validation:Enum=Secret;ConfigMap
	Kind SourceKind `json:"kind"`

	// name is the name of the source.
	//
	// +required
	Name string `json:"name"`

	// resourceVersion is the version that KICK last read. KICK does not read the source again while it has this version.
	//
	// +required
	ResourceVersion string `json:"resourceVersion"`

	// changedAt is when the content last changed, with microseconds.
	//
	// +required
	ChangedAt metav1.MicroTime `json:"changedAt"`

	// lastWrite is the API server's timestamp of the last write when the record was made, in whole seconds.
	//
	// +required
	LastWrite metav1.Time `json:"lastWrite"`

	// createdAt is the creation timestamp that the source had when KICK first read it. Records from older releases lack the field.
	//
	// +optional
	CreatedAt metav1.Time `json:"createdAt,omitzero"`

	// fingerprint is a keyed hash of the content. It reveals nothing without the fingerprint key, which is stored in a Secret.
	//
	// +required
	Fingerprint []byte `json:"fingerprint"`

	// keyID identifies the fingerprint key. KICK replaces a record that was made with another key, without restarting workloads.
	//
	// +required
	KeyID string `json:"keyID"`

	// encoding is the version of the format in which the content was hashed. KICK handles a different version like a different keyID.
	//
	// +required
	Encoding int32 `json:"encoding"`

	// keys holds the digest and the last change of each key, for a source of at most 256 keys.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=512
	Keys []KeyRecord `json:"keys,omitempty"`

	// keysOmitted is true for a source of more than 256 keys. Any change then counts as a change of every key.
	//
	// +optional
	KeysOmitted bool `json:"keysOmitted,omitempty"`

	// pending is true until every workload that uses the changed source has a KickRequest. After a crash, KICK processes pending changes
	// again.
	//
	// +optional
	Pending bool `json:"pending,omitempty"`

	// earlier lists the most recent previous versions of the content, oldest first.
	//
	// +optional
	// +listType=atomic
	Earlier []RecordedSpan `json:"earlier,omitempty"`

	// tried lists still older versions, for which the ledger has a trial on which other namespaces rely.
	//
	// +optional
	// +listType=atomic
	Tried []RecordedSpan `json:"tried,omitempty"`

	// absences lists the most recent periods in which the source was deleted, oldest first.
	//
	// +optional
	// +listType=atomic
	Absences []RecordedSpan `json:"absences,omitempty"`

	// emptied is true while a Secret that used to have content is empty.
	//
	// +optional
	Emptied bool `json:"emptied,omitempty"`

	// firstSight is the timestamp that KICK assigned to the content at its first read. Records from older releases lack the field.
	//
	// +optional
	FirstSight metav1.Time `json:"firstSight,omitzero"`

	// witnessed is true if KICK saw the source being created, and false if the source already existed.
	//
	// +optional
	Witnessed bool `json:"witnessed,omitempty"`

	// unreadUntil is the last time at which the source may have had content that KICK never read, because the API server no longer had
	// that version, there were too many versions, or the source was deleted. It is absent if there was no such time.
	//
	// +optional
	UnreadUntil metav1.Time `json:"unreadUntil,omitzero"`

	// gaps lists the periods in which a Secret had no keys. Only older releases write gaps, and keep the digests of the last content.
	//
	// +optional
	// +listType=atomic
	Gaps []RecordedSpan `json:"gaps,omitempty"`

	// contentAt is when the content itself last changed, for a record with gaps.
	//
	// +optional
	ContentAt metav1.MicroTime `json:"contentAt,omitzero"`

	// certificates lists the most recent values of the key tls.crt, each with the time from when it was written until it expires.
	//
	// +optional
	// +listType=atomic
	Certificates []RecordedSpan `json:"certificates,omitempty"`

	// immutable is true while the source is immutable.
	//
	// +optional
	Immutable bool `json:"immutable,omitempty"`

	// reborn is true once an immutable source has been deleted and recreated with the same name. Kubelets may keep serving the old content.
	//
	// +optional
	Reborn bool `json:"reborn,omitempty"`

	// Encoded is not stored. A writer that still has the result of MarshalJSON for this record may set it, to save that work.
	Encoded []byte `json:"-"`
}

// RecordedSpan is a period of time in the record of a source.
type RecordedSpan struct {
	// from is the start of the period.
	//
	// +required
	From metav1.MicroTime `json:"from"`

	// until is the end of the period, if it has one.
	//
	// +optional
	Until metav1.MicroTime `json:"until,omitzero"`

	// digest is a keyed hash of the content or value during the period.
	//
	// +optional
	Digest []byte `json:"digest,omitempty"`
}

// recordFields are the fields of a SourceRecord without its methods.
type recordFields SourceRecord

// MarshalJSON implements json.Marshaler.
func (r SourceRecord) MarshalJSON() ([]byte, error) {
	if r.Encoded != nil {
		return r.Encoded, nil
	}
	text, err := json.Marshal(recordFields(r))
	if err != nil {
		return nil, err
	}
	return json.Marshal(string(text))
}

// UnmarshalJSON implements json.Unmarshaler. An unreadable record becomes the zero record, which names no source. An error would
// make the other records of the ledger unreadable too.
func (r *SourceRecord) UnmarshalJSON(data []byte) error {
	var (
		text   string
		fields recordFields
	)
	if json.Unmarshal(data, &text) != nil || json.Unmarshal([]byte(text), &fields) != nil {
		fields = recordFields{}
	}
	*r = SourceRecord(fields)
	return nil
}

// KeyRecord is the record of one key of a source.
type KeyRecord struct {
	// name is the name of the key. An empty name stands for all keys that may have been removed while the source had too many keys to
	// record.
	//
	// +required
	Name string `json:"name"`

	// digest is a keyed hash of the value, truncated to 8 bytes. It is absent for a key that was removed.
	//
	// +optional
	Digest []byte `json:"digest,omitempty"`

	// changedAt is when the key was last changed, added or removed.
	//
	// +required
	ChangedAt metav1.MicroTime `json:"changedAt"`

	// added is true while the key has its first value, and KICK has seen the source without the key.
	//
	// +optional
	Added bool `json:"added,omitempty"`

	// earlier lists the most recent previous values, oldest first.
	//
	// +optional
	// +listType=atomic
	Earlier []RecordedSpan `json:"earlier,omitempty"`
}

// KickLedger is KICK's internal record of the Secrets and ConfigMaps of one namespace. It holds keyed hashes and timestamps, and no
// values. Ledgers are stored in the namespace that KICK runs in. Do not edit them. A running KICK writes a deleted ledger again. If KICK
// is not running, it later reads the Secrets and ConfigMaps as if for the first time.
//
// +kubebuilder:object:root=true
// +kubebuilder:printcolumn:name="Source Namespace",type=string,JSONPath=`.sourceNamespace`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type KickLedger struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// sourceNamespace is the namespace of the recorded Secrets and ConfigMaps.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	SourceNamespace string `json:"sourceNamespace"`

	// records holds one record for each Secret or ConfigMap.
	//
	// +optional
	// +listType=atomic
	Records []SourceRecord `json:"records,omitempty"`

	// trials holds the results of the namespace's canaries. They have a ledger of their own, whose name ends in .canaries.
	//
	// +optional
	// +listType=atomic
	Trials []Trial `json:"trials,omitempty"`
}

// Trial records how one canary has done with one change.
type Trial struct {
	// kind is the kind of the canary.
	//
	// +required
	Kind WorkloadKind `json:"kind"`

	// name is the name of the canary.
	//
	// +required
	Name string `json:"name"`

	// change is the change that the canary tries.
	//
	// +required
	Change SourceChange `json:"change"`

	// result is Trying, Passed or Failed.
	//
	// +required
	Result TrialResult `json:"result"`

	// troubled is true once a Pod was down with the change, or the rollout was blocked. Losing its Pods then fails the canary.
	//
	// +optional
	Troubled bool `json:"troubled,omitempty"`

	// downBefore is true if the canary already had a Pod down when the trial began, and no earlier trial explained that.
	//
	// +optional
	DownBefore bool `json:"downBefore,omitempty"`

	// stamp identifies the restart that began the trial. It is empty if the Pods got the change in another way, and "skipped"
	// if a user proceeded before the canary had started.
	//
	// +optional
	Stamp string `json:"stamp,omitempty"`

	// startedAt is when the trial began.
	//
	// +required
	StartedAt metav1.MicroTime `json:"startedAt"`

	// passedAt is when the canary passed.
	//
	// +optional
	PassedAt metav1.MicroTime `json:"passedAt,omitzero"`

	// superseded is true if the source changed again before the canary had passed.
	//
	// +optional
	Superseded bool `json:"superseded,omitempty"`

	// sharedBy lists the cluster policies under which other namespaces rely on the trial, even after its own namespace is deleted.
	//
	// +optional
	// +listType=atomic
	SharedBy []string `json:"sharedBy,omitempty"`

	// local is true if no other namespace relies on the trial. Trials of older releases have neither local nor sharedBy.
	//
	// +optional
	Local bool `json:"local,omitempty"`

	// proceed is a user's decision to go on without a success, from the canary's KickRequest.
	//
	// +optional
	Proceed *Proceed `json:"proceed,omitempty"`

	// followerProceed is such a decision from the KickRequest of a waiting workload.
	//
	// +optional
	FollowerProceed *Proceed `json:"followerProceed,omitempty"`
}

// HasProceed reports whether any user has decided to go on without a success.
func (t *Trial) HasProceed() bool { return t.Proceed != nil || t.FollowerProceed != nil }

// TrialResult is the state of a trial.
type TrialResult string

// The states of a trial.
const (
	TrialTrying TrialResult = "Trying"
	TrialPassed TrialResult = "Passed"
	TrialFailed TrialResult = "Failed"
)

// KickLedgerList is a list of KickLedgers.
//
// +kubebuilder:object:root=true
type KickLedgerList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []KickLedger `json:"items"`
}
