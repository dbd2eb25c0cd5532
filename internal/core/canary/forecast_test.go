package canary

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestAForecastNamesTheCanaries(t *testing.T) {
	ca := []sourceref.Source{{Kind: v1alpha1.ConfigMap, Name: "ca"}}
	separate := policy.Policy{Name: "all", Cluster: true, Canaries: 1}
	sharing := policy.Policy{Name: "all", Cluster: true, Canaries: 1, SharedSources: ca}
	for name, tc := range map[string]struct {
		policy           policy.Policy
		beside           []policy.Policy
		canaryNamespaces []string
		local, shared    []string
	}{
		"each namespace has a canary":      {policy: separate, canaryNamespaces: []string{"a", "b"}, local: []string{"a+1", "b+1"}},
		"copies have one":                  {policy: sharing, canaryNamespaces: []string{"a", "b"}, shared: []string{"a+3"}},
		"it comes from a canary namespace": {policy: sharing, canaryNamespaces: []string{"b"}, shared: []string{"b+3"}},
		"no supplier consumes the copy":    {policy: sharing},
		"the policy asks for no canary":    {policy: policy.Policy{Name: "all", Cluster: true}, canaryNamespaces: []string{"a", "b"}},
		"a KickPolicy keeps its own too": {
			policy: sharing, beside: []policy.Policy{{Name: "own", Canaries: 1}}, canaryNamespaces: []string{"b"},
			local: []string{"a+1", "b+1"}, shared: []string{"b+3"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			forecast := &Forecast{Policy: tc.policy}
			effective := policy.Effective{Policies: append(tc.beside, tc.policy)}
			for _, namespace := range []string{"a", "b"} {
				for replicas := range int32(3) { // The first runs no Pod.
					id := ID{Namespace: namespace, Kind: v1alpha1.Deployment, Name: fmt.Sprint("web-", replicas)}
					forecast.Add(&Consumer{ID: id, Policy: effective, Rollout: rollout.State{Replicas: replicas}}, slices.Contains(tc.canaryNamespaces, namespace), ca)
				}
			}
			// summarize gives the namespace of each canary, and the number of workloads that wait for it.
			summarize := func(orders []Order) (texts []string) {
				for _, order := range orders {
					texts = append(texts, fmt.Sprintf("%s+%d", order.First[0].Namespace, len(order.Then)))
				}
				return texts
			}
			local, shared := forecast.Orders()
			if diff := cmp.Diff([][]string{tc.local, tc.shared}, [][]string{summarize(local), summarize(shared)}); diff != "" {
				t.Error(diff)
			}
		})
	}
}
