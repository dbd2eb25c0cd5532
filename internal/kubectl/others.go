package kubectl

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
	"github.com/kick-dev/kick/internal/core/request"
)

// askOthers gathers the facts that depend on other workloads: limits and canaries.
func (l *look) askOthers(ctx context.Context, g *facts.Gathering) error {
	others, err := l.otherRequests(ctx)
	if err != nil {
		return err
	}
	usage := &gate.Usage{}
	for key, other := range others {
		if key != l.target.Key && request.Restarting(&other.Status) {
			usage.Add(claimOf(ctx, g, key))
		}
	}
	overrides := l.request != nil && request.ManualWaits(l.request) && l.request.Spec.Manual.Override && !l.installed.unchecked()
	claim := gate.ClaimOf(l.target.Key.Namespace, g.Facts.Scope, g.Facts.Budgets.Selecting, overrides)
	g.Facts.Room = request.Room{Asked: true, Full: usage.Full(claim, l.installed.maxConcurrent())}
	if g.Facts.Scope.Canaries() == 0 {
		return nil
	}
	err = g.AskPeers(ctx, func(_ context.Context, key workload.Key) (*v1alpha1.KickRequest, error) { return others[key], nil })
	if apierrors.IsForbidden(err) {
		l.note("the other consumers of the sources, among which are the canaries: %s", reasonOf(err))
		g.Facts.Peers, err = &request.Peers{}, nil
	}
	return err
}

// otherRequests returns the requests that the user may see. A preview looks at many workloads, and lists them once.
func (l *look) otherRequests(ctx context.Context) (map[workload.Key]*v1alpha1.KickRequest, error) {
	if l.listed != nil {
		return l.listed, nil
	}
	var list v1alpha1.KickRequestList
	err := l.client.List(ctx, &list)
	if apierrors.IsForbidden(err) {
		l.note("restarts in other namespaces: you may not list kickrequests there, so only those in this one are counted")
		err = l.client.List(ctx, &list, client.InNamespace(l.target.Key.Namespace))
	}
	if err != nil {
		return nil, fmt.Errorf("count the restarts: %w", err)
	}
	requests := map[workload.Key]*v1alpha1.KickRequest{}
	for i := range list.Items {
		r := &list.Items[i]
		requests[workload.Key{Namespace: r.Namespace, Kind: r.Spec.TargetRef.Kind, Name: r.Spec.TargetRef.Name}] = r
	}
	if l.observe {
		l.listed = requests
	}
	return requests, nil
}

// claimOf returns what the restart of another workload counts against. A workload that cannot be read, or that can share no other
// limit, counts against the cluster's limit alone.
func claimOf(ctx context.Context, g *facts.Gathering, key workload.Key) gate.Claim {
	spans := slices.ContainsFunc(g.Facts.Scope.Policies, func(p policy.Policy) bool { return p.Cluster && p.MaxConcurrent > 0 })
	if spans || key.Namespace == g.Workload.Key.Namespace {
		if w, _ := g.Scopes.Workloads.Read(ctx, key); w != nil {
			if claim, err := g.Scopes.ClaimOf(ctx, w); err == nil {
				return claim
			}
		}
	}
	return gate.Claim{Namespace: key.Namespace}
}
