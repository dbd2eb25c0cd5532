package scan

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/compat"
)

// valuesPageSize bounds the memory of a list with values, of which each object may have a megabyte.
const valuesPageSize = 32

// readsValues reports whether the user has passed a value to compare with. Any other scan fetches only metadata.
func (q *Query) readsValues() bool { return len(q.Expected) > 0 || q.OldValue != nil }

// readSources keeps the metadata of the sources of one kind.
func (i *inventory) readSources(ctx context.Context, kind v1alpha1.SourceKind) (err error) {
	found := metadataByName{}
	keep := func(object client.Object) {
		key := source.KeyOf(kind, object)
		if i.query.readsValues() {
			i.readValues(key, object)
		}
		if named := i.query.Source; named.Name == "" || named == key.Source {
			kept := meta.AsPartialObjectMetadata(object)
			dropValues(kept.Annotations)
			found[client.ObjectKeyFromObject(object)] = kept
		}
	}
	var single client.Object = source.Metadata(kind)
	var list client.ObjectList = metadataList(corev1.SchemeGroupVersion, string(kind))
	limit := client.Limit(pageSize)
	if i.query.readsValues() {
		single, list = source.Whole(kind)
		limit = valuesPageSize
	}
	switch name := i.query.Source.Name; {
	case name == "", i.query.OldValue != nil:
		err = i.each(ctx, list, keep, limit)
	case i.namespace == metav1.NamespaceAll:
		err = i.each(ctx, list, keep, limit, client.MatchingFields{metav1.ObjectNameField: name})
	default: // More users may get a source than list it.
		if err = i.Client.Get(ctx, client.ObjectKey{Namespace: i.namespace, Name: name}, single); err == nil {
			keep(single)
		}
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("read the %ss: %w", kind, err)
	}
	i.mutex.Lock()
	defer i.mutex.Unlock()
	i.sources[kind] = found
	return nil
}

// dropValues removes the annotations that may hold values. Of kubectl's copy of the object, it keeps the name.
func dropValues(annotations map[string]string) {
	_, applied := annotations[corev1.LastAppliedConfigAnnotation]
	maps.DeleteFunc(annotations, func(_, value string) bool { return !compat.CanBeMark(value) })
	if applied {
		annotations[corev1.LastAppliedConfigAnnotation] = ""
	}
}

// readValues compares and searches the values of a source, and keeps none of them.
func (i *inventory) readValues(key source.Key, object client.Object) {
	content := source.ContentOf(key.Kind, object)
	i.keys[key] = slices.AppendSeq(slices.AppendSeq([]string{}, maps.Keys(content.Data)), maps.Keys(content.BinaryData))
	if len(i.query.Expected) > 0 && key.Source == i.query.Source {
		i.contents[key] = i.compare(key, object.GetResourceVersion(), content)
	}
	if i.query.OldValue != nil {
		i.searchSource(key, content)
	}
}

// readSourcesWithValues runs after the Pods are read. A value that a Pod has read is then still there, or its source has a later write.
// KICK's webhook is not asked, because it compares no values.
func (i *inventory) readSourcesWithValues(ctx context.Context) error {
	i.contents = map[source.Key]*Contents{}
	i.keys = map[source.Key][]string{}
	for _, kind := range source.Kinds() {
		if i.query.OldValue == nil && kind != i.query.Source.Kind {
			continue
		}
		switch err := i.readSources(ctx, kind); {
		case apierrors.IsForbidden(err):
			i.forbiddenReads = append(i.forbiddenReads, string(kind)+"s: you do not have permission to read their values")
		case err != nil:
			return err
		}
	}
	i.addListedSources()
	if i.ledger == nil && len(i.contents) > 0 {
		i.queryWebhook(ctx) // Its record only makes the time of the last change more exact.
	}
	return nil
}

func sourcesForbidden(kind v1alpha1.SourceKind) string {
	return string(kind) + "s: you do not have permission to list them, which the check needs to read their metadata"
}
