package connection

import (
	"cmp"
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
)

// maxSearchedNamespaces limits the other namespaces whose requests are listed one by one.
const maxSearchedNamespaces = 500

// VisibleRequests lists the requests of the user's namespace, and of the other namespaces in which the user may list requests. Without the
// permission to list requests cluster-wide, it finds other namespaces only if the user may list namespaces.
func (c *Cluster) VisibleRequests(ctx context.Context) ([]v1alpha1.KickRequest, error) {
	list, err := c.Requests(ctx, true)
	var namespaces corev1.NamespaceList
	if apierrors.IsForbidden(err) {
		_ = c.Client.List(ctx, &namespaces, client.Limit(maxSearchedNamespaces)) // Most tenants may not list namespaces.
		list, err = c.Requests(ctx, false)
	}
	if err != nil {
		return nil, err
	}
	for i := range namespaces.Items {
		var more v1alpha1.KickRequestList
		if name := namespaces.Items[i].Name; name != c.Namespace && c.Client.List(ctx, &more, client.InNamespace(name)) == nil {
			list.Items = append(list.Items, more.Items...)
		}
	}
	return list.Items, nil
}

// ResolveCanaryName fills in, for display, the name of a canary in another namespace that a request waits for. The request may be nil. It
// stays unchanged if the user may read neither the canary's request nor the ledger.
func (c *Cluster) ResolveCanaryName(ctx context.Context, r *v1alpha1.KickRequest) {
	if r == nil || r.Status.Gate == nil || r.Status.Gate.Canary != "" {
		return
	}
	gate := r.Status.Gate
	id := cmp.Or(string(gate.CanaryUID), gate.Trial)
	if _, searched := c.canaryNames[id]; !searched && id != "" {
		if c.canaryNames == nil {
			c.canaryNames = map[string]string{}
		}
		c.canaryNames[id] = c.findCanary(ctx, &r.Status)
	}
	gate.Canary = c.canaryNames[id]
	if gate.Canary == "" {
		return
	}
	gate.Message = strings.Replace(gate.Message, canary.InOtherNamespace, "the canary "+gate.Canary, 1)
	if ready := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
		ready.Message = strings.Replace(ready.Message, canary.InOtherNamespace, "the canary "+gate.Canary, 1)
	}
}

// findCanary returns the name and the namespace of the awaited canary. It is empty if the user cannot find out, also after an error.
func (c *Cluster) findCanary(ctx context.Context, status *v1alpha1.KickRequestStatus) string {
	gate := status.Gate
	visible, _ := c.VisibleRequests(ctx)
	isCanary := func(other v1alpha1.KickRequest) bool {
		return gate.CanaryUID != "" && other.Spec.TargetRef.UID == gate.CanaryUID
	}
	if i := slices.IndexFunc(visible, isCanary); i >= 0 {
		return workload.TargetOf(&visible[i]).ID().Qualified()
	}
	stored, _ := ledger.ReadTrials(ctx, c.Client, c.KickNamespace)
	return canary.AwaitedBy(status, stored)
}
