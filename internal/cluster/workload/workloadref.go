package workload

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// TemplateUser returns the workload that runs the template of another, nil for none: the primary of a Flagger target, or the Argo Rollout
// with a workloadRef to it. Nothing on the workload itself shows either. The error may be ErrArgoRolloutsForbidden.
func (c *Client) TemplateUser(ctx context.Context, w *Workload) (*Workload, error) {
	primary, err := c.FlaggerPrimary(ctx, w.Key)
	if primary != nil || err != nil || w.Key.Kind != v1alpha1.Deployment {
		return primary, err
	}
	return ofArgoRollout(c.argoRollouts().Referencing(ctx, w))
}

// ReplacingArgoRollout returns the Argo Rollout that has all Pods of a Deployment's template, nil for none. A Deployment may keep Pods of its own, or
// lend to several Rollouts. Flagger's primary reads copies of the sources, so it cannot stand in either.
func (c *Client) ReplacingArgoRollout(ctx context.Context, w *Workload) (*Workload, error) {
	if state := w.RolloutState(); w.Key.Kind != v1alpha1.Deployment || state.Replicas > 0 || !state.Complete {
		return nil, nil
	}
	argoRollouts, err := c.argoRollouts().List(ctx, w.Key.Namespace)
	if argoRollouts = slices.DeleteFunc(argoRollouts, func(r *Rollout) bool { return r.ReferencedDeployment() != w.Key.Name }); len(argoRollouts) != 1 {
		return nil, err
	}
	return ofArgoRollout(argoRollouts[0], err)
}

// ReferencedWorkload names the workload whose template this one runs. It reports false if there is none.
func (w *Workload) ReferencedWorkload() (Key, bool) {
	if w.workloadRef != "" {
		return Key{Namespace: w.Key.Namespace, Kind: v1alpha1.Deployment, Name: w.workloadRef}, true
	}
	return w.flaggerTargetKey()
}
