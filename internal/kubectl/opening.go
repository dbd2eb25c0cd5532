package kubectl

import (
	"context"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// opening returns when the gate of a request opens, empty if that is unknown. The status has the opening of a schedule. The
// end of a quiet period or an interval is computed from the policies, if the user may read them.
func opening(ctx context.Context, r *v1alpha1.KickRequest, find finder, now func() time.Time) string {
	held := r.Status.Gate
	switch {
	case held == nil:
		return ""
	case held.RequeueAt != "":
		return held.RequeueAt
	case held.Reason != v1alpha1.ReasonQuietPeriod && held.Reason != v1alpha1.ReasonMinInterval:
		return ""
	}
	target, scope := find(ctx, connection.TargetOf(r))
	if target == nil {
		return ""
	}
	return linkOpensAt(r, scope, target.Stamp(), now())
}

// finder returns a workload and its scope. The workload is nil if it is missing or unreadable.
type finder func(context.Context, workload.Key) (*workload.Workload, policy.Scope)

// singleFinder returns a finder that reads one workload at a time.
func singleFinder(cluster *connection.Cluster) finder {
	return func(ctx context.Context, key workload.Key) (*workload.Workload, policy.Scope) {
		if target, err := cluster.Workload(ctx, key); err == nil {
			if scope, err := inspect.Scopes(cluster, nil).Of(ctx, target); err == nil {
				return target, scope
			}
		}
		return nil, policy.Scope{}
	}
}

// namespaceFinder returns a finder that lists each namespace once. That saves requests when many workloads wait for one ConfigMap.
func namespaceFinder(cluster *connection.Cluster) finder {
	workloads, policies := map[workload.Key]*workload.Workload{}, map[string][]policy.Policy{}
	return func(ctx context.Context, key workload.Key) (*workload.Workload, policy.Scope) {
		if _, asked := policies[key.Namespace]; !asked {
			var err error
			if policies[key.Namespace], err = inspect.Scopes(cluster, nil).Policies(ctx, key.Namespace); err != nil {
				return nil, policy.Scope{}
			}
			list, err := cluster.Workloads().InNamespace(ctx, key.Namespace)
			if err != nil {
				return nil, policy.Scope{}
			}
			for _, w := range list {
				workloads[w.Key] = w
			}
		}
		target := workloads[key]
		if target == nil {
			return nil, policy.Scope{}
		}
		return target, policy.ScopeOf(policies[key.Namespace], target.Labels())
	}
}

// linkOpensAt computes when the blocking link of the gate opens.
func linkOpensAt(r *v1alpha1.KickRequest, scope policy.Scope, stamp string, now time.Time) string {
	changes := freshness.Changes{}
	for _, cause := range r.Status.Causes {
		if cause.Kind != v1alpha1.Manual {
			changes[deps.Source{Kind: cause.Kind, Name: cause.Name}] = cause.ChangedAt.Time
		}
	}
	gathered := request.Facts{
		Observed: request.Observed{Changes: changes}, Scope: scope, Stamp: stamp, Live: true, Manual: r.Spec.Manual,
	}
	for _, link := range request.Explain(r.Status, gathered, inspect.Settings(nil), now).Gate {
		if link.Block != nil && link.Block.Reason == r.Status.Gate.Reason && !link.Block.RecheckAt.IsZero() {
			return link.Block.RecheckAt.UTC().Format(time.RFC3339)
		}
	}
	return ""
}
