package scan

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// readMetadata reads the sources of a scan that compares no values.
func (i *inventory) readMetadata(ctx context.Context) error {
	var tasks []readTask
	for _, kind := range source.Kinds() {
		if i.query.Source.Kind == "" || i.query.Source.Kind == kind {
			readKind := func(ctx context.Context) error { return i.readSources(ctx, kind) }
			tasks = append(tasks, readTask{readKind, sourcesForbidden(kind), &i.forbiddenReads})
		}
	}
	if err := readConcurrently(ctx, tasks); err != nil {
		return err
	}
	if i.addListedSources(); i.ledgerForbidden {
		i.queryRecords(ctx)
	}
	return nil
}

// mayReport returns a function that rules out the sources which no result needs. Most sources of a cluster have no reader.
func (i *inventory) mayReport() func(source.Key) bool {
	if named := i.query.Source; named.Name != "" {
		return func(key source.Key) bool { return key.Source == named }
	}
	used := i.usedSources()
	withPatterns := sets.New[string]()
	for _, o := range i.owners {
		if _, patterns := o.effective.NamedSources(); len(patterns) > 0 {
			withPatterns.Insert(o.namespace)
		}
	}
	return func(key source.Key) bool {
		return i.query.readsValues() || used.Has(key) || withPatterns.Has(key.Namespace)
	}
}

// readSources keeps the metadata of the sources of one kind.
func (i *inventory) readSources(ctx context.Context, kind v1alpha1.SourceKind) (err error) {
	found := metadataByName{}
	mayReport := i.mayReport()
	keep := func(object client.Object) {
		key := source.KeyOf(kind, object)
		if i.query.readsValues() {
			i.readValues(ctx, key, object)
		}
		if mayReport(key) {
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
	case i.query.OldValue != nil:
		err = i.eachExceptHelmRecords(ctx, kind, keep)
	case name == "":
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
	maps.DeleteFunc(annotations, func(_, value string) bool { return !toolannotation.CanBeMark(value) })
	if applied {
		annotations[corev1.LastAppliedConfigAnnotation] = ""
	}
}

func sourcesForbidden(kind v1alpha1.SourceKind) string {
	return string(kind) + "s: you do not have permission to list them, which the check needs to read their metadata"
}
