package workload

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// primarySuffix ends the name of the copy that Flagger makes of its target.
const primarySuffix = "-primary"

// Runner returns the workload that runs the template of another, nil for none: the primary of a Flagger target, or the Argo Rollout
// with a workloadRef to it. Nothing on the workload itself shows either. The error may be ErrRolloutsUnseen.
func (c *Client) Runner(ctx context.Context, w *Workload) (*Workload, error) {
	if w.Key.Kind != v1alpha1.Deployment && w.Key.Kind != v1alpha1.DaemonSet {
		return nil, nil
	}
	primary, err := c.Cached(ctx, Key{Namespace: w.Key.Namespace, Kind: w.Key.Kind, Name: w.Key.Name + primarySuffix})
	switch {
	case err != nil:
		return nil, err
	case primary != nil && primary.ofFlagger():
		return primary, nil
	case w.Key.Kind == v1alpha1.Deployment:
		return ofRollout(c.rollouts().Running(ctx, w))
	default:
		return nil, nil
	}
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
	target, copied := strings.CutSuffix(w.Key.Name, primarySuffix)
	return Key{Namespace: w.Key.Namespace, Kind: w.Key.Kind, Name: target}, copied && w.ofFlagger()
}

func (w *Workload) ofFlagger() bool {
	owner := metav1.GetControllerOfNoCopy(w.object)
	return owner != nil && owner.Kind == "Canary" && strings.HasPrefix(owner.APIVersion, "flagger.app/")
}
