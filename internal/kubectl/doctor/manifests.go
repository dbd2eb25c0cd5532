package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkManifests warns of managed workloads whose manifests conflict with KICK's restarts. It reports one result for each cause.
func checkManifests(ctx context.Context, c *checker) {
	all, err := (&workload.Client{Live: c.Client}).InNamespace(ctx, c.Scope)
	if c.reportError(err, "the workloads of "+c.scopeName()) {
		return
	}
	affected := map[gitops.ManifestConflict][]string{}
	for _, w := range all {
		conflict := w.Manifest().Conflict()
		if conflict.Cause == "" {
			continue
		}
		policies, ok := c.policiesIn(ctx, w.Key.Namespace)
		if !ok {
			return
		}
		if slices.ContainsFunc(policies, func(p policy.Policy) bool { return p.AppliesTo(w.ForPolicy(), policies) }) {
			affected[conflict] = append(affected[conflict], displayName(w.Key))
		}
	}
	byCause := func(a, b gitops.ManifestConflict) int { return strings.Compare(a.Cause, b.Cause) }
	for _, conflict := range slices.SortedFunc(maps.Keys(affected), byCause) {
		c.report(Warning, conflict.Remedy, "%s: %s", textutil.JoinShort(affected[conflict]), conflict.Cause)
	}
}
