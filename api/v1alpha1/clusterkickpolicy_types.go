package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClusterKickPolicySpec has the fields of a KickPolicySpec, for many namespaces.
type ClusterKickPolicySpec struct {
	// namespaceSelector selects namespaces by their labels. Without it the policy applies to all. It never applies to KICK's own.
	//
	// Example: {matchLabels: {stage: production}}
	//
	// +optional
	NamespaceSelector metav1.LabelSelector `json:"namespaceSelector,omitzero"`

	// discovery selects the workloads to manage in each of the namespaces. Without it the policy manages nothing, and restrains
	// every workload that another policy manages there.
	//
	// +optional
	Discovery *Discovery `json:"discovery,omitempty"`

	// adoption is as in a KickPolicy. Without discovery it has no effect.
	//
	// +optional
	Adoption AdoptionMode `json:"adoption,omitempty"`

	// suspend holds back every restart that this policy applies to, even if an active policy selects the workload too.
	//
	// +optional
	// +kubebuilder:default=false
	Suspend bool `json:"suspend,omitempty"`

	// dryRun is as in a KickPolicy: the policy restarts nothing, and does not restrain an active policy.
	//
	// +optional
	// +kubebuilder:default=false
	DryRun bool `json:"dryRun,omitempty"`

	// schedule says when restarts may run. Without windows they may run at any time.
	//
	// +optional
	Schedule Schedule `json:"schedule,omitzero"`

	// gitOps makes restarts wait for the tool that deploys the workload.
	//
	// +optional
	// +kubebuilder:default={}
	GitOps GitOps `json:"gitOps,omitzero"`

	// restart sets the pace of restarts. maxConcurrent counts the workloads of all selected namespaces together.
	//
	// +optional
	// +kubebuilder:default={}
	Restart Restart `json:"restart,omitzero"`

	// guard is as in a KickPolicy. The strictest guard of a workload's policies applies. Without discovery, Enforce yields to
	// the Redirect of another policy.
	//
	// +optional
	// +kubebuilder:default=Enforce
	Guard GuardMode `json:"guard,omitempty"`
}

// ClusterKickPolicy manages or restrains the workloads of many namespaces. No policy within a namespace can lift it.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Cluster,shortName=ckp
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Workloads",type=integer,JSONPath=`.status.matchedWorkloads`
// +kubebuilder:printcolumn:name="Sources",type=integer,JSONPath=`.status.observedSources`
// +kubebuilder:printcolumn:name="Opens",type=string,JSONPath=`.status.nextOpenings[0].from`
// +kubebuilder:printcolumn:name="Provider",type=string,JSONPath=`.spec.gitOps.provider`,priority=1
// +kubebuilder:printcolumn:name="Suspended",type=boolean,JSONPath=`.spec.suspend`,priority=1
// +kubebuilder:printcolumn:name="Dry Run",type=boolean,JSONPath=`.spec.dryRun`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type ClusterKickPolicy struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec selects namespaces and says when their workloads may restart.
	//
	// +required
	Spec ClusterKickPolicySpec `json:"spec"`

	// status is written by KICK alone.
	//
	// +optional
	Status KickPolicyStatus `json:"status,omitzero"`
}

// ClusterKickPolicyList is a list of ClusterKickPolicies.
//
// +kubebuilder:object:root=true
type ClusterKickPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []ClusterKickPolicy `json:"items"`
}
