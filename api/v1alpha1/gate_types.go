package v1alpha1

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Gate describes the check that holds a restart back.
type Gate struct {
	// reason is the first check that blocks, also shown by the conditions.
	//
	// +required
	Reason string `json:"reason"`

	// message explains the wait.
	//
	// +optional
	Message string `json:"message,omitempty"`

	// requeueAt is the next instant at which the schedules of all policies are open, RFC 3339 in the time zone of the
	// window that decides it. Absent when the gate does not wait for an instant.
	//
	// +optional
	RequeueAt string `json:"requeueAt,omitempty"`

	// endsAt is when the quiet period or the minimum interval ends, RFC 3339 in UTC. A further change can move it.
	//
	// +optional
	EndsAt string `json:"endsAt,omitempty"`

	// overridable is true if a restart by hand with an override passes this check.
	//
	// +optional
	Overridable bool `json:"overridable,omitempty"`

	// policies names the policies that hold the restart, each with its kind, such as ClusterKickPolicy/freeze. For a limit on
	// concurrent restarts, the message names the policy.
	//
	// +optional
	// +listType=atomic
	Policies []string `json:"policies,omitempty"`

	// canary is the workload that the restart waits for, such as deployment/web.
	//
	// +optional
	Canary string `json:"canary,omitempty"`

	// canaryUID is the UID of that workload if it is in another namespace. The field canary is then empty, because the readers of this
	// request may have no access to that namespace.
	//
	// +optional
	CanaryUID types.UID `json:"canaryUID,omitempty"`
}

// Proceed is a person's word that one restart of a canary holds no other workload back.
type Proceed struct {
	// stamp names the restart, by the stamp of status.currentRollout or else by its startedAt. A later restart counts again.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	Stamp string `json:"stamp"`

	// requestedBy is the name of the user who says so. The webhook refuses any other name.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	RequestedBy string `json:"requestedBy"`

	// override is needed where a ClusterKickPolicy asks for the canary. The user needs the verb override on kickrequests.
	//
	// +optional
	Override bool `json:"override,omitempty"`

	// clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
	// clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
	//
	// +optional
	ClusterOverride bool `json:"clusterOverride,omitempty"`
}

// ID is the name of the rollout in Proceed.
func (r *Rollout) ID() string { return cmp.Or(r.Stamp, r.StartedAt.UTC().Format(metav1.RFC3339Micro)) }

// RunningCertificate is the certificate that Pods read from the key tls.crt of a source.
type RunningCertificate struct {
	// kind of the source.
	//
	// +required
	Kind SourceKind `json:"kind"`

	// name of the source.
	//
	// +required
	Name string `json:"name"`

	// endsAt is the end of the certificate's validity.
	//
	// +required
	EndsAt metav1.Time `json:"endsAt"`

	// warnedAt is when KICK found that the certificate may end before the restart runs.
	//
	// +optional
	WarnedAt *metav1.MicroTime `json:"warnedAt,omitempty"`
}

// CertificateWarnedAt is when KICK found that the running certificate may end before the restart runs, nil if it has not.
func (s *KickRequestStatus) CertificateWarnedAt() *metav1.MicroTime {
	if s.Certificate == nil {
		return nil
	}
	return s.Certificate.WarnedAt
}
