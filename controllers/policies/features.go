package policies

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/optional"
	"github.com/kick-dev/kick/internal/core/feature"
)

// watched is the cache of a feature's kinds.
type watched struct {
	*feature.Feature
	availability func(context.Context) optional.Availability
}

// Show has the policies that ask for a feature show its availability. It has to be called before the controller starts. The caller
// calls the result whenever the availability has changed.
func (r *Controller) Show(f *feature.Feature, availability func(context.Context) optional.Availability) (turned func(context.Context)) {
	r.features = append(r.features, watched{f, availability})
	return func(ctx context.Context) {
		r.wakeIf(ctx, func(p v1alpha1.Policy) bool { return f.Asked(&p.Terms().Discovery) })
	}
}

// Ask reports whether a policy asks for a feature in a namespace. The empty name stands for all namespaces.
func (r *Controller) Ask(ctx context.Context, namespace string, f *feature.Feature) (bool, error) {
	stored, err := r.Scopes.Stored(ctx, namespace)
	return slices.ContainsFunc(stored, func(p v1alpha1.Policy) bool { return f.Asked(&p.Terms().Discovery) }), err
}

// showFeatures says whether KICK can do what the policy asks of other projects. A lack also goes into the reason of Ready, where
// kubectl get shows it. The policy stays Ready, because it manages its other kinds and sources.
func (r *Controller) showFeatures(ctx context.Context, status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy) {
	asked := slices.DeleteFunc(slices.Clone(r.features), func(w watched) bool { return !w.Asked(&present.Terms().Discovery) })
	if len(asked) == 0 {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionIntegrationsAvailable)
		return
	}
	condition := integrationsAvailable(ctx, asked)
	r.set(status, present, condition)
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	if ready.Reason == v1alpha1.ReasonSucceeded && condition.Status == metav1.ConditionFalse {
		ready.Reason, ready.Message = condition.Reason, condition.Message
	}
}

func integrationsAvailable(ctx context.Context, asked []watched) metav1.Condition {
	condition := newCondition(v1alpha1.ConditionIntegrationsAvailable, true, v1alpha1.ReasonAvailable, "")
	messages := make([]string, len(asked))
	for i, w := range asked {
		switch now := w.availability(ctx); now.State {
		case optional.Readable:
			messages[i] = "KICK follows " + w.Name
		case optional.Absent:
			condition.Status, condition.Reason = metav1.ConditionFalse, v1alpha1.ReasonNotInstalled
			messages[i] = now.Message + ": " + w.HowToInstall()
		case optional.Forbidden:
			condition.Status, condition.Reason = metav1.ConditionFalse, v1alpha1.ReasonRightsMissing
			messages[i] = now.Message + ", which it needs for " + w.Name + ": " + w.HowToGrant()
		case optional.Pending:
			if condition.Status == metav1.ConditionTrue {
				condition.Status, condition.Reason = metav1.ConditionUnknown, v1alpha1.ReasonDiscovering
			}
			messages[i] = now.Message
		}
	}
	condition.Message = strings.Join(messages, "; ")
	return condition
}
