package inspect

import (
	"cmp"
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
	"github.com/kick-dev/kick/internal/core/slot"
)

// checkConcurrency counts the restarts of other workloads, and says which limit is reached. Only the leader knows every slot, so the
// request has the last word on a wait.
func (r *factReader) checkConcurrency(ctx context.Context, g *facts.Gathering) (limitReached string, err error) {
	if r.others, err = r.otherRequests(ctx); err != nil || r.advisesReplacement {
		return "", err
	}
	var quoted string
	if r.request != nil && !r.isPreview() && requeststatus.StageOf(&r.request.Status) == requeststatus.Queued {
		quoted = r.request.Status.Ready().Message
	}
	if r.othersForbidden && quoted != "" {
		return quoted, nil
	}
	usage := &gate.Usage{ClusterLimit: r.installed.MaxConcurrent()}
	for key, other := range r.others {
		if key != r.target.Key && r.holdsSlot(ctx, g, key, &other.Status) {
			spec := slot.Describe(slotSpecOf(ctx, g, key), &other.Status)
			spec.Standstill = quoted == "" && other.Status.Ready().Reason == v1alpha1.ReasonRolloutBlocked
			usage.Set(key.ID(), spec)
		}
	}
	manualPending := r.request != nil && requeststatus.ManualRestartPending(r.request)
	overrides := manualPending && r.request.Spec.Manual.Override && !r.installed.WithoutWebhooks()
	afterOverride := g.Facts.Policy.AfterOverride(overrides, overrides && r.request.Spec.Manual.ClusterOverride)
	spec := gate.NewSlotSpec(r.target.Key.Namespace, g.Facts.Policy, g.Facts.Budgets.Matching, !afterOverride.RespectsBudgets())
	return cmp.Or(usage.LimitMessageWithHolders(spec), quoted), nil
}

// holdsSlot reads the workload only if its request hints at a rollout that the request does not follow. A preview has too many workloads
// for that.
func (r *factReader) holdsSlot(ctx context.Context, g *facts.Gathering, key workload.Key, status *v1alpha1.KickRequestStatus) bool {
	var known slot.Facts
	stage := requeststatus.StageOf(status)
	recreated := stage == requeststatus.AwaitingRollout && len(status.History) == 0
	if hints := recreated || stage == requeststatus.RestartDenied; hints && !r.isPreview() {
		if w, _ := g.Resolver.Workloads.GetLive(ctx, key); w != nil {
			known, _ = g.Resolver.SlotFacts(ctx, w, w.HasOwnStamp()) // Without its policies, the request alone decides.
		}
	}
	return slot.Of(status, known, r.cluster.Now()).Held()
}

// otherRequest implements facts.Requests with the list that checkConcurrency has made.
func (r *factReader) otherRequest(_ context.Context, key workload.Key) (*v1alpha1.KickRequest, error) {
	return r.others[key], nil
}

// stalledNeighbours returns the stalled requests of the other workloads in the namespace, from the same list.
func (r *factReader) stalledNeighbours() (stalled []*v1alpha1.KickRequest) {
	for key, other := range r.others {
		if key != r.target.Key && key.Namespace == r.target.Key.Namespace && requeststatus.IsStalled(&other.Status) {
			stalled = append(stalled, other)
		}
	}
	return stalled
}

// otherRequests returns the requests that the user may see. Advice for a replacement needs only those of the namespace.
func (r *factReader) otherRequests(ctx context.Context) (map[workload.Key]*v1alpha1.KickRequest, error) {
	if r.listedRequests != nil {
		return r.listedRequests, nil
	}
	var list v1alpha1.KickRequestList
	var scope client.InNamespace
	if r.advisesReplacement {
		scope = client.InNamespace(r.target.Key.Namespace)
	}
	err := r.cluster.Client.List(ctx, &list, scope)
	if apierrors.IsForbidden(err) && scope == "" {
		r.note("restarts in other namespaces: you may not list kickrequests there, so only the KickRequest can show a wait for them")
		r.othersForbidden = true
		err = r.cluster.Client.List(ctx, &list, client.InNamespace(r.target.Key.Namespace))
	}
	if err != nil {
		return nil, fmt.Errorf("count the restarts: %w", err)
	}
	requests := map[workload.Key]*v1alpha1.KickRequest{}
	for i := range list.Items {
		requests[workload.TargetOf(&list.Items[i])] = &list.Items[i]
	}
	if r.isPreview() || r.advisesReplacement {
		r.listedRequests = requests
	}
	return requests, nil
}

// slotSpecOf returns the limits that the restart of another workload counts against. A workload that cannot be read, or that can share no
// other limit, counts against the cluster's limit alone.
func slotSpecOf(ctx context.Context, g *facts.Gathering, key workload.Key) gate.SlotSpec {
	spansNamespaces := slices.ContainsFunc(g.Facts.Policy.Policies, func(p policy.Policy) bool { return p.Cluster && p.MaxConcurrent > 0 })
	if spansNamespaces || key.Namespace == g.Workload.Key.Namespace {
		if w, _ := g.Resolver.Workloads.GetLive(ctx, key); w != nil {
			if spec, err := g.Resolver.SlotSpecOf(ctx, w); err == nil {
				return spec
			}
		}
	}
	return gate.SlotSpec{Namespace: key.Namespace}
}
