package workload

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Runner returns the workload that runs the template of another, nil for none: the primary of a Flagger target, or the Argo Rollout
// with a workloadRef to it. Nothing on the workload itself shows either. The error may be ErrRolloutsUnseen.
func (c *Client) Runner(ctx context.Context, w *Workload) (*Workload, error) {
	primary, err := c.Primary(ctx, w.Key)
	if primary != nil || err != nil || w.Key.Kind != v1alpha1.Deployment {
		return primary, err
	}
	return ofRollout(c.rollouts().Running(ctx, w))
}

// StandIn returns the Argo Rollout that has all Pods of a Deployment's template, nil for none. A Deployment may keep Pods of its own, or
// lend to several Rollouts. Flagger's primary reads copies of the sources, so it cannot stand in either.
func (c *Client) StandIn(ctx context.Context, w *Workload) (*Workload, error) {
	if state := w.Rollout(); w.Key.Kind != v1alpha1.Deployment || state.Replicas > 0 || !state.Complete {
		return nil, nil
	}
	rollouts, err := c.rollouts().In(ctx, w.Key.Namespace)
	if rollouts = slices.DeleteFunc(rollouts, func(r *Rollout) bool { return r.Lender() != w.Key.Name }); len(rollouts) != 1 {
		return nil, err
	}
	return ofRollout(rollouts[0], err)
}

// Lender names the workload whose template this one runs. It reports false if there is none.
func (w *Workload) Lender() (Key, bool) {
	if w.workloadRef != "" {
		return Key{Namespace: w.Key.Namespace, Kind: v1alpha1.Deployment, Name: w.workloadRef}, true
	}
	return w.targetKey()
}
