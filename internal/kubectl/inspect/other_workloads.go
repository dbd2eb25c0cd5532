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
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// otherRequests are the requests that the user may see.
type otherRequests struct {
	byWorkload map[workload.Key]*v1alpha1.KickRequest
	// holders have a slot. stalled is by namespace.
	holders []workload.Key
	stalled map[string][]*v1alpha1.KickRequest
	// onlyIn is the namespace of the requests, if the user may not list those of the cluster.
	onlyIn string
}

// checkConcurrency counts the restarts of other workloads, and says which limit is reached. Only the leader knows every slot, so the
// request has the last word on a wait.
func (r *factReader) checkConcurrency(ctx context.Context, g *facts.Gathering) (limitReached string, err error) {
	if err := r.listOthers(ctx, g); err != nil || r.advisesReplacement {
		return "", err
	}
	var quoted string
	if r.request != nil && !r.isPreview() && requeststatus.StageOf(&r.request.Status) == requeststatus.Queued {
		quoted = r.request.Status.Ready().Message
	}
	if r.others.onlyIn != "" {
		r.note("%s", explain.OtherNamespacesForbidden)
		if quoted != "" {
			return quoted, nil
		}
	}
	usage := &gate.Usage{ClusterLimit: r.installed.MaxConcurrent()}
	for _, key := range r.others.holders {
		if status := &r.others.byWorkload[key].Status; key != r.target.Key {
			spec := slot.Describe(slotSpecOf(ctx, g, key), status)
			spec.Standstill = quoted == "" && status.Ready().Reason == v1alpha1.ReasonRolloutBlocked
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
	return r.others.byWorkload[key], nil
}

// stalledBeside returns the stalled requests of the other workloads in a workload's namespace. The receiver may be nil.
func (o *otherRequests) stalledBeside(key workload.Key) []*v1alpha1.KickRequest {
	if o == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.stalled[key.Namespace]), func(r *v1alpha1.KickRequest) bool { return r == o.byWorkload[key] })
}

// listOthers lists the requests once, or once for each namespace if the user may not list those of the cluster.
func (r *factReader) listOthers(ctx context.Context, g *facts.Gathering) error {
	if r.others != nil && cmp.Or(r.others.onlyIn, r.namespace) == r.namespace {
		return nil
	}
	found := &otherRequests{byWorkload: map[workload.Key]*v1alpha1.KickRequest{}, stalled: map[string][]*v1alpha1.KickRequest{}}
	var list v1alpha1.KickRequestList
	err := r.cluster.Client.List(ctx, &list)
	if apierrors.IsForbidden(err) {
		found.onlyIn = r.namespace
		err = r.cluster.Client.List(ctx, &list, client.InNamespace(r.namespace))
	}
	if err != nil {
		return fmt.Errorf("count the restarts: %w", err)
	}
	for i := range list.Items {
		other := &list.Items[i]
		key := workload.TargetOf(other)
		found.byWorkload[key] = other
		if !r.advisesReplacement && r.holdsSlot(ctx, g, key, &other.Status) {
			found.holders = append(found.holders, key)
		}
		if requeststatus.IsStalled(&other.Status) {
			found.stalled[key.Namespace] = append(found.stalled[key.Namespace], other)
		}
	}
	r.others = found
	return nil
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
