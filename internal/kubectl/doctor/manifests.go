package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/words"
)

// checkManifests warns of managed workloads whose manifests conflict with KICK's restarts. It has one finding for each cause.
func checkManifests(ctx context.Context, e *examination) {
	all, err := (&workload.Client{Live: e.Client}).InNamespace(ctx, metav1.NamespaceAll)
	if e.failed(err, "the workloads of all namespaces") {
		return
	}
	affected := map[gitops.Hazard][]string{}
	for _, w := range all {
		hazard := w.Manifest().Hazard()
		if hazard.Cause == "" {
			continue
		}
		policies, read := e.policiesIn(ctx, w.Key.Namespace)
		if !read {
			return
		}
		if slices.ContainsFunc(policies, func(p policy.Policy) bool { return p.Reaches(w.Described(), policies) }) {
			affected[hazard] = append(affected[hazard], located(w.Key))
		}
	}
	byCause := func(a, b gitops.Hazard) int { return strings.Compare(a.Cause, b.Cause) }
	for _, hazard := range slices.SortedFunc(maps.Keys(affected), byCause) {
		e.found(Warning, hazard.Remedy, "%s: %s", words.Some(affected[hazard]), hazard.Cause)
	}
}
