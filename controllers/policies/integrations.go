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

// watchedIntegration is the cache of a feature's kinds.
type watchedIntegration struct {
	*integration.Integration
	availability func(context.Context) dynamiccache.Availability
}

// AddIntegration has the policies that ask for a feature show its availability. It has to be called before the controller starts. The caller
// calls the result whenever the availability has changed.
func (r *Controller) AddIntegration(f *integration.Integration, availability func(context.Context) dynamiccache.Availability) (onChange func(context.Context)) {
	r.integrations = append(r.integrations, watchedIntegration{f, availability})
	return func(ctx context.Context) {
		r.enqueueIf(ctx, func(p v1alpha1.Policy) bool { return f.RequestedBy(&p.Terms().Discovery) })
	}
}

// IntegrationRequested reports whether a policy asks for a feature in a namespace. The empty name stands for all namespaces.
func (r *Controller) IntegrationRequested(ctx context.Context, namespace string, f *integration.Integration) (bool, error) {
	stored, err := r.Resolver.ListPolicies(ctx, namespace)
	return slices.ContainsFunc(stored, func(p v1alpha1.Policy) bool { return f.RequestedBy(&p.Terms().Discovery) }), err
}

// setIntegrationsCondition says whether KICK can do what the policy asks of other projects. A lack also goes into the reason of Ready, where
// kubectl get shows it. The policy stays Ready, because it manages its other kinds and sources.
func (r *Controller) setIntegrationsCondition(ctx context.Context, status *v1alpha1.KickPolicyStatus, current v1alpha1.Policy) {
	requested := slices.DeleteFunc(slices.Clone(r.integrations), func(w watchedIntegration) bool { return !w.RequestedBy(&current.Terms().Discovery) })
	if len(requested) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionIntegrationsAvailable)
		return
	}
	condition := integrationsAvailable(ctx, requested)
	r.setCondition(status, current, condition)
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	if ready.Reason == v1alpha1.ReasonSucceeded && condition.Status == metav1.ConditionFalse {
		ready.Reason = condition.Reason
		ready.Message = condition.Message
	}
}

func integrationsAvailable(ctx context.Context, requested []watchedIntegration) metav1.Condition {
	condition := newCondition(v1alpha1.ConditionIntegrationsAvailable, true, v1alpha1.ReasonAvailable, "")
	messages := make([]string, len(requested))
	for i, w := range requested {
		switch now := w.availability(ctx); now.State {
		case dynamiccache.Readable:
			messages[i] = "KICK follows " + w.Name
		case dynamiccache.Absent:
			condition.Status = metav1.ConditionFalse
			condition.Reason = v1alpha1.ReasonNotInstalled
			messages[i] = now.Message + ": " + w.InstallHint()
		case dynamiccache.Forbidden:
			condition.Status = metav1.ConditionFalse
			condition.Reason = v1alpha1.ReasonRightsMissing
			messages[i] = now.Message + ", which it needs for " + w.Name + ": " + w.PermissionHint()
		case dynamiccache.Pending:
			if condition.Status == metav1.ConditionTrue {
				condition.Status = metav1.ConditionUnknown
				condition.Reason = v1alpha1.ReasonDiscovering
			}
			messages[i] = now.Message
		}
	}
	condition.Message = strings.Join(messages, "; ")
	return condition
}
