package connection

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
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
// stays unchanged if the user may not read the canary's request.
func (c *Cluster) ResolveCanaryName(ctx context.Context, r *v1alpha1.KickRequest) {
	if r == nil || r.Status.Gate == nil || r.Status.Gate.CanaryUID == "" {
		return
	}
	gate := r.Status.Gate
	if _, searched := c.canaryNames[gate.CanaryUID]; !searched {
		if c.canaryNames == nil {
			c.canaryNames = map[types.UID]string{}
		}
		c.canaryNames[gate.CanaryUID] = ""
		visible, _ := c.VisibleRequests(ctx) // After an error, the request is shown without the name.
		isCanary := func(other v1alpha1.KickRequest) bool { return other.Spec.TargetRef.UID == gate.CanaryUID }
		if i := slices.IndexFunc(visible, isCanary); i >= 0 {
			c.canaryNames[gate.CanaryUID] = TargetOf(&visible[i]).ID().Qualified()
		}
	}
	gate.Canary = c.canaryNames[gate.CanaryUID]
	if gate.Canary == "" {
		return
	}
	gate.Message = strings.Replace(gate.Message, canary.InOtherNamespace, "the canary "+gate.Canary, 1)
	if ready := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); ready != nil {
		ready.Message = strings.Replace(ready.Message, canary.InOtherNamespace, "the canary "+gate.Canary, 1)
	}
}
