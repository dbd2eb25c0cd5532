package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClusterKickPolicySpec has the fields of a KickPolicySpec, and applies them to all namespaces that it selects.
//
// +kubebuilder:validation:XValidation:rule="!has(self.scheduleOnly) || !self.scheduleOnly || !has(self.discovery) && !(has(self.restart) && (has(self.restart.canary) || has(self.restart.maxConcurrent))) && !(has(self.gitOps) && has(self.gitOps.provider) && self.gitOps.provider != 'None')",message="scheduleOnly cannot be combined with discovery, gitOps.provider, restart.canary or restart.maxConcurrent; move them to another policy"
type ClusterKickPolicySpec struct {
	// namespaceSelector selects the namespaces that the policy applies to, by their labels. If you omit it, the policy applies to all
	// namespaces, including kube-system. The policy never applies to the namespace that KICK runs in.
	//
	// Example: {matchLabels: {stage: production}}
	//
	// +optional
	NamespaceSelector metav1.LabelSelector `json:"namespaceSelector,omitzero"`

	// discovery selects the workloads that KICK manages in each selected namespace. A cluster policy without discovery selects no
	// workloads. It only adds restrictions, such as a freeze, to workloads that another policy manages in those namespaces.
	//
	// +optional
	Discovery *Discovery `json:"discovery,omitempty"`

	// adoption controls what KICK assumes about running Pods when it first sees a workload, for example when you create the policy. With
	// Restart, the default, KICK restarts the workload unless timestamps show that its Pods are up to date.
	//
	// With Trust, KICK assumes that the Pods have the content that was written before KICK first saw the workload, unless KICK saw that
	// change happen. Later changes trigger a restart, even if KICK is down at the time. Trust applies only if every policy that manages the
	// workload sets it.
	//
	// The field has no effect without discovery.
	//
	// +optional
	Adoption AdoptionMode `json:"adoption,omitempty"`

	// suspend blocks the restarts of all workloads that this policy applies to, even if another, active policy selects them too. KICK still
	// records changes. Defaults to false.
	//
	// +optional
	// +kubebuilder:default=false
	Suspend bool `json:"suspend,omitempty"`

	// dryRun shows which workloads KICK would restart, without restarting them. A policy in dry-run mode does not restrict workloads that
	// an active policy manages, so you can also use dryRun to turn a freeze off. Defaults to false.
	//
	// +optional
	// +kubebuilder:default=false
	DryRun bool `json:"dryRun,omitempty"`

	// schedule limits restarts to maintenance windows, or forbids them during a freeze. By default this policy allows restarts at any time.
	//
	// +optional
	Schedule Schedule `json:"schedule,omitzero"`

	// scheduleOnly turns the policy into a plain freeze: only schedule and suspend restrict restarts, and the defaults of other fields,
	// such as restart.quietPeriod, have no effect. The guard setting applies only while schedule or suspend blocks restarts. You cannot
	// combine scheduleOnly with discovery, gitOps.provider, restart.canary or restart.maxConcurrent. Defaults to false.
	//
	// +optional
	ScheduleOnly bool `json:"scheduleOnly,omitempty"`

	// overrideRight sets the permission that a user needs to bypass this policy with "kubectl kick restart --override". With Namespace, the
	// default, the user needs the RBAC verb "override" on kickrequests, which a RoleBinding can grant. With Cluster, the user also needs
	// the verb "override" on clusterkickpolicies, which only a ClusterRoleBinding can grant.
	//
	// +optional
	OverrideRight OverrideRight `json:"overrideRight,omitempty"`

	// gitOps makes restarts wait for Argo CD or Flux.
	//
	// +optional
	// +kubebuilder:default={}
	GitOps GitOps `json:"gitOps,omitzero"`

	// restart controls the timing and order of restarts. If several policies apply to a workload, the longest quietPeriod and the longest
	// minInterval win, even if they are defaults.
	//
	// The limit maxConcurrent counts the workloads of all selected namespaces together.
	//
	// +optional
	// +kubebuilder:default={}
	Restart Restart `json:"restart,omitzero"`

	// guard controls what the webhook does when anyone other than KICK sets the restartedAt annotation of a selected workload, as "kubectl
	// rollout restart" does.
	//
	// Enforce, the default, denies the update. With Redirect, KICK takes over the restart and runs it when the policies allow it. Warn
	// allows the update with a warning. "Off" allows it silently (write the quotes in YAML).
	//
	// Every mode lets you remove the annotation, or run "kubectl rollout undo".
	//
	// If several active policies apply to a workload, the strictest mode wins. However, if this policy has no discovery and sets Enforce,
	// and another policy sets Redirect, then Redirect applies.
	//
	// +optional
	// +kubebuilder:default=Enforce
	Guard GuardMode `json:"guard,omitempty"`
}

// OverrideRight is the scope of the RBAC permission that a user needs to bypass a ClusterKickPolicy.
//
// +kubebuilder:validation:Enum=Namespace;Cluster
type OverrideRight string

// The scopes of the permission.
const (
	// OverrideInNamespace requires the verb "override" on kickrequests in the workload's namespace.
	OverrideInNamespace OverrideRight = "Namespace"
	// OverrideInCluster also requires the verb "override" on clusterkickpolicies.
	OverrideInCluster OverrideRight = "Cluster"
)

// ClusterKickPolicy manages the workloads of many namespaces, or restricts when they may restart, for example during a cluster-wide
// freeze. A KickPolicy in a namespace cannot loosen these restrictions.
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
// +kubebuilder:printcolumn:name="Dry Run",type=boolean,JSONPath=`.spec.dryRun`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type ClusterKickPolicy struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec selects namespaces and defines when their workloads may restart.
	//
	// +required
	Spec ClusterKickPolicySpec `json:"spec"`

	// status is the observed state of the policy. Only KICK writes it.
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
