package workload

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// Events are read to say why a rollout does not complete.
// +kubebuilder:rbac:groups="",resources=events,verbs=list

// DiagnosisInput reads what shows why the workload's rollout does not complete.
func (i *Inspection) DiagnosisInput(ctx context.Context, now time.Time) (input rollout.DiagnosisInput, err error) {
	input.Pods = i.Pods.OfRollout
	if input.CreateFailure, err = i.podCreateFailure(ctx); err != nil {
		return input, err
	}
	if pod := rollout.PodNeedingEvents(input, now); pod != nil {
		input.Events, err = i.events(ctx, pod.UID)
	}
	return input, err
}

// podCreateFailure says why the API server refuses the Pods of the workload, empty if it accepts them.
func (i *Inspection) podCreateFailure(ctx context.Context) (string, error) {
	if !i.workload.kind.usesReplicaSets {
		events, err := i.events(ctx, i.workload.UID())
		return rollout.PodCreateFailure(events, i.Pods.OfRollout, i.workload.state.Replicas), err
	}
	if err := i.listReplicaSets(ctx); err != nil {
		return "", err
	}
	for j := range i.replicaSets {
		for _, condition := range i.replicaSets[j].Status.Conditions {
			if condition.Type == appsv1.ReplicaSetReplicaFailure && condition.Status == corev1.ConditionTrue {
				return condition.Message, nil
			}
		}
	}
	return "", nil
}

// events lists the events of one object. A forbidden list counts as empty.
func (i *Inspection) events(ctx context.Context, about types.UID) ([]corev1.Event, error) {
	var list corev1.EventList
	err := i.live.List(ctx, &list, client.InNamespace(i.workload.Key.Namespace), client.MatchingFields{"involvedObject.uid": string(about)})
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list the events of workload %s: %w", i.workload.Key, err)
	}
	return list.Items, nil
}
