package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/words"
)

// checkManifests warns of managed workloads whose manifests work against the stamp. It has one finding for each cause.
func checkManifests(ctx context.Context, e *examination) {
	all, err := (&workload.Client{Live: e.Client}).InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		e.failed(err, "the workloads of all namespaces")
		return
	}
	scopes := &facts.Scopes{Cache: e.Client, Reserved: e.Namespace}
	policies, affected := map[string][]policy.Policy{}, map[gitops.Hazard][]string{}
	for _, w := range all {
		hazard, namespace := w.Manifest().Hazard(), w.Key.Namespace
		if hazard.Cause == "" || !e.watches(namespace) {
			continue
		}
		if _, read := policies[namespace]; !read {
			if policies[namespace], err = scopes.Policies(ctx, namespace); err != nil {
				e.failed(err, "the policies of namespace "+namespace)
				return
			}
		}
		if slices.ContainsFunc(policies[namespace], func(p policy.Policy) bool { return p.Reaches(w.Described(), policies[namespace]) }) {
			affected[hazard] = append(affected[hazard], strings.ToLower(string(w.Key.Kind))+"/"+w.Key.Name+" in namespace "+namespace)
		}
	}
	byCause := func(a, b gitops.Hazard) int { return strings.Compare(a.Cause, b.Cause) }
	for _, hazard := range slices.SortedFunc(maps.Keys(affected), byCause) {
		e.found(Warning, hazard.Remedy, "%s: %s", words.Some(affected[hazard]), hazard.Cause)
	}
}
