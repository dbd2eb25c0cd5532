// Package budget serves PodDisruptionBudgets. It returns the API server's error if listing them is forbidden, so that restarts can
// continue without budgets.
package budget

import (
	"cmp"
	"context"
	"errors"
	"slices"

	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/core/disruption"
)

// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=list;watch

// Watch caches the budgets of some namespaces, or of all.
type Watch struct {
	// OnChange is called with the previous state of a budget that may have blocked a restart. It has to be set before the watcher starts.
	OnChange func(namespace string, before disruption.Budget)

	// Each namespace has its own watch, so that a missing permission in one does not turn off the budgets of the others.
	byNamespace map[string]*dynamiccache.Watch
}

type cachedBudget struct {
	namespace string
	disruption.Budget
}

// NewWatch adds the kind to a watcher, for some namespaces; nil stands for all.
func NewWatch(watcher *dynamiccache.Watcher, namespaces []string) *Watch {
	if namespaces == nil {
		namespaces = []string{metav1.NamespaceAll}
	}
	w := &Watch{byNamespace: map[string]*dynamiccache.Watch{}}
	for _, namespace := range slices.Compact(slices.Sorted(slices.Values(namespaces))) {
		w.byNamespace[namespace] = watcher.Add(dynamiccache.Kind{
			Resource: policyv1.SchemeGroupVersion.WithResource("poddisruptionbudgets"), Namespaces: []string{namespace},
			Transform: transform, OnChange: w.changed, Wanted: func(context.Context) (bool, error) { return true, nil },
		})
	}
	return w
}

func transform(read *unstructured.Unstructured) any {
	var object policyv1.PodDisruptionBudget
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(read.Object, &object) // The API server has checked the types.
	return cachedBudget{object.Namespace, disruption.BudgetOf(&object)}
}

// changed reports every deletion, because a budget that allows disruptions still blocks an Argo Rollout if a second budget selects the
// same Pods.
func (w *Watch) changed(_ context.Context, before, after any) {
	old, existed := before.(cachedBudget)
	if !existed {
		return
	}
	if after == nil || old.MayBeExhausted() || old.NeverAllowsDisruptions() {
		w.OnChange(old.namespace, old.Budget)
	}
}

// In returns the budgets of a namespace, or an error if they cannot be listed. It waits a few seconds for the first list.
func (w *Watch) In(ctx context.Context, namespace string) (budgets []disruption.Budget, err error) {
	watch := cmp.Or(w.byNamespace[namespace], w.byNamespace[metav1.NamespaceAll])
	if found := watch.WaitForSync(ctx); found.State != dynamiccache.Readable {
		return nil, cmp.Or(watch.ForbiddenError(), errors.New(found.Message))
	}
	for _, object := range watch.In(namespace) {
		budgets = append(budgets, object.(cachedBudget).Budget)
	}
	return budgets, nil
}
