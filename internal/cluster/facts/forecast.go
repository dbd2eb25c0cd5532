package facts

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// AddToForecast adds the workloads of one namespace to a forecast, as if the forecast's policy were stored. The function sources says which
// sources count for a workload.
func (r *Resolver) AddToForecast(
	ctx context.Context, forecast *canary.Forecast, workloads []*workload.Workload, sources func(Consumer) []sourceref.Source,
) error {
	if len(workloads) == 0 || workloads[0].Key.Namespace == r.OwnNamespace {
		return nil
	}
	namespace := workloads[0].Key.Namespace
	assumed := forecast.Policy
	policies, err := r.Policies(ctx, namespace)
	var own labels.Set
	if err == nil && assumed.Cluster {
		own, err = r.namespaceLabels(ctx, namespace)
	}
	if err != nil {
		return err
	}
	policies = slices.DeleteFunc(policies, func(p policy.Policy) bool { return p.Name == assumed.Name })
	if !assumed.Cluster || assumed.SelectsNamespace(own) {
		policies = append(policies, assumed)
	}
	for _, w := range workloads {
		consumer := Consumer{Workload: w, Policy: policy.EffectiveFor(policies, w.ForPolicy())}
		forecast.Add(new(consumer.Peer()), assumed.IsCanaryNamespace(own), sources(consumer))
	}
	return nil
}
