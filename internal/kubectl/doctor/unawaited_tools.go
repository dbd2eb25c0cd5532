package doctor

import (
	"context"
	"fmt"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// warnOfUnawaitedTools warns of managed workloads whose restarts do not wait for the GitOps tool that deploys them. The webhook warns too,
// but nobody sees that if the tool applies the policy.
func warnOfUnawaitedTools(ctx context.Context, c *checker) (warned bool) {
	all, _ := (&workload.Client{Live: c.Client}).InNamespace(ctx, c.Scope) // checkManifests reports the error.
	for _, tool := range gitops.Tools() {
		var names []string
		for _, w := range all {
			if !tool.Tracks(w.Labels(), w.Object().GetAnnotations()) {
				continue
			}
			policies, ok := c.policiesIn(ctx, w.Key.Namespace)
			if !ok {
				return warned
			}
			if effective := policy.EffectiveFor(policies, w.ForPolicy()); effective.Managed() && len(effective.Providers()) == 0 {
				names = append(names, displayName(w.Key))
			}
		}
		if len(names) > 0 {
			warned = true
			c.report(Warning, fmt.Sprintf("to make restarts wait, set spec.gitOps.provider of the policy to %s or Auto", tool.Provider),
				"spec.gitOps.provider is None, but labels or annotations show that %s deploys %s, so a restart can run during a sync",
				tool.Name, textutil.JoinShort(names))
		}
	}
	return warned
}
