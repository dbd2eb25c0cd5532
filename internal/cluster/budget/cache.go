// Package budget serves PodDisruptionBudgets. The manager's cache would wait forever for a kind that KICK may not list. This cache
// passes the refusal on, so that restarts can go on without budgets.
package budget

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	policyclient "k8s.io/client-go/kubernetes/typed/policy/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/kick-dev/kick/internal/cluster/intern"
	"github.com/kick-dev/kick/internal/cluster/watching"
	"github.com/kick-dev/kick/internal/core/disruption"
)

// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=list;watch

// Cache watches the budgets of some namespaces, or of all.
type Cache struct {
	// Changed is called with the former state of a budget that may have held a restart back. It has to be set before Start.
	Changed func(namespace string, before disruption.Budget)

	watches map[string]*watched
}

// watched is the watch of one namespace, or of all.
type watched struct {
	store    cache.Indexer
	informer cache.Controller
	// refusal is the answer to the last request if the API server refused it.
	refusal atomic.Pointer[error]
}

// NewCache returns a cache of the namespaces; nil stands for all.
func NewCache(clients policyclient.PodDisruptionBudgetsGetter, namespaces []string) *Cache {
	if namespaces == nil {
		namespaces = []string{metav1.NamespaceAll}
	}
	c := &Cache{watches: map[string]*watched{}}
	for _, namespace := range namespaces {
		c.watches[namespace] = c.watch(clients.PodDisruptionBudgets(namespace))
	}
	return c
}

func (c *Cache) watch(budgets policyclient.PodDisruptionBudgetInterface) *watched {
	w := &watched{}
	store, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ObjectType: &policyv1.PodDisruptionBudget{}, Transform: slim,
		Indexers: cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc},
		Handler:  cache.ResourceEventHandlerFuncs{UpdateFunc: c.updated, DeleteFunc: c.deleted},
		ListerWatcher: &cache.ListWatch{
			ListWithContextFunc: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
				list, err := budgets.List(ctx, options)
				return list, w.answered(err)
			},
			WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
				events, err := budgets.Watch(ctx, options)
				return events, w.answered(err)
			},
		},
	})
	w.store, w.informer = store.(cache.Indexer), informer
	return w
}

func (w *watched) answered(err error) error {
	switch {
	case err == nil:
		w.refusal.Store(nil)
	case apierrors.IsForbidden(err):
		w.refusal.Store(&err)
	}
	return err
}

// updated reports a state that a budget has left, if that state had no room.
func (c *Cache) updated(before, _ any) {
	object := before.(*policyv1.PodDisruptionBudget)
	if budget := disruption.Of(object); budget.Short() || budget.Tight() {
		c.Changed(object.Namespace, budget)
	}
}

// deleted reports every budget. One with room still holds an Argo Rollout back if a second budget selects the same Pods.
func (c *Cache) deleted(object any) {
	if gone, ok := object.(cache.DeletedFinalStateUnknown); ok {
		object = gone.Obj
	}
	if before, ok := object.(*policyv1.PodDisruptionBudget); ok {
		c.Changed(before.Namespace, disruption.Of(before))
	}
}

// slim drops the fields that no decision reads.
func slim(object any) (any, error) {
	if b, ok := object.(*policyv1.PodDisruptionBudget); ok {
		b.ObjectMeta = metav1.ObjectMeta{
			Namespace: intern.String(b.Namespace), Name: b.Name, Generation: b.Generation, ResourceVersion: b.ResourceVersion,
		}
		b.Status.Conditions, b.Status.DisruptedPods = nil, nil
	}
	return object, nil
}

// Start runs the watches until the context ends. It implements manager.Runnable.
func (c *Cache) Start(ctx context.Context) error {
	var running sync.WaitGroup
	for _, w := range c.watches {
		running.Go(func() { w.informer.RunWithContext(watching.Dispensable(ctx)) })
	}
	running.Wait()
	return nil
}

// firstListGlance is how often In looks whether the first list has arrived.
const firstListGlance = 10 * time.Millisecond

// In returns the budgets of a namespace, or the API server's refusal to list them. It waits for the first answer.
func (c *Cache) In(ctx context.Context, namespace string) ([]disruption.Budget, error) {
	w, all := c.watches[metav1.NamespaceAll]
	if !all {
		w = c.watches[namespace]
	}
	err := wait.PollUntilContextCancel(ctx, firstListGlance, true, func(context.Context) (bool, error) {
		if refusal := w.refusal.Load(); refusal != nil {
			return false, *refusal
		}
		return w.informer.HasSynced(), nil
	})
	if err != nil {
		return nil, fmt.Errorf("list the PodDisruptionBudgets of namespace %s: %w", namespace, err)
	}
	objects, err := w.store.ByIndex(cache.NamespaceIndex, namespace)
	budgets := make([]disruption.Budget, len(objects))
	for i, object := range objects {
		budgets[i] = disruption.Of(object.(*policyv1.PodDisruptionBudget))
	}
	return budgets, err
}
