package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// KickPolicySpec says which workloads of the policy's namespace KICK manages.
type KickPolicySpec struct {
	// suspend holds back every restart of this policy. KICK still records changes. Requests wait in phase WaitingForGate with reason
	// PolicySuspended, and continue as soon as suspend is false.
	//
	// +optional
	// +kubebuilder:default=false
	Suspend bool `json:"suspend,omitempty"`

	// dryRun shows which workloads KICK would restart, and restarts none. The request of a stale workload waits in phase
	// WaitingForGate with reason DryRun, and continues as soon as dryRun is false. If a policy that is neither suspended nor dry
	// selects the same workload, that policy decides. The guard of a dry policy only warns.
	//
	// +optional
	// +kubebuilder:default=false
	DryRun bool `json:"dryRun,omitempty"`

	// discovery selects the workloads to manage and the sources whose changes count.
	//
	// +required
	Discovery Discovery `json:"discovery"`

	// adoption says how KICK takes the running Pods when it first meets a workload or a source. Restart restarts the workload unless its
	// Pods provably have the content. Trust assumes that they have the content that KICK finds at its first read of a source, and acts
	// on every change of that content, including those during KICK's downtime.
	// Trust applies if every policy that manages the workload says so. The default is Restart.
	//
	// +optional
	Adoption AdoptionMode `json:"adoption,omitempty"`

	// schedule says when restarts may run. Without windows they may run at any time.
	//
	// +optional
	Schedule Schedule `json:"schedule,omitzero"`

	// gitOps makes restarts wait for the tool that deploys the workload.
	//
	// +optional
	// +kubebuilder:default={}
	GitOps GitOps `json:"gitOps,omitzero"`

	// restart sets the pace of restarts.
	//
	// +optional
	// +kubebuilder:default={}
	Restart Restart `json:"restart,omitzero"`

	// guard applies when somebody other than KICK sets the annotation kubectl.kubernetes.io/restartedAt on the Pod template of a
	// selected workload. Enforce refuses the write and explains how to ask KICK for a restart. Redirect takes the annotation out of the
	// write, and KICK restarts the workload in the writer's name when its policies permit. Warn allows the write with a warning. Off
	// allows the write. Every mode allows removing the annotation, and returning to the value of an existing revision (kubectl rollout
	// undo). In YAML, "Off" needs its quotes.
	//
	// +optional
	// +kubebuilder:default=Enforce
	Guard GuardMode `json:"guard,omitempty"`
}

// AdoptionMode says how KICK takes Pods that ran before it met them.
//
// +kubebuilder:validation:Enum=Restart;Trust
type AdoptionMode string

// The modes of adoption.
const (
	// AdoptionRestart restarts Pods that may be stale.
	AdoptionRestart AdoptionMode = "Restart"
	// AdoptionTrust takes them as fresh.
	AdoptionTrust AdoptionMode = "Trust"
)

// GuardMode says how the webhook answers when somebody other than KICK restarts a managed workload.
//
// +kubebuilder:validation:Enum=Enforce;Redirect;Warn;Off
type GuardMode string

// The modes of the guard.
const (
	// GuardEnforce refuses the restart.
	GuardEnforce GuardMode = "Enforce"
	// GuardRedirect hands the restart to KICK.
	GuardRedirect GuardMode = "Redirect"
	// GuardWarn allows the restart with a warning.
	GuardWarn GuardMode = "Warn"
	// GuardOff allows the restart.
	GuardOff GuardMode = "Off"
)

// BudgetMode says whether restarts wait for PodDisruptionBudgets.
//
// +kubebuilder:validation:Enum=Respect;Ignore
type BudgetMode string

// The modes.
const (
	// BudgetsRespect waits for room.
	BudgetsRespect BudgetMode = "Respect"
	// BudgetsIgnore restarts regardless, unless another policy of the workload respects budgets.
	BudgetsIgnore BudgetMode = "Ignore"
)

// HelmMode says whether restarts wait for Helm.
//
// +kubebuilder:validation:Enum=Wait;Ignore
type HelmMode string

// The modes.
const (
	// HelmWait waits until Helm has applied the manifests of the release.
	HelmWait HelmMode = "Wait"
	// HelmIgnore restarts regardless, unless another policy of the workload waits for Helm.
	HelmIgnore HelmMode = "Ignore"
)

