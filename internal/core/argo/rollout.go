// Package argo holds the rules for the Rollouts of Argo Rollouts. A new Pod template would start a release, so a Rollout restarts by
// spec.restartAt. Its controller evicts each Pod that was created before that second, and starts no replacement before an eviction.
//
// Source: https://argo-rollouts.readthedocs.io/en/stable/features/restart/
package argo

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
)

// HashLabel marks the ReplicaSets and Pods of Rollouts.
const HashLabel = "rollouts-pod-template-hash"

// Rollout holds the fields that KICK reads. It must never be written as a whole.
type Rollout struct {
	metav1.ObjectMeta `json:"metadata"`

	Spec   Spec   `json:"spec"`
	Status Status `json:"status"`
	// ReplicaSets are the ReplicaSets that the Rollout controls.
	ReplicaSets []appsv1.ReplicaSet `json:"-"`
}

// Spec holds the fields of the spec that KICK reads.
type Spec struct {
	Replicas    *int32                `json:"replicas"`
	Selector    *metav1.LabelSelector `json:"selector"`
	Template    Template              `json:"template"`
	WorkloadRef WorkloadRef           `json:"workloadRef"`
	Paused      bool                  `json:"paused"`
	RestartAt   string                `json:"restartAt"`
	Strategy    struct {
		Canary    *Strategy `json:"canary"`
		BlueGreen *Strategy `json:"blueGreen"`
	} `json:"strategy"`
	MinReadySeconds int32 `json:"minReadySeconds"`
}

// Template is a Pod template that may be malformed, because the CRD checks neither volumes nor resources.
type Template struct{ corev1.PodTemplateSpec }

// UnmarshalJSON ignores errors and keeps the fields that it can read. One malformed Rollout must not fail a whole list, and such a Rollout
// gets no ReplicaSet anyway.
func (t *Template) UnmarshalJSON(text []byte) error {
	_ = json.Unmarshal(text, &t.PodTemplateSpec)
	return nil
}

// WorkloadRef names the object from which the Rollout takes its Pod template.
type WorkloadRef struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// Strategy holds the fields of the canary or blue-green strategy that KICK reads.
type Strategy struct {
	MaxUnavailable *intstr.IntOrString `json:"maxUnavailable"`
	TrafficRouting *struct{}           `json:"trafficRouting"`
	StableService  string              `json:"stableService"`

	ScaleDownDelaySeconds *int32 `json:"scaleDownDelaySeconds"`
}

// Status holds the fields of the status that KICK reads.
type Status struct {
	ObservedGeneration string      `json:"observedGeneration"`
	CurrentPodHash     string      `json:"currentPodHash"`
	StableRS           string      `json:"stableRS"`
	RestartedAt        string      `json:"restartedAt"`
	Phase              string      `json:"phase"`
	Abort              bool        `json:"abort"`
	PauseConditions    []struct{}  `json:"pauseConditions"`
	Conditions         []Condition `json:"conditions"`
	BlueGreen          struct {
		ActiveSelector string `json:"activeSelector"`
	} `json:"blueGreen"`
}

// Condition holds the fields of a condition that KICK reads.
type Condition struct {
	Type   string                 `json:"type"`
	Status metav1.ConditionStatus `json:"status"`

	LastTransitionTime metav1.Time `json:"lastTransitionTime"`
}

// Clone returns a copy whose metadata may be modified. Nobody modifies the rest, so the copy shares it.
func (r *Rollout) Clone() *Rollout {
	copied := *r
	copied.ObjectMeta = *r.DeepCopy()
	return &copied
}

// ObservedGeneration parses status.observedGeneration, which Argo Rollouts stores as a string.
func (r *Rollout) ObservedGeneration() int64 {
	generation, _ := strconv.ParseInt(r.Status.ObservedGeneration, 10, 64)
	return generation
}

// Stamp is spec.restartAt in the form in which KICK writes it, empty if there is none. The controller may rewrite the field in that form.
func (r *Rollout) Stamp() string {
	if at := parseSeconds(r.Spec.RestartAt); !at.IsZero() {
		return at.Format(time.RFC3339)
	}
	return ""
}

// parseSeconds reads a time as the controller does, without a fraction. It is zero for any other text.
func parseSeconds(text string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, text)
	return at.UTC().Truncate(time.Second)
}

// ReferencedDeployment names the Deployment whose template the Rollout runs, empty for none.
func (r *Rollout) ReferencedDeployment() string {
	if r.Spec.WorkloadRef.Kind != "Deployment" {
		return ""
	}
	return r.Spec.WorkloadRef.Name
}

// ReferencedReplicaSet returns the ReplicaSet of the newest template if the Rollout has a workloadRef, and nil otherwise.
func (r *Rollout) ReferencedReplicaSet() *appsv1.ReplicaSet {
	if r.Spec.WorkloadRef.Name == "" {
		return nil
	}
	return r.replicaSet(r.Status.CurrentPodHash)
}

// ActiveReplicaSets returns the ReplicaSets that would replace evicted Pods. Several revisions can run side by side for days.
func (r *Rollout) ActiveReplicaSets() (sets []*appsv1.ReplicaSet) {
	for i := range r.ReplicaSets {
		if set := &r.ReplicaSets[i]; desiredReplicas(set) > 0 || set.Status.Replicas > 0 {
			sets = append(sets, set)
		}
	}
	return sets
}

// Selector selects at least the ReplicaSets and Pods of the Rollout. A Rollout with a workloadRef may have no selector of its own.
func (r *Rollout) Selector() *metav1.LabelSelector {
	selector := r.Spec.Selector
	if selector == nil && len(r.ReplicaSets) > 0 {
		selector = r.ReplicaSets[0].Spec.Selector
	}
	selector = selector.DeepCopy()
	if selector == nil {
		selector = &metav1.LabelSelector{}
	}
	delete(selector.MatchLabels, HashLabel)
	selector.MatchExpressions = append(selector.MatchExpressions,
		metav1.LabelSelectorRequirement{Key: HashLabel, Operator: metav1.LabelSelectorOpExists})
	return selector
}

// replicaSet returns the ReplicaSet of a revision, nil for none.
func (r *Rollout) replicaSet(hash string) *appsv1.ReplicaSet {
	i := slices.IndexFunc(r.ReplicaSets, func(set appsv1.ReplicaSet) bool { return set.Labels[HashLabel] == hash })
	if i < 0 {
		return nil
	}
	return &r.ReplicaSets[i]
}

// condition returns a condition of the Rollout, the zero value for none.
func (r *Rollout) condition(name string) Condition {
	if i := slices.IndexFunc(r.Status.Conditions, func(c Condition) bool { return c.Type == name }); i >= 0 {
		return r.Status.Conditions[i]
	}
	return Condition{}
}

func desiredReplicas(set *appsv1.ReplicaSet) int32 { return ptr.Deref(set.Spec.Replicas, 1) }
