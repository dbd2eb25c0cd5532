package v1alpha1

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// SourceRecord lets KICK detect and date a change of one source. A ledger stores each record as a JSON string. Otherwise the API
// server would spend most of each write on checking and tracking the fields of all records.
//
// +kubebuilder:validation:Type=string
type SourceRecord struct {
	// kind of the source.
	//
	// +required
	// +kubebuilder:validation:Enum=Secret;ConfigMap
	Kind SourceKind `json:"kind"`

	// name of the source.
	//
	// +required
	Name string `json:"name"`

	// resourceVersion last seen. A source still at this version is not read again.
	//
	// +required
	ResourceVersion string `json:"resourceVersion"`

	// changedAt is when the content last changed, with microseconds.
	//
	// +required
	ChangedAt metav1.MicroTime `json:"changedAt"`

	// lastWrite is the last write the API server had dated when the record was made, in whole seconds.
	//
	// +required
	LastWrite metav1.Time `json:"lastWrite"`

	// createdAt is the creation time of the source when KICK first saw it. Records from older releases lack the field.
	//
	// +optional
	CreatedAt metav1.Time `json:"createdAt,omitzero"`

	// fingerprint is the keyed digest of the content. It is of no use without the key, which lives in a Secret.
	//
	// +required
	Fingerprint []byte `json:"fingerprint"`

	// keyID names the key of the fingerprint. KICK replaces a record made under another key, without a restart.
	//
	// +required
	KeyID string `json:"keyID"`

	// encoding is the version of the format in which the content was digested. KICK treats another version like another keyID.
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

	// pending is true until every consumer of the change has its request. Pending changes are delivered again
	// after a crash.
	//
	// +optional
	Pending bool `json:"pending,omitempty"`

	// earlier are the last contents before the present one, oldest first.
	//
	// +optional
	// +listType=atomic
	Earlier []RecordedSpan `json:"earlier,omitempty"`

	// emptied is true while a Secret that had content has none.
	//
	// +optional
	Emptied bool `json:"emptied,omitempty"`

	// firstSight is the date that KICK gave the content at its first read. Records from older releases lack the field.
	//
	// +optional
	FirstSight metav1.Time `json:"firstSight,omitzero"`

	// witnessed is true if KICK saw the source being created, and did not merely find it.
	//
	// +optional
	Witnessed bool `json:"witnessed,omitempty"`

	// gaps are the times in which a Secret had no keys. Only older releases write them, and keep the digests of the last content.
	//
	// +optional
	// +listType=atomic
	Gaps []RecordedSpan `json:"gaps,omitempty"`

	// contentAt is when the content itself last changed, for a record with gaps.
	//
	// +optional
	ContentAt metav1.MicroTime `json:"contentAt,omitzero"`

	// certificates are the last values of the key tls.crt, each from its arrival until the end of its validity.
	//
	// +optional
	// +listType=atomic
	Certificates []RecordedSpan `json:"certificates,omitempty"`

	// immutable is true while the source is immutable.
	//
	// +optional
	Immutable bool `json:"immutable,omitempty"`

	// reborn is true once an immutable source has been replaced under its name. Kubelets may keep serving the former content.
	//
	// +optional
	Reborn bool `json:"reborn,omitempty"`
}

// RecordedSpan is a span of time in the record of a source.
type RecordedSpan struct {
	// from is its start.
	//
	// +required
	From metav1.MicroTime `json:"from"`

	// until is its end, if it has one.
	//
	// +optional
	Until metav1.MicroTime `json:"until,omitzero"`

	// digest of the content or value in that time, keyed like the fingerprint.
	//
	// +optional
	Digest []byte `json:"digest,omitempty"`
}

// recordFields are the fields of a SourceRecord without its methods.
type recordFields SourceRecord

// MarshalJSON implements json.Marshaler.
func (r SourceRecord) MarshalJSON() ([]byte, error) {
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
	// name of the key. The empty name stands for all keys that may have been removed while the source had too many keys to record.
	//
	// +required
	Name string `json:"name"`

	// digest of the value, keyed like the fingerprint and cut to 8 bytes. Absent for a key that was removed.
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

	// earlier are the last values before the present one, oldest first.
	//
	// +optional
	// +listType=atomic
	Earlier []RecordedSpan `json:"earlier,omitempty"`
}

// KickLedger holds the records of the sources of one namespace. Ledgers live in KICK's own namespace. Do not edit them. If a
// ledger is deleted, KICK records its sources again and restarts no fresh workload.
//
// +kubebuilder:object:root=true
// +kubebuilder:printcolumn:name="Source Namespace",type=string,JSONPath=`.sourceNamespace`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type KickLedger struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// sourceNamespace is the namespace of the recorded sources.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	SourceNamespace string `json:"sourceNamespace"`

	// records, one per source.
	//
	// +optional
	// +listType=atomic
	Records []SourceRecord `json:"records,omitempty"`
}

// KickLedgerList is a list of KickLedgers.
//
// +kubebuilder:object:root=true
type KickLedgerList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []KickLedger `json:"items"`
}