// DowntimeMode says whether a restart by eviction may leave no Pod that serves.
//
// +kubebuilder:validation:Enum=Refuse;Accept
type DowntimeMode string

// The modes.
const (
	// DowntimeRefuse holds such a restart back.
	DowntimeRefuse DowntimeMode = "Refuse"
	// DowntimeAccept lets it run.
	DowntimeAccept DowntimeMode = "Accept"
)

// GitOps says whether restarts wait for Argo CD or Flux.
type GitOps struct {
	// provider is the tool that deploys the workloads. With ArgoCD or Flux, each workload has to belong to exactly one object of that
	// tool. Auto accepts either tool. A workload without such an owner waits. None turns the check off.
	//
	// +optional
	// +kubebuilder:default=None
	Provider GitOpsProvider `json:"provider,omitempty"`

	// requireReconciled makes restarts wait until the owner is in sync. With false, KICK ignores the sync state. The sync windows of
	// an Argo CD project still apply.
	//
	// +optional
	// +kubebuilder:default=true
	RequireReconciled *bool `json:"requireReconciled,omitempty"`
}

// GitOpsProvider names a tool that deploys workloads.
//
// +kubebuilder:validation:Enum=None;Auto;ArgoCD;Flux
type GitOpsProvider string

// The providers.
const (
	// ProviderNone: restarts wait for no tool.
	ProviderNone GitOpsProvider = "None"
	// ProviderAuto: restarts wait for the tool that owns the workload.
	ProviderAuto GitOpsProvider = "Auto"
	// ProviderArgoCD: an Argo CD Application has to own the workload.
	ProviderArgoCD GitOpsProvider = "ArgoCD"
	// ProviderFlux: a Flux Kustomization or HelmRelease has to own the workload.
	ProviderFlux GitOpsProvider = "Flux"
)

// Restart sets the pace of restarts.
type Restart struct {
	// quietPeriod is how long KICK waits after the last change, so that related changes lead to one restart. With 0s KICK acts at
	// once. New Pods may then start before their kubelet has seen the change, and run with the old content.
	//
	// Example: 30s
	//
	// +optional
	// +kubebuilder:default="5s"
	QuietPeriod *Duration `json:"quietPeriod,omitempty"`

	// maxQuiet caps the wait for a quiet period. It counts from the first change.
	//
	// Example: 5m
	//
	// +optional
	// +kubebuilder:default="60s"
	MaxQuiet *Duration `json:"maxQuiet,omitempty"`

	// minInterval is the shortest time between two restarts of one workload. For a source that keeps changing more often than this, it
	// doubles with each restart, up to ten times its value and at most an hour. Other changes do not wait for the longer interval.
	// 0s sets no limit.
	//
	// Example: 2m
	//
	// +optional
	// +kubebuilder:default="30s"
	MinInterval *Duration `json:"minInterval,omitempty"`

	// maxConcurrent is how many workloads of the policy may restart at the same time. A restart counts from its stamp until its
	// last old Pod is gone. By default only the limit of the whole cluster applies (--max-concurrent-restarts).
	//
	// Example: 5
	//
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=2147483647
	MaxConcurrent *int32 `json:"maxConcurrent,omitempty"`

	// canary is how many of the workloads that a change concerns restart first. The others follow when those have succeeded, and wait
	// if one fails. The label kick.dev/canary: "true" puts a workload first. Otherwise KICK prefers Deployments with a rolling update,
	// and then workloads with few Pods. By default all workloads restart at once.
	//
	// Example: 1
	//
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=2147483647
	Canary int32 `json:"canary,omitempty"`

	// canarySoak is how long the new Pods of a canary have to stay ready, without a container restart, before the other workloads follow.
	// With 0s they follow as soon as the canary's rollout is complete.
	//
	// Example: 2m
	//
	// +optional
	// +kubebuilder:default="15s"
	CanarySoak *Duration `json:"canarySoak,omitempty"`

	// sharedSources names the Secrets and ConfigMaps that are copied between the namespaces of a ClusterKickPolicy. Copies with equal
	// content count as one change, and its canaries are chosen among all those namespaces. The field needs canary. A KickPolicy cannot
	// have it.
	//
	// Example: [configmap/ca-bundle, secret/registry]
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=270
	SharedSources []string `json:"sharedSources,omitempty"`

	// canaryNamespaces selects, by their labels, the namespaces that supply the canaries of sharedSources. Workloads in other namespaces
	// can then neither block a change nor pass it for the rest. By default every namespace of the policy can supply a canary.
	//
	// Example: {matchLabels: {stage: staging}}
	//
	// +optional
	CanaryNamespaces *metav1.LabelSelector `json:"canaryNamespaces,omitempty"`

	// disruptionBudgets says whether restarts respect the PodDisruptionBudgets of their Pods. With Respect, the default, a restart waits
	// while a budget has no room because Pods are missing, and the workloads of one budget restart one at a time.
	//
	// +optional
	DisruptionBudgets BudgetMode `json:"disruptionBudgets,omitempty"`

	// helm says whether restarts wait for Helm. With Wait, the default, a restart waits until Helm has applied the manifests of the
	// release that owns the workload. A change that belongs to a failed upgrade restarts nothing.
	//
	// +optional
	Helm HelmMode `json:"helm,omitempty"`

	// downtime says whether an Argo Rollout may restart if no Pod would serve meanwhile. Its controller starts no Pod ahead, so this
	// concerns every Rollout with one replica. Accept applies if every policy that manages the workload says so. The default is Refuse.
	//
	// +optional
	Downtime DowntimeMode `json:"downtime,omitempty"`

	// rolloutDeadline is how long a rollout may go without progress, such as another Pod being replaced or becoming available. After
	// the deadline KICK's own restart fails, and somebody else's rollout no longer holds a restart back. A rollout that makes progress
	// may take any time.
	//
	// Example: 1h
	//
	// +optional
	// +kubebuilder:default="15m"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^[^1-9]*0[^1-9]*$')",message="must be positive, such as 15m"
	RolloutDeadline *Duration `json:"rolloutDeadline,omitempty"`
}

