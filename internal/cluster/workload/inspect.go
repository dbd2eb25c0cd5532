package workload

import (
	"context"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// Inspection reads the revisions and Pods of one workload from the API server. Each list is made at most once.
type Inspection struct {
	live              client.Reader
	namespaced        bool
	workload          *Workload
	replicaSets       []appsv1.ReplicaSet
	replicaSetsListed bool
	// Pods are the Pods of the workload, as ListPods has found them.
	Pods Pods
}

// Inspect begins an inspection.
func (c *Client) Inspect(workload *Workload) *Inspection {
	return &Inspection{live: c.Live, namespaced: c.Namespaced, workload: workload}
}

// Revision returns the current revision of the workload, nil if there is none yet. For an Argo Rollout, use EvictionProgress.
func (i *Inspection) Revision(ctx context.Context) (*rollout.Revision, error) {
	w := i.workload
	if w.GenerationNotObserved() {
		return nil, nil // The status and the revisions still belong to the previous spec.
	}
	if w.kind.usesReplicaSets {
		if err := i.listReplicaSets(ctx); err != nil {
			return nil, err
		}
		return rollout.DeploymentRevision(w.object, w.template.digest, w.hasUpdatedPods, i.replicaSets), nil
	}
	var revisions appsv1.ControllerRevisionList
	if err := i.list(ctx, &revisions); err != nil {
		return nil, err
	}
	if !w.kind.newestRevisionIsCurrent {
		return rollout.StatefulSetRevision(w.object, w.updateRevision, revisions.Items), nil
	}
	if same, err := i.specUnchanged(ctx); !same {
		return nil, err
	}
	return rollout.DaemonSetRevision(w.object, revisions.Items), nil
}

// specUnchanged reports whether the workload still has the same spec. For a kind whose newest revision counts as current, a
// lagging cache would otherwise pair an old template with a new revision.
func (i *Inspection) specUnchanged(ctx context.Context) (bool, error) {
	current := i.workload.kind.object()
	err := i.live.Get(ctx, i.workload.Key.objectKey(), current)
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("read workload %s: %w", i.workload.Key, err)
	}
	return err == nil && current.GetUID() == i.workload.UID() && current.GetGeneration() == i.workload.Generation(), nil
}

// listReplicaSets reads the ReplicaSets that the workload controls.
func (i *Inspection) listReplicaSets(ctx context.Context) error {
	if i.replicaSetsListed {
		return nil
	}
	var list appsv1.ReplicaSetList
	if err := i.list(ctx, &list); err != nil {
		return err
	}
	foreign := func(set appsv1.ReplicaSet) bool { return !metav1.IsControlledBy(&set, i.workload.object) }
	i.replicaSets = slices.DeleteFunc(list.Items, foreign)
	i.replicaSetsListed = true
	return nil
}

// list reads the objects that the workload's selector matches.
func (i *Inspection) list(ctx context.Context, list client.ObjectList) error {
	selector, err := i.selector()
	if err != nil {
		return err
	}
	err = i.live.List(ctx, list, client.InNamespace(i.workload.Key.Namespace), client.MatchingLabelsSelector{Selector: selector})
	if err != nil {
		return fmt.Errorf("list %T of workload %s: %w", list, i.workload.Key, err)
	}
	return nil
}

func (i *Inspection) selector() (labels.Selector, error) {
	selector, err := metav1.LabelSelectorAsSelector(i.workload.selector)
	if err != nil {
		return nil, fmt.Errorf("parse the selector of workload %s: %w", i.workload.Key, err)
	}
	return selector, nil
}
