package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClusterKickPolicySpec has the fields of a KickPolicySpec, for many namespaces.
//
// +kubebuilder:validation:XValidation:rule="!has(self.scheduleOnly) || !self.scheduleOnly || !has(self.discovery) && !(has(self.restart) && (has(self.restart.canary) || has(self.restart.maxConcurrent))) && !(has(self.gitOps) && has(self.gitOps.provider) && self.gitOps.provider != 'None')",message="scheduleOnly leaves discovery, gitOps.provider, restart.canary and restart.maxConcurrent without effect; move them to another policy"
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

	// scheduleOnly makes the policy a plain freeze, which restrains by schedule and suspend alone. Its guard applies only while those
	// hold restarts back. The defaults of its other fields have no effect.
	//
	// +optional
	ScheduleOnly bool `json:"scheduleOnly,omitempty"`

	// overrideRight says whose override passes this policy. Namespace, the default, takes the verb override on kickrequests, which a
	// RoleBinding can give. Cluster also takes the verb override on clusterkickpolicies, which only a ClusterRoleBinding gives.
	//
	// +optional
	OverrideRight OverrideRight `json:"overrideRight,omitempty"`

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

// OverrideRight says where the right has to be granted that passes a ClusterKickPolicy.
//
// +kubebuilder:validation:Enum=Namespace;Cluster
type OverrideRight string

// The rights.
const (
	// OverrideInNamespace: the right to override in the workload's namespace is enough.
	OverrideInNamespace OverrideRight = "Namespace"
	// OverrideInCluster: the user also needs the right to override cluster policies.
	OverrideInCluster OverrideRight = "Cluster"
)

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
