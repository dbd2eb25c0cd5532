// Package source reads Secrets and ConfigMaps: their metadata from a cache that holds nothing else, their content by
// targeted reads. Content is digested at once and never kept.
package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Key names a source.
type Key struct {
	Namespace string
	sourceref.Source
}

// String is "namespace/Kind/name".
func (k Key) String() string { return k.Namespace + "/" + k.Source.String() }

func (k Key) objectKey() types.NamespacedName {
	return types.NamespacedName{Namespace: k.Namespace, Name: k.Name}
}

// Metadata returns an empty object of a source kind that holds metadata alone, for watches and reads of the cache.
func Metadata(kind v1alpha1.SourceKind) *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{APIVersion: "v1", Kind: string(kind)}
}

// KeyOf names the source whose metadata an object of the given kind holds.
func KeyOf(kind v1alpha1.SourceKind, object client.Object) Key {
	return Key{
		Namespace: object.GetNamespace(),
		Kind:      kind, Name: object.GetName(),
	}
}

// ForPolicy is a source as policies see it.
func ForPolicy(reference sourceref.Reference, metadata metav1.Object) policy.Source {
	result := policy.Source{
		Source: reference.Source, Origin: reference.Origin, Labels: metadata.GetLabels(), Annotations: metadata.GetAnnotations(),
	}
	if controller := metav1.GetControllerOfNoCopy(metadata); controller != nil {
		result.Controller = controller.UID
	}
	return result
}

// LastWrite returns the latest timestamp, in whole seconds, among the creation of an object and the writes in its managedFields.
// It skips managers that own no content, because an annotation changes nothing that consumers read.
func LastWrite(object client.Object) time.Time {
	latest := object.GetCreationTimestamp().Time
	for _, entry := range object.GetManagedFields() {
		if entry.Time != nil && entry.Time.After(latest) && ownsContent(entry.FieldsV1) {
			latest = entry.Time.Time
		}
	}
	return latest
}

// HasWriteTimestamp reports whether managedFields has a timestamp for an owner of content. Otherwise LastWrite is only the creation.
func HasWriteTimestamp(object client.Object) bool {
	return slices.ContainsFunc(object.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Time != nil && ownsContent(entry.FieldsV1)
	})
}

// Writers names the field managers that own content of an object.
func Writers(object client.Object) string {
	var writers []string
	for _, entry := range object.GetManagedFields() {
		if entry.Manager != "" && ownsContent(entry.FieldsV1) {
			writers = append(writers, entry.Manager)
		}
	}
	slices.Sort(writers)
	return strings.Join(slices.Compact(writers), ", ")
}

// ownsContent reports whether a set of fields includes content. A missing or unreadable set counts as content. So does
// stringData, because server-side apply records the fields as they were sent.
func ownsContent(fields *metav1.FieldsV1) bool {
	if fields == nil {
		return true
	}
	var owned map[string]json.RawMessage
	if err := json.Unmarshal(fields.GetRawBytes(), &owned); err != nil {
		return true
	}
	isOwned := func(name string) bool { return owned[name] != nil }
	return slices.ContainsFunc([]string{"f:data", "f:stringData", "f:binaryData", "f:type", "f:immutable"}, isOwned)
}

// Reader reads sources.
type Reader struct {
	// Cache serves metadata.
	Cache client.Reader
	// Live reads from the API server.
	Live client.Reader
	// SecretsOnlyIn is the only namespace whose Secrets the cache holds, empty for no such limit.
	SecretsOnlyIn string
}

// Forbidden reports whether a source is a Secret that KICK may not read, so that the cache cannot hold it. Metadata finds no such source,
// even if it exists.
func (r *Reader) Forbidden(key Key) bool {
	return key.Kind == v1alpha1.Secret && r.SecretsOnlyIn != "" && key.Namespace != r.SecretsOnlyIn
}

// Metadata returns the metadata of a source from the cache, nil if it does not exist.
func (r *Reader) Metadata(ctx context.Context, key Key) (*metav1.PartialObjectMetadata, error) {
	object := Metadata(key.Kind)
	if err := r.Cache.Get(ctx, key.objectKey(), object); err != nil {
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		return nil, fmt.Errorf("get the metadata of %s: %w", key, err)
	}
	return object, nil
}

