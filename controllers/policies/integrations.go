package policies

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/core/integration"
)

// watchedIntegration is an integration with the availability of its kinds.
type watchedIntegration struct {
	*integration.Integration
	availability func(ctx context.Context, namespace string) dynamiccache.Availability
}

// AddIntegration makes the policies that request an integration show its availability. Call it before the controller starts, and call
// onChange whenever the availability has changed.
func (r *Controller) AddIntegration(
	in *integration.Integration, availability func(ctx context.Context, namespace string) dynamiccache.Availability,
) (onChange func(context.Context)) {
	r.integrations = append(r.integrations, watchedIntegration{in, availability})
	return func(ctx context.Context) {
		r.enqueueIf(ctx, func(p v1alpha1.Policy) bool { return in.RequestedBy(&p.Terms().Discovery) })
	}
}

// IntegrationRequested reports whether a policy requests an integration in a namespace. The empty name stands for all namespaces.
func (r *Controller) IntegrationRequested(ctx context.Context, namespace string, in *integration.Integration) (bool, error) {
	stored, err := r.Resolver.ListPolicies(ctx, namespace)
	return slices.ContainsFunc(stored, func(p v1alpha1.Policy) bool { return in.RequestedBy(&p.Terms().Discovery) }), err
}

// setIntegrationsCondition reports whether the integrations that the policy requests are available. A missing integration also appears in
// the reason of Ready, where kubectl get shows it. The policy stays Ready, because it still manages its other kinds and sources.
func (r *Controller) setIntegrationsCondition(ctx context.Context, status *v1alpha1.KickPolicyStatus, current v1alpha1.Policy) {
	requested := slices.DeleteFunc(slices.Clone(r.integrations), func(w watchedIntegration) bool {
		return !w.RequestedBy(&current.Terms().Discovery)
	})
	if len(requested) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionIntegrationsAvailable)
		return
	}
	condition := integrationsAvailable(ctx, current.GetNamespace(), requested)
	r.setCondition(status, current, condition)
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	if ready.Reason == v1alpha1.ReasonSucceeded && condition.Status == metav1.ConditionFalse {
		ready.Reason = condition.Reason
		ready.Message = condition.Message
	}
}

func integrationsAvailable(ctx context.Context, namespace string, requested []watchedIntegration) metav1.Condition {
	condition := newCondition(v1alpha1.ConditionIntegrationsAvailable, true, v1alpha1.ReasonAvailable, "")
	messages := make([]string, len(requested))
	for i, w := range requested {
		switch availability := w.availability(ctx, namespace); availability.State {
		case dynamiccache.Readable:
			messages[i] = "KICK follows " + w.Name
		case dynamiccache.Absent:
			condition.Status = metav1.ConditionFalse
			condition.Reason = v1alpha1.ReasonNotInstalled
			messages[i] = availability.Message + ": " + w.InstallHint()
		case dynamiccache.Forbidden:
			condition.Status = metav1.ConditionFalse
			condition.Reason = v1alpha1.ReasonRightsMissing
			messages[i] = availability.Message + ", which it needs for " + w.Name + ": " + w.PermissionHint()
		case dynamiccache.Pending:
			if condition.Status == metav1.ConditionTrue {
				condition.Status = metav1.ConditionUnknown
				condition.Reason = v1alpha1.ReasonDiscovering
			}
			messages[i] = availability.Message
		}
	}
	condition.Message = strings.Join(messages, "; ")
	return condition
}
