package budget

import (
	"context"
	"fmt"

	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/disruption"
)

// Reader lists the budgets at each call, for programs that read them only once.
type Reader struct{ Client client.Reader }

// In returns the budgets of a namespace.
func (r Reader) In(ctx context.Context, namespace string) ([]disruption.Budget, error) {
	var list policyv1.PodDisruptionBudgetList
	if err := r.Client.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list the PodDisruptionBudgets of namespace %s: %w", namespace, err)
	}
	budgets := make([]disruption.Budget, len(list.Items))
	for i := range list.Items {
		budgets[i] = disruption.BudgetOf(&list.Items[i])
	}
	return budgets, nil
}
