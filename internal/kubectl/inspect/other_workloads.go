package inspect

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// checkConcurrency counts the restarts of other workloads, and says which limit is reached.
func (r *factReader) checkConcurrency(ctx context.Context, g *facts.Gathering) (limitReached string, err error) {
	if r.others, err = r.otherRequests(ctx); err != nil {
		return "", err
	}
	usage := &gate.Usage{ClusterLimit: r.installed.MaxConcurrent()}
	for key, other := range r.others {
		if key != r.target.Key && requeststatus.Restarting(&other.Status) {
			usage.Set(key.ID(), claimOf(ctx, g, key))
		}
	}
	manualPending := r.request != nil && requeststatus.ManualRestartPending(r.request)
	overrides := manualPending && r.request.Spec.Manual.Override && !r.installed.WithoutWebhooks()
	afterOverride := g.Facts.Policy.AfterOverride(overrides, overrides && r.request.Spec.Manual.ClusterOverride)
	claim := gate.NewConcurrencyClaim(r.target.Key.Namespace, g.Facts.Policy, g.Facts.Budgets.Matching, !afterOverride.RespectsBudgets())
	return usage.LimitMessage(claim, true), nil
}

// otherRequest implements facts.Requests with the list that checkConcurrency has made.
func (r *factReader) otherRequest(_ context.Context, key workload.Key) (*v1alpha1.KickRequest, error) {
	return r.others[key], nil
}

// otherRequests returns the requests that the user may see. A preview checks many workloads, and lists them once.
func (r *factReader) otherRequests(ctx context.Context) (map[workload.Key]*v1alpha1.KickRequest, error) {
	if r.previewRequests != nil {
		return r.previewRequests, nil
	}
	var list v1alpha1.KickRequestList
	err := r.cluster.Client.List(ctx, &list)
	if apierrors.IsForbidden(err) {
		r.note("restarts in other namespaces: you may not list kickrequests there, so concurrency limits only count this namespace")
		err = r.cluster.Client.List(ctx, &list, client.InNamespace(r.target.Key.Namespace))
	}
	if err != nil {
		return nil, fmt.Errorf("count the restarts: %w", err)
	}
	requests := map[workload.Key]*v1alpha1.KickRequest{}
	for i := range list.Items {
		requests[connection.TargetOf(&list.Items[i])] = &list.Items[i]
	}
	if r.isPreview() {
		r.previewRequests = requests
	}
	return requests, nil
}

// claimOf returns the limits that the restart of another workload counts against. A workload that cannot be read, or that can share no
// other limit, counts against the cluster's limit alone.
func claimOf(ctx context.Context, g *facts.Gathering, key workload.Key) gate.ConcurrencyClaim {
	spansNamespaces := slices.ContainsFunc(g.Facts.Policy.Policies, func(p policy.Policy) bool { return p.Cluster && p.MaxConcurrent > 0 })
	if spansNamespaces || key.Namespace == g.Workload.Key.Namespace {
		if w, _ := g.Resolver.Workloads.GetLive(ctx, key); w != nil {
			if claim, err := g.Resolver.ConcurrencyClaimOf(ctx, w); err == nil {
				return claim
			}
		}
	}
	return gate.ConcurrencyClaim{Namespace: key.Namespace}
}
