package dynamiccache

import (
	"context"
	"reflect"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/kick-dev/kick/internal/cluster/intern"
)

// byNamespace is the index behind In. Its name cannot collide with an index name that a caller would choose.
const byNamespace = "/namespace"

// entry is what the cache keeps of an object. An entry without a value stands for no object.
type entry struct {
	cache.ObjectName

	uid   types.UID
	value any
}

// GetObjectMeta implements metav1.ObjectMetaAccessor, by which the reflector names the objects of a streamed list.
func (e *entry) GetObjectMeta() metav1.Object {
	return &metav1.ObjectMeta{Namespace: e.Namespace, Name: e.Name}
}

func newIndexer(indexes map[string]func(any) []string) cache.Indexer {
	indexers := cache.Indexers{byNamespace: func(object any) ([]string, error) { return []string{object.(*entry).Namespace}, nil }}
	for name, values := range indexes {
		indexers[name] = func(object any) ([]string, error) { return values(object.(*entry).value), nil }
	}
	return cache.NewIndexer(func(object any) (string, error) { return object.(*entry).String(), nil }, indexers)
}

// Get returns the transformed object, or nil.
func (w *Watch) Get(namespace, name string) any {
	return w.entry(cache.NewObjectName(namespace, name)).value
}

// In returns the transformed objects of a namespace, in no order. The empty name stands for all namespaces.
func (w *Watch) In(namespace string) []any { return valuesOf(w.entriesIn(namespace)) }

// ByIndex returns the transformed objects that one of the kind's indexes lists under a value, in no order.
func (w *Watch) ByIndex(index, value string) []any {
	entries, _ := w.objects.ByIndex(index, value) // An unknown index lists nothing.
	return valuesOf(entries)
}

func valuesOf(entries []any) []any {
	for i, e := range entries {
		entries[i] = e.(*entry).value
	}
	return entries
}

func (w *Watch) entriesIn(namespace string) []any {
	if namespace == metav1.NamespaceAll {
		return w.objects.List()
	}
	entries, _ := w.objects.ByIndex(byNamespace, namespace) // The index exists.
	return entries
}

func (w *Watch) entry(name cache.ObjectName) *entry {
	if found, exists, _ := w.objects.GetByKey(name.String()); exists {
		return found.(*entry)
	}
	return &entry{ObjectName: name}
}

// toEntry turns an object of the reflector into an entry, unless it is one already.
func (w *Watch) toEntry(object any) *entry {
	read, ok := object.(*unstructured.Unstructured)
	if !ok {
		return object.(*entry)
	}
	name := cache.NewObjectName(intern.String(read.GetNamespace()), read.GetName())
	return &entry{ObjectName: name, uid: read.GetUID(), value: w.kind.Transform(read)}
}

// put stores or removes an object, and reports the change.
func (w *Watch) put(ctx context.Context, next *entry) {
	old := w.entry(next.ObjectName)
	recreated := next.value != nil && old.uid != next.uid
	if !recreated && reflect.DeepEqual(old.value, next.value) {
		return
	}
	// Neither call can fail, since the functions for keys and indexes cannot.
	if next.value == nil {
		_ = w.objects.Delete(old)
	} else {
		_ = w.objects.Update(next)
	}
	if w.kind.OnChange != nil {
		w.kind.OnChange(ctx, old.value, next.value)
	}
}

// replace makes the objects the only ones of a namespace, or of all.
func (w *Watch) replace(ctx context.Context, namespace string, objects []any) {
	listed := make(map[cache.ObjectName]bool, len(objects))
	for _, object := range objects {
		e := w.toEntry(object)
		listed[e.ObjectName] = true
		w.put(ctx, e)
	}
	for _, object := range w.entriesIn(namespace) {
		if name := object.(*entry).ObjectName; !listed[name] {
			w.put(ctx, &entry{ObjectName: name})
		}
	}
}
