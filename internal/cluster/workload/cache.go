package workload

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/intern"
)

// cacheEntry is stored in an informer instead of a workload's object. The metadata lets event handlers treat it as an object.
type cacheEntry struct {
	metav1.PartialObjectMetadata
	workload Workload
}

// Slim is a cache transform that replaces an object by its Workload, which is much smaller. Of returns that Workload. Cache reads such
// informers, because the client of controller-runtime expects the original type.
func Slim(object any) (any, error) {
	full, ok := object.(client.Object)
	if !ok {
		return object, nil
	}
	w, ok := Of(full)
	if !ok || w.cached { // An informer may transform an object twice.
		return object, nil
	}
	slim := &cacheEntry{workload: *w}
	slim.APIVersion = intern.String(w.Key.Kind.GroupVersion().String())
	slim.Kind = string(w.Key.Kind)
	slim.ObjectMeta = slimMetadata(full)
	w = &slim.workload
	w.Key.Namespace = slim.Namespace
	w.object = &slim.PartialObjectMetadata
	w.template = w.template.slim()
	w.cached = true
	if w.selector != nil {
		w.selector.MatchLabels = intern.Map(w.selector.MatchLabels)
	}
	return slim, nil
}

// slimMetadata returns the metadata that KICK reads. Workloads share equal values.
func slimMetadata(object metav1.Object) metav1.ObjectMeta {
	annotations := object.GetAnnotations()
	if annotations[corev1.LastAppliedConfigAnnotation] != "" { // A shared map lacks this key, so it is never modified here.
		delete(annotations, corev1.LastAppliedConfigAnnotation)
	}
	return metav1.ObjectMeta{
		Namespace: intern.String(object.GetNamespace()), Name: object.GetName(), UID: object.GetUID(),
		ResourceVersion: object.GetResourceVersion(), Generation: object.GetGeneration(),
		CreationTimestamp: object.GetCreationTimestamp(), DeletionTimestamp: object.GetDeletionTimestamp(),
		Labels: intern.Map(object.GetLabels()), Annotations: intern.Map(annotations), OwnerReferences: object.GetOwnerReferences(),
	}
}

// sourceIndex finds workloads by "namespace/indexKey".
const sourceIndex = "terms"

// Cache is the Store of the manager. It reads informers whose transform is Slim, all of which have to exist before the first read.
type Cache struct {
	// informers has one informer of each kind for each watched namespace.
	informers []informer
}

type informer struct {
	toolscache.SharedIndexInformer
	kind v1alpha1.WorkloadKind
}

// NewInformer is the type of the option by which controller-runtime creates informers.
type NewInformer = func(toolscache.ListerWatcher, runtime.Object, time.Duration, toolscache.Indexers) toolscache.SharedIndexInformer

// WrapNewInformer returns a NewInformer that creates the informers of workloads, and passes other kinds to next.
func (c *Cache) WrapNewInformer(next NewInformer) NewInformer {
	return func(lists toolscache.ListerWatcher, example runtime.Object, resync time.Duration, indexers toolscache.Indexers,
	) toolscache.SharedIndexInformer {
		w, ok := Of(example.(client.Object))
		if !ok {
			return next(lists, example, resync, indexers)
		}
		created := toolscache.NewSharedIndexInformer(lists, example, resync,
			toolscache.Indexers{toolscache.NamespaceIndex: toolscache.MetaNamespaceIndexFunc, sourceIndex: namespacedIndexKeys})
		c.informers = append(c.informers, informer{SharedIndexInformer: created, kind: w.Key.Kind})
		return created
	}
}

func namespacedIndexKeys(object any) ([]string, error) {
	w := &object.(*cacheEntry).workload
	indexKeys := w.IndexKeys()
	for i := range indexKeys {
		indexKeys[i] = w.Key.Namespace + "/" + indexKeys[i]
	}
	return indexKeys, nil
}

// Get implements Store.
func (c *Cache) Get(ctx context.Context, key Key) (*Workload, error) {
	for _, informer := range c.informers {
		if informer.kind != key.Kind {
			continue
		}
		if err := informer.waitForSync(ctx); err != nil {
			return nil, err
		}
		if object, found, _ := informer.GetStore().GetByKey(key.objectKey().String()); found {
			return &object.(*cacheEntry).workload, nil
		}
	}
	return nil, nil
}

// List implements Store.
func (c *Cache) List(ctx context.Context, namespace, indexKey string) (workloads []*Workload, err error) {
	for _, informer := range c.informers {
		if err := informer.waitForSync(ctx); err != nil {
			return nil, err
		}
		var objects []any
		switch indexer := informer.GetIndexer(); {
		case namespace == metav1.NamespaceAll:
			objects = indexer.List()
		case indexKey == "":
			objects, err = indexer.ByIndex(toolscache.NamespaceIndex, namespace)
		default:
			objects, err = indexer.ByIndex(sourceIndex, namespace+"/"+indexKey)
		}
		if err != nil {
			return nil, fmt.Errorf("list workloads of kind %s: %w", informer.kind, err)
		}
		for _, object := range objects {
			workloads = append(workloads, &object.(*cacheEntry).workload)
		}
	}
	return workloads, nil
}

// waitForSync waits for the first list, so that no workload seems to be missing.
func (i informer) waitForSync(ctx context.Context) error {
	if i.HasSynced() || toolscache.WaitForCacheSync(ctx.Done(), i.HasSynced) {
		return nil
	}
	return fmt.Errorf("wait for the first list of kind %s: %w", i.kind, ctx.Err())
}
