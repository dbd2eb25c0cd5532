package workload

import (
	"context"
	"errors"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/argo"
)

// ErrRolloutsUnseen means that Rollouts may exist, and may not be listed.
var ErrRolloutsUnseen = errors.New("the permission to list rollouts.argoproj.io is missing")

// Rollouts serves the Rollouts of Argo Rollouts. A cluster without their CRD has none.
type Rollouts interface {
	// Get returns a Rollout with its ReplicaSets, nil if there is none.
	Get(ctx context.Context, key Key) (*Rollout, error)
	// In returns the Rollouts of a namespace, or of all, with their ReplicaSets. It leaves out those that may not be read.
	In(ctx context.Context, namespace string) ([]*Rollout, error)
	// Running returns the Rollout that refers to a Deployment, nil for none. The result may lack its ReplicaSets.
	Running(ctx context.Context, deployment *Workload) (*Rollout, error)
}

// ListedRollouts reads Rollouts from the API server. It lists a namespace only once, so it serves one question on one goroutine.
type ListedRollouts struct {
	Live client.Reader

	listed map[string]listing
}

type listing struct {
	rollouts []*Rollout
	err      error
}

// absent reports whether an error says that an object or its kind does not exist.
func absent(err error) bool {
	return apierrors.IsNotFound(err) || meta.IsNoMatchError(err) || runtime.IsNotRegisteredError(err)
}

// Get implements Rollouts.
func (l *ListedRollouts) Get(ctx context.Context, key Key) (*Rollout, error) {
	found := &Rollout{}
	switch err := l.Live.Get(ctx, key.objectKey(), found); {
	case absent(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("get workload %s: %w", key, err)
	}
	sets, err := l.replicaSets(ctx, key.Namespace)
	return found.With(sets), err
}

// In implements Rollouts.
func (l *ListedRollouts) In(ctx context.Context, namespace string) ([]*Rollout, error) {
	rollouts, err := l.list(ctx, namespace)
	if errors.Is(err, ErrRolloutsUnseen) {
		return nil, nil
	}
	if len(rollouts) == 0 {
		return nil, err
	}
	sets, err := l.replicaSets(ctx, namespace)
	joined := make([]*Rollout, len(rollouts))
	for i := range rollouts {
		joined[i] = rollouts[i].With(sets)
	}
	return joined, err
}

// Running implements Rollouts.
func (l *ListedRollouts) Running(ctx context.Context, deployment *Workload) (*Rollout, error) {
	rollouts, err := l.list(ctx, deployment.Key.Namespace)
	for _, r := range rollouts {
		if r.Lender() == deployment.Key.Name {
			return r, nil
		}
	}
	return nil, err
}

func (l *ListedRollouts) list(ctx context.Context, namespace string) ([]*Rollout, error) {
	if known, found := l.listed[namespace]; found {
		return known.rollouts, known.err
	}
	var list RolloutList
	var read listing
	switch err := l.Live.List(ctx, &list, client.InNamespace(namespace)); {
	case apierrors.IsForbidden(err):
		read.err = ErrRolloutsUnseen
	case err != nil && !absent(err):
		return nil, fmt.Errorf("list the Rollouts: %w", err)
	}
	for i := range list.Items {
		read.rollouts = append(read.rollouts, &list.Items[i])
	}
	if l.listed == nil {
		l.listed = map[string]listing{}
	}
	l.listed[namespace] = read
	return read.rollouts, read.err
}

// replicaSets lists those of Rollouts. A user who may not list them gets none, and later no list of Pods either.
func (l *ListedRollouts) replicaSets(ctx context.Context, namespace string) ([]appsv1.ReplicaSet, error) {
	var sets appsv1.ReplicaSetList
	err := l.Live.List(ctx, &sets, client.InNamespace(namespace), client.HasLabels{argo.HashLabel})
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list the ReplicaSets of Rollouts: %w", err)
	}
	return sets.Items, nil
}

// rollouts returns where the client reads Rollouts.
func (c *Client) rollouts() Rollouts {
	if c.Rollouts != nil {
		return c.Rollouts
	}
	return &ListedRollouts{Live: c.Live}
}

// ofRollout wraps the answer of Rollouts.
func ofRollout(found *Rollout, err error) (*Workload, error) {
	if found == nil || err != nil {
		return nil, err
	}
	workload, _ := Of(found)
	return workload, nil
}