// ReadState reads a source from the API server and digests its content. It returns false if the source does not exist. The
// result may lag a moment, but is no older than the cached metadata or the recorded version, which may be empty.
func (r *Reader) ReadState(
	ctx context.Context, key Key, fingerprintKey fingerprint.Key, recorded string,
) (sourcerecord.SourceState, bool, error) {
	cached, err := r.Metadata(ctx, key)
	if err != nil {
		return sourcerecord.SourceState{}, false, err
	}
	object := kinds[key.Kind].object()
	err = r.Live.Get(ctx, key.objectKey(), object, notOlderThan(cached, recorded))
	if apierrors.HasStatusCause(err, metav1.CauseTypeResourceVersionTooLarge) {
		err = r.Live.Get(ctx, key.objectKey(), object) // etcd was set back to an earlier state.
	}
	if err != nil {
		return sourcerecord.SourceState{}, false, client.IgnoreNotFound(fmt.Errorf("read %s: %w", key, err))
	}
	return stateOf(key.Kind, object, fingerprintKey), true, nil
}

// ErrVersionExpired means that the API server no longer has a version. It keeps old versions for five minutes by default.
var ErrVersionExpired = errors.New("the version has expired")

// ReadStateBefore is ReadState for the version that a source had just before the given one. It returns false if the API server does not
// serve old versions, and false with NoVersion if the source did not exist then.
//
// Source: https://kubernetes.io/docs/reference/using-api/api-concepts/#resource-versions, "Exact".
func (r *Reader) ReadStateBefore(
	ctx context.Context, key Key, fingerprintKey fingerprint.Key, version string,
) (state sourcerecord.SourceState, found bool, err error) {
	revision, _ := strconv.ParseUint(version, 10, 64)
	if revision < 2 {
		return state, false, nil
	}
	justBefore := &client.ListOptions{
		Namespace: key.Namespace, FieldSelector: fields.OneTermEqualSelector(metav1.ObjectNameField, key.Name),
		Raw: &metav1.ListOptions{
			ResourceVersion: strconv.FormatUint(revision-1, 10), ResourceVersionMatch: metav1.ResourceVersionMatchExact,
		},
	}
	list := kinds[key.Kind].list()
	switch err := r.Live.List(ctx, list, justBefore); {
	case apierrors.IsResourceExpired(err), apierrors.IsGone(err):
		return state, false, ErrVersionExpired
	case apierrors.IsBadRequest(err):
		return state, false, nil
	case err != nil:
		return state, false, fmt.Errorf("read the previous version of %s: %w", key, err)
	}
	items, err := meta.ExtractList(list)
	if err != nil || len(items) == 0 {
		return sourcerecord.SourceState{ResourceVersion: sourcerecord.NoVersion}, false, err
	}
	previous := items[0].(client.Object)
	if !sourcerecord.IsOlder(previous.GetResourceVersion(), version) {
		return state, false, nil // The server has ignored the version.
	}
	return stateOf(key.Kind, previous, fingerprintKey), true, nil
}

func stateOf(kind v1alpha1.SourceKind, object client.Object, fingerprintKey fingerprint.Key) sourcerecord.SourceState {
	content := kinds[kind].content(object)
	return sourcerecord.SourceState{
		ResourceVersion: object.GetResourceVersion(),
		LastWrite:       LastWrite(object),
		CreatedAt:       object.GetCreationTimestamp().Time,
		Fingerprint:     fingerprintKey.Digest(content),
		KeyID:           fingerprintKey.ID,
		Keys:            fingerprintKey.KeyDigests(content),

		SyncedByCSI:          sourcerecord.IsSyncedByCSI(object.GetLabels()),
		Empty:                isEmptySecret(content),
		RequiredKeys:         requiredKeys[content.Type],
		Immutable:            content.Immutable,
		CertificateExpiresAt: sourcerecord.CertificateExpiry(content.Data[corev1.TLSCertKey]),
	}
}

// MissingKey returns the first of the keys that a source does not have, empty for none. It reads the source from the API server.
func (r *Reader) MissingKey(ctx context.Context, key Key, names []string) (string, error) {
	object := kinds[key.Kind].object()
	if err := client.IgnoreNotFound(r.Live.Get(ctx, key.objectKey(), object)); err != nil {
		return "", fmt.Errorf("read %s: %w", key, err)
	}
	content := kinds[key.Kind].content(object)
	for _, name := range names {
		_, text := content.Data[name]
		if _, binary := content.BinaryData[name]; !text && !binary {
			return name, nil
		}
	}
	return "", nil
}

// notOlderThan lets the API server answer from its cache, with an object at least as new as the metadata. If the metadata is
// not newer than the record, it asks for a consistent read instead. A lagging API server could otherwise return old content,
// which would look like a change.
//
// Source: https://kubernetes.io/docs/reference/using-api/api-concepts/#resource-versions, "Not older than".
func notOlderThan(cached *metav1.PartialObjectMetadata, recorded string) *client.GetOptions {
	if cached == nil {
		return &client.GetOptions{}
	}
	if recorded != "" && !sourcerecord.IsOlder(recorded, cached.ResourceVersion) {
		return &client.GetOptions{}
	}
	return &client.GetOptions{Raw: &metav1.GetOptions{ResourceVersion: cached.ResourceVersion}}
}
