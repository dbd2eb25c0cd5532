package workload

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// TemplateUser returns the workload that runs the template of w, nil for none. That is the primary of a Flagger target, or the Argo Rollout
// with a workloadRef to w. No field of w shows either relation. The error may be ErrArgoRolloutsForbidden.
func (c *Client) TemplateUser(ctx context.Context, w *Workload) (*Workload, error) {
	primary, err := c.FlaggerPrimary(ctx, w.Key)
	if primary != nil || err != nil || w.Key.Kind != v1alpha1.Deployment {
		return primary, err
	}
	return ofArgoRollout(c.argoRollouts().Referencing(ctx, w))
}

// ReplacingArgoRollout returns the Argo Rollout that runs all Pods of a Deployment's template. It returns nil if the Deployment has Pods of
// its own, or unless exactly one Rollout references it. Flagger's primary does not replace its target, because it reads copies of the
// sources.
func (c *Client) ReplacingArgoRollout(ctx context.Context, w *Workload) (*Workload, error) {
	if state := w.RolloutState(); w.Key.Kind != v1alpha1.Deployment || state.Replicas > 0 || !state.Complete {
		return nil, nil
	}
	argoRollouts, err := c.argoRollouts().List(ctx, w.Key.Namespace)
	argoRollouts = slices.DeleteFunc(argoRollouts, func(r *Rollout) bool { return r.ReferencedDeployment() != w.Key.Name })
	if len(argoRollouts) != 1 {
		return nil, err
	}
	return ofArgoRollout(argoRollouts[0], err)
}

// ReferencedWorkload names the workload whose template w runs: the target of a workloadRef or of Flagger. It reports false for none.
func (w *Workload) ReferencedWorkload() (Key, bool) {
	if w.workloadRef != "" {
		return Key{Namespace: w.Key.Namespace, Kind: v1alpha1.Deployment, Name: w.workloadRef}, true
	}
	return w.flaggerTargetKey()
}
