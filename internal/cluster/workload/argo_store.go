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

// ErrArgoRolloutsForbidden means that Argo Rollouts may exist, but RBAC denies listing them.
var ErrArgoRolloutsForbidden = errors.New("the permission to list rollouts.argoproj.io is missing")

// ArgoRolloutStore serves the Rollouts of Argo Rollouts. A cluster without their CRD has none.
type ArgoRolloutStore interface {
	// Get returns a Rollout with its ReplicaSets, nil if there is none.
	Get(ctx context.Context, key Key) (*Rollout, error)
	// List returns the Rollouts of one namespace or of all namespaces, with their ReplicaSets. It omits Rollouts that RBAC forbids reading.
	List(ctx context.Context, namespace string) ([]*Rollout, error)
	// Referencing returns the Rollout that refers to a Deployment, nil for none. The result may lack its ReplicaSets.
	Referencing(ctx context.Context, deployment *Workload) (*Rollout, error)
}

// LiveArgoRollouts reads Rollouts from the API server. It lists a namespace only once, so use it for one operation on one goroutine.
type LiveArgoRollouts struct {
	Live client.Reader

	listed map[string]listResult
}

type listResult struct {
	rollouts []*Rollout
	err      error
}

// isNotFoundOrNoKind reports whether an error says that an object or its kind does not exist.
func isNotFoundOrNoKind(err error) bool {
	return apierrors.IsNotFound(err) || meta.IsNoMatchError(err) || runtime.IsNotRegisteredError(err)
}

// Get implements ArgoRolloutStore.
func (l *LiveArgoRollouts) Get(ctx context.Context, key Key) (*Rollout, error) {
	found := &Rollout{}
	switch err := l.Live.Get(ctx, key.objectKey(), found); {
	case isNotFoundOrNoKind(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("get workload %s: %w", key, err)
	}
	sets, err := l.replicaSets(ctx, key.Namespace)
	return found.WithReplicaSets(sets), err
}

// List implements ArgoRolloutStore.
func (l *LiveArgoRollouts) List(ctx context.Context, namespace string) ([]*Rollout, error) {
	argoRollouts, err := l.listOnce(ctx, namespace)
	if errors.Is(err, ErrArgoRolloutsForbidden) {
		return nil, nil
	}
	if len(argoRollouts) == 0 {
		return nil, err
	}
	sets, err := l.replicaSets(ctx, namespace)
	joined := make([]*Rollout, len(argoRollouts))
	for i := range argoRollouts {
		joined[i] = argoRollouts[i].WithReplicaSets(sets)
	}
	return joined, err
}

// Referencing implements ArgoRolloutStore.
func (l *LiveArgoRollouts) Referencing(ctx context.Context, deployment *Workload) (*Rollout, error) {
	argoRollouts, err := l.listOnce(ctx, deployment.Key.Namespace)
	for _, r := range argoRollouts {
		if r.ReferencedDeployment() == deployment.Key.Name {
			return r, nil
		}
	}
	return nil, err
}

func (l *LiveArgoRollouts) listOnce(ctx context.Context, namespace string) ([]*Rollout, error) {
	if known, found := l.listed[namespace]; found {
		return known.rollouts, known.err
	}
	var list RolloutList
	var read listResult
	switch err := l.Live.List(ctx, &list, client.InNamespace(namespace)); {
	case apierrors.IsForbidden(err):
		read.err = ErrArgoRolloutsForbidden
	case err != nil && !isNotFoundOrNoKind(err):
		return nil, fmt.Errorf("list the Rollouts: %w", err)
	}
	for i := range list.Items {
		read.rollouts = append(read.rollouts, &list.Items[i])
	}
	if l.listed == nil {
		l.listed = map[string]listResult{}
	}
	l.listed[namespace] = read
	return read.rollouts, read.err
}

// replicaSets lists the ReplicaSets of Rollouts. A forbidden list counts as empty. The same user then fails to get the Pods too.
func (l *LiveArgoRollouts) replicaSets(ctx context.Context, namespace string) ([]appsv1.ReplicaSet, error) {
	var sets appsv1.ReplicaSetList
	err := l.Live.List(ctx, &sets, client.InNamespace(namespace), client.HasLabels{argo.HashLabel})
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list the ReplicaSets of Rollouts: %w", err)
	}
	return sets.Items, nil
}

// argoRollouts returns the store from which the client reads Argo Rollouts.
func (c *Client) argoRollouts() ArgoRolloutStore {
	if c.ArgoRollouts != nil {
		return c.ArgoRollouts
	}
	return &LiveArgoRollouts{Live: c.Live}
}

// ofArgoRollout converts the result of an ArgoRolloutStore to a Workload.
func ofArgoRollout(found *Rollout, err error) (*Workload, error) {
	if found == nil || err != nil {
		return nil, err
	}
	workload, _ := Of(found)
	return workload, nil
}
