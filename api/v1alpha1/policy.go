package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// The kinds of policies.
const (
	KindPolicy        = "KickPolicy"
	KindClusterPolicy = "ClusterKickPolicy"
)

// Policy is a KickPolicy or a ClusterKickPolicy.
//
// +kubebuilder:object:generate=false
type Policy interface {
	metav1.Object
	runtime.Object
	// PolicyKind names the kind. TypeMeta is empty in most objects that a client returns.
	PolicyKind() string
	// Terms returns the fields of the spec that both kinds have, for reading.
	Terms() *KickPolicySpec
	// State returns the status.
	State() *KickPolicyStatus
}

// PolicyKind implements Policy.
func (*KickPolicy) PolicyKind() string { return KindPolicy }

// Terms implements Policy.
func (p *KickPolicy) Terms() *KickPolicySpec { return &p.Spec }

// State implements Policy.
func (p *KickPolicy) State() *KickPolicyStatus { return &p.Status }

// PolicyKind implements Policy.
func (*ClusterKickPolicy) PolicyKind() string { return KindClusterPolicy }

// Terms implements Policy. Without discovery they select every workload.
func (p *ClusterKickPolicy) Terms() *KickPolicySpec {
	s := &p.Spec
	terms := &KickPolicySpec{
		Suspend: s.Suspend, DryRun: s.DryRun, Schedule: s.Schedule, GitOps: s.GitOps, Restart: s.Restart, Guard: s.Guard,
		Adoption: s.Adoption,
	}
	if s.Discovery != nil {
		terms.Discovery = *s.Discovery
	}
	return terms
}

// State implements Policy.
func (p *ClusterKickPolicy) State() *KickPolicyStatus { return &p.Status }
