package main

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/internalversion"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/pager"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

// withPagination makes informers list in pages, and transform each page before they read the next. Where the API server cannot stream a
// list, client-go would decode all objects first. Each informer needs a transform that returns a runtime.Object and accepts its own result.
func withPagination(next workload.NewInformer) workload.NewInformer {
	return func(delegate cache.ListerWatcher, example runtime.Object, resync time.Duration, indexes cache.Indexers,
	) cache.SharedIndexInformer {
		i := &pagedInformer{delegate: cache.ToListerWatcherWithContext(delegate)}
		paged := &cache.ListWatch{ListWithContextFunc: i.list, WatchFuncWithContext: i.delegate.WatchWithContext}
		i.SharedIndexInformer = next(paged, example, resync, indexes)
		return i
	}
}

type pagedInformer struct {
	cache.SharedIndexInformer
	delegate  cache.ListerWatcherWithContext
	transform cache.TransformFunc
}

// SetTransform implements cache.SharedInformer.
func (i *pagedInformer) SetTransform(transform cache.TransformFunc) error {
	i.transform = transform
	return i.SharedIndexInformer.SetTransform(transform)
}

// list always asks for the most recent version, because the API server ignores the size of a page at version 0.
func (i *pagedInformer) list(ctx context.Context, _ metav1.ListOptions) (runtime.Object, error) {
	all, _, err := pager.New(i.page).List(ctx, metav1.ListOptions{})
	return all, err
}

// page transforms copies of the items, because a pointer to one item would keep the whole page in memory.
func (i *pagedInformer) page(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	list, err := i.delegate.ListWithContext(ctx, options)
	if err != nil {
		return nil, err
	}
	at := list.(metav1.ListInterface)
	page := &internalversion.List{ResourceVersion: at.GetResourceVersion(), Continue: at.GetContinue()}
	return page, meta.EachListItemWithAlloc(list, func(object runtime.Object) error {
		kept, err := i.transform(object)
		if err == nil {
			page.Items = append(page.Items, kept.(runtime.Object))
		}
		return err
	})
}
