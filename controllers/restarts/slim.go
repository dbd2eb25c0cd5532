package restarts

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/intern"
)

// SlimRequest is a cache transform. It drops managedFields and shares repeated strings, which make up most of a request.
func SlimRequest(object any) (any, error) {
	request, ok := object.(*v1alpha1.KickRequest)
	if !ok {
		return object, nil
	}
	share(&request.Kind, &request.APIVersion, &request.Namespace)
	request.ManagedFields = nil
	request.Labels = intern.Map(request.Labels)
	target := &request.Spec.TargetRef
	share(&target.APIVersion)
	share(&target.Kind)
	for i := range request.OwnerReferences {
		owner := &request.OwnerReferences[i]
		share(&owner.APIVersion, &owner.Kind)
		same(&owner.Name, target.Name)
		same(&owner.UID, target.UID)
	}
	slimStatus(&request.Status)
	return request, nil
}

func slimStatus(status *v1alpha1.KickRequestStatus) {
	share(&status.Phase)
	status.Conditions = slices.Clone(status.Conditions) // The decoder leaves spare capacity.
	for i := range status.Conditions {
		condition := &status.Conditions[i]
		share(&condition.Type, &condition.Reason, &condition.Message)
		share(&condition.Status)
	}
	if gate := status.Gate; gate != nil {
		share(&gate.Reason, &gate.Message, &gate.RequeueAt)
	}
	if owner := status.Owner; owner != nil {
		share(&owner.Provider)
		share(&owner.Kind, &owner.Namespace, &owner.Name, &owner.Project)
	}
	for i := range status.Causes {
		share(&status.Causes[i].Kind)
	}
	slimHistory(status)
	if rollout := status.CurrentRollout; rollout != nil {
		slimCovers(rollout.Covers, status.Causes)
	}
}

func slimHistory(status *v1alpha1.KickRequestStatus) {
	status.History = slices.Clone(status.History)
	for i := range status.History {
		share(&status.History[i].Result)
		slimCovers(status.History[i].Sources, status.Causes)
	}
}

// slimCovers shares the names of the sources with the causes, which are mostly the same sources.
func slimCovers(covers, causes []v1alpha1.SourceChange) {
	for i := range covers {
		share(&covers[i].Kind)
		for j := range causes {
			same(&covers[i].Name, causes[j].Name)
		}
	}
}

// share replaces strings by their interned copies.
func share[T ~string](texts ...*T) {
	for _, text := range texts {
		*text = T(intern.String(string(*text)))
	}
}

// same makes two equal strings share their memory.
func same[T ~string](text *T, other T) {
	if *text == other {
		*text = other
	}
}
