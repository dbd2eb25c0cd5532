package webhooks

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/testing/skip"
)

// guardWithManyPolicies returns the webhook for a cache with a number of policies, each with a number of values in its selector.
func guardWithManyPolicies(t *testing.T, policies, values int) *guard {
	t.Helper()
	term := metav1.LabelSelectorRequirement{Key: "app", Operator: metav1.LabelSelectorOpNotIn}
	for i := range values {
		term.Values = append(term.Values, fmt.Sprint("v", i))
	}
	transform := facts.WithPolicyParsing(func(object any) (any, error) { return object, nil })
	var cached []*v1alpha1.KickPolicy
	var items []v1alpha1.KickPolicy
	for i := range policies {
		p := policySelecting(fmt.Sprint("p", i), metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{term}})
		p.Namespace = "shop"
		p.UID = types.UID(fmt.Sprint(policies, "-", values, "-", i))
		p.Spec.Schedule.Windows = []v1alpha1.Window{open("0 2 * * *", "1h", "Europe/Berlin")}
		if _, err := transform(p); err != nil {
			t.Fatal(err)
		}
		cached = append(cached, p)
		items = append(items, *p)
	}
	t.Cleanup(func() { runtime.KeepAlive(cached) })
	return newGuard(t, interceptor.Funcs{List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
		if own, ok := list.(*v1alpha1.KickPolicyList); ok {
			own.Items = items
		}
		return nil
	}})
}

func TestTheGuardParsesNothingThatANamespaceStores(t *testing.T) {
	skip.IfShort(t)
	request := update(t, deploymentWithStamp(nil), deploymentWithStamp(new(noon.Format(time.RFC3339))))
	// Other goroutines only add to a count, and so does the race detector, which empties pools at random. So the lowest count is the true one.
	allocations := func(g *guard) float64 {
		counts := make([]float64, 10)
		for i := range counts {
			counts[i] = testing.AllocsPerRun(1, func() {
				if response := g.Handle(t.Context(), request); response.Allowed {
					t.Errorf("the restart is allowed: %+v", response)
				}
			})
		}
		return slices.Min(counts)
	}
	least := allocations(guardWithManyPolicies(t, 1, 1))
	for name, g := range map[string]*guard{"oversized policies": guardWithManyPolicies(t, 4, 100000), "very many policies": guardWithManyPolicies(t, 5000, 1)} {
		if got := allocations(g); got > 2*least { // Parsing needs thousands.
			t.Errorf("%s: %v allocations, and %v for one small policy", name, got, least)
		}
	}
}

func TestAFullNamespaceTakesNoFurtherPolicy(t *testing.T) {
	for stored, want := range map[int]string{v1alpha1.MaxPolicies - 1: "<nil>", v1alpha1.MaxPolicies: "has 1000 policies, and the limit is 1000"} {
		g := guardWithManyPolicies(t, stored, 1)
		g.resolver.Workloads.Live = g.resolver.Cache
		validator := &policyValidator[*v1alpha1.KickPolicy]{resolver: g.resolver, clock: g.clock}
		if _, err := validator.ValidateCreate(t.Context(), managingPolicy()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("beside %d policies: %v, want %s", stored, err, want)
		}
		if _, err := validator.ValidateUpdate(t.Context(), managingPolicy(), managingPolicy()); err != nil {
			t.Errorf("an update beside %d policies: %v", stored, err)
		}
	}
}