// KickPolicyStatus is the observed state of a policy.
type KickPolicyStatus struct {
	// observedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// matchedWorkloads is the number of workloads that the policy selects. KICK samples the number at most once a minute, so it may
	// lag behind the cluster.
	//
	// +optional
	MatchedWorkloads *int32 `json:"matchedWorkloads,omitempty"`

	// observedSources is the number of distinct Secrets and ConfigMaps in the namespace that the selected workloads
	// consume and the dependency selector admits. Sampled like matchedWorkloads.
	//
	// +optional
	ObservedSources *int32 `json:"observedSources,omitempty"`

	// nextOpenings lists the next periods in which the schedule permits restarts, without the present period. It is absent if the
	// schedule is always open or never opens.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=3
	NextOpenings []Opening `json:"nextOpenings,omitempty"`

	// conditions always holds Ready, Reconciling, Stalled, ScopeExclusive and SelectorsMatch. A policy that has a window with dates
	// also has ScheduleCurrent. One that asks for Rollouts or follows CSI also has IntegrationsAvailable. SecretsFollowed is
	// present, and False, while KICK runs without permission on Secrets.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// Opening is a period in which a schedule permits restarts.
type Opening struct {
	// from is the start of the period, as RFC 3339 in the time zone of the deciding window.
	//
	// +required
	From string `json:"from"`

	// until is the first instant after the period. It is absent if the period does not end within a year.
	//
	// +optional
	Until string `json:"until,omitempty"`
}

// KickPolicy selects workloads that KICK restarts when the content of a Secret or ConfigMap they consume changes.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=kp,categories=kick
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Workloads",type=integer,JSONPath=`.status.matchedWorkloads`
// +kubebuilder:printcolumn:name="Sources",type=integer,JSONPath=`.status.observedSources`
// +kubebuilder:printcolumn:name="Opens",type=string,JSONPath=`.status.nextOpenings[0].from`,priority=1
// +kubebuilder:printcolumn:name="Provider",type=string,JSONPath=`.spec.gitOps.provider`,priority=1
// +kubebuilder:printcolumn:name="Suspended",type=boolean,JSONPath=`.spec.suspend`,priority=1
// +kubebuilder:printcolumn:name="Dry Run",type=boolean,JSONPath=`.spec.dryRun`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type KickPolicy struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec selects workloads and says when they may restart.
	//
	// +required
	Spec KickPolicySpec `json:"spec"`

	// status is written by KICK alone.
	//
	// +optional
	Status KickPolicyStatus `json:"status,omitzero"`
}

// KickPolicyList is a list of KickPolicies.
//
// +kubebuilder:object:root=true
type KickPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []KickPolicy `json:"items"`
}
