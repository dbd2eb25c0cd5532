package v1alpha1

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// KickRequestSpec identifies the workload, and holds manual actions that users request for it.
type KickRequestSpec struct {
	// targetRef identifies the workload to restart, which is in the same namespace as the request. The field is immutable.
	//
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="targetRef is immutable; each workload has its own KickRequest"
	TargetRef TargetRef `json:"targetRef"`

	// manual requests a restart even if no Secret or ConfigMap has changed. "kubectl kick restart" sets this field. A manual restart
	// bypasses the quiet period, the minimum interval, and Argo CD sync windows that set manualSync. It also ends the wait for a failed
	// Helm release or for a release of an Argo Rollout, unless it is a redirected "kubectl rollout restart". It waits for all other checks,
	// including a Helm upgrade in progress.
	//
	// +optional
	Manual *ManualRestart `json:"manual,omitempty"`

	// proceed lets the workloads that wait for a canary restart anyway. "kubectl kick proceed" sets this field.
	//
	// +optional
	Proceed *Proceed `json:"proceed,omitempty"`
}

// ManualRestart is a user's request to restart a workload.
type ManualRestart struct {
	// requestedAt is when you requested the restart. It must have six fractional digits and be within five minutes of the current time.
	// Pods that were created after this time do not need a restart. To request another restart, set a later time.
	//
	// Example: 2026-08-06T08:20:00.000000Z
	//
	// +required
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Format=date-time
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$`
	RequestedAt metav1.MicroTime `json:"requestedAt"`

	// requestedBy is the Kubernetes user who requested the restart. You can only name yourself, as "kubectl auth whoami" shows.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	RequestedBy string `json:"requestedBy"`

	// reason is an optional note on why you requested the restart. It is kept in the restart history. The prefix "redirected by the
	// restart webhook" marks a redirected restart.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Reason string `json:"reason,omitempty"`

	// override lets the restart also bypass closed windows, all GitOps checks, a Helm upgrade in progress, PodDisruptionBudgets and
	// canaries. It does not bypass a suspended policy, a dry run, a missing Secret or ConfigMap, the downtime and eviction checks,
	// or the concurrency limits.
	//
	// To set it, you need the RBAC verb "override" on kickrequests. KICK ignores the field if it runs without the webhook that checks this
	// permission. Defaults to false.
	//
	// +optional
	Override bool `json:"override,omitempty"`

	// clusterOverride extends override to ClusterKickPolicies that set overrideRight: Cluster. To set it, you need the RBAC verb "override"
	// on clusterkickpolicies. "kubectl kick restart --override" sets it if a policy requires it and you have that permission.
	//
	// +optional
	ClusterOverride bool `json:"clusterOverride,omitempty"`

	// overrideSuspend lists suspended policies, as KickPolicy/NAME or ClusterKickPolicy/NAME. KICK treats them as not suspended for this
	// one restart. To set it, you need override and the permission to update or patch each listed policy. "kubectl kick restart --override
	// --override-suspend" sets it.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=271
	OverrideSuspend []string `json:"overrideSuspend,omitempty"`
}

// DropOverrides leaves a request for a restart that bypasses nothing.
func (m *ManualRestart) DropOverrides() {
	m.Override = false
	m.ClusterOverride = false
	m.OverrideSuspend = nil
}

// RedirectedReason marks a restart that the webhook has redirected. It begins spec.manual.reason, and a note may follow. The markers are
// stored, so they must not change. Earlier versions wrote formerRedirectedReason.
const (
	RedirectedReason       = "redirected by the restart webhook"
	formerRedirectedReason = "redirected by the guard"
)

// Redirected reports whether the restart comes from a direct restart, such as kubectl rollout restart. The restart may be nil.
func (m *ManualRestart) Redirected() bool {
	if m == nil {
		return false
	}
	return strings.HasPrefix(m.Reason, RedirectedReason) || strings.HasPrefix(m.Reason, formerRedirectedReason)
}

// TargetRef identifies one workload.
type TargetRef struct {
	// apiVersion is the API version of the workload.
	//
	// +required
	// +kubebuilder:validation:Enum=apps/v1;argoproj.io/v1alpha1
	APIVersion string `json:"apiVersion"`

	// kind is the kind of the workload.
	//
	// +required
	Kind WorkloadKind `json:"kind"`

	// name is the name of the workload.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`

	// uid is the metadata.uid of the workload.
	//
	// +required
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=128
	UID types.UID `json:"uid"`
}

// Phase summarizes the state of a KickRequest.
//
// +kubebuilder:validation:Enum=Pending;WaitingForGate;WaitingForOwner;WaitingForApplicationSync;WaitingForRollout;Executing;Succeeded;NoLongerRequired;Failed
type Phase string

// The phases of a KickRequest.
const (
	// PhasePending means that KICK has recorded a change and has not yet decided whether to restart.
	PhasePending Phase = "Pending"
	// PhaseWaitingForGate means that a check, such as a window or a canary, blocks the restart.
	PhaseWaitingForGate Phase = "WaitingForGate"
	// PhaseWaitingForOwner means that KICK cannot determine which Argo CD or Flux object deploys the workload.
	PhaseWaitingForOwner Phase = "WaitingForOwner"
	// PhaseWaitingForApplicationSync means that the Argo CD or Flux object that deploys the workload is not in sync.
	PhaseWaitingForApplicationSync Phase = "WaitingForApplicationSync"
	// PhaseWaitingForRollout means that a rollout that KICK did not start is in progress, or that the workload is paused.
	PhaseWaitingForRollout Phase = "WaitingForRollout"
	// PhaseExecuting means that KICK is triggering the restart, or that its rollout is in progress.
	PhaseExecuting Phase = "Executing"
	// PhaseSucceeded means that the restart is complete and every Pod is up to date, unless the message names an exception. The request is
	// finished.
	PhaseSucceeded Phase = "Succeeded"
	// PhaseNoLongerRequired means that the Pods are up to date without a restart by KICK, or that the workload is no longer managed. The
	// request is finished.
	PhaseNoLongerRequired Phase = "NoLongerRequired"
	// PhaseFailed means that KICK triggered the restart and its rollout did not complete. The request is finished.
	PhaseFailed Phase = "Failed"
)

// SourceChange is the most recent change of one source, such as a Secret or ConfigMap, that affects the workload.
type SourceChange struct {
	// kind is the kind of the object that changed, or Manual for a manual restart.
	//
	// +required
	// +kubebuilder:validation:Enum=Secret;ConfigMap;SecretProviderClass;Manual
	Kind SourceKind `json:"kind"`

	// name is the name of the object that changed, or of the user for a manual restart.
	//
	// +required
	Name string `json:"name"`

	// keys lists up to 16 changed keys that the workload uses. It is set only with discovery.granularity: Key.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Keys []string `json:"keys,omitempty"`

	// changedAt is when the content changed, according to the API server's clock, with microsecond precision.
	//
	// +required
	ChangedAt metav1.MicroTime `json:"changedAt"`
}

// Owner is the Argo CD or Flux object that deploys the workload.
type Owner struct {
	// provider is the GitOps tool: ArgoCD or Flux.
	//
	// +required
	Provider GitOpsProvider `json:"provider"`

	// kind is the kind of the owner: Application, Kustomization or HelmRelease.
	//
	// +required
	Kind string `json:"kind"`

	// namespace is the namespace of the owner.
	//
	// +required
	Namespace string `json:"namespace"`

	// name is the name of the owner.
	//
	// +required
	Name string `json:"name"`

	// project is the AppProject of an Argo CD Application. The sync windows of this project apply to restarts.
	//
	// +optional
	Project string `json:"project,omitempty"`
}

// KickRequestStatus is the observed state of a KickRequest.
type KickRequestStatus struct {
	// observedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// phase summarizes the state of the request. In Succeeded, NoLongerRequired and Failed, the request is finished. A new change or a
	// manual restart reopens it.
	//
	// +optional
	Phase Phase `json:"phase,omitempty"`

	// latestObservedDependencyChange is the time of the most recent change of any source that KICK tracks for this workload, with
	// microsecond precision.
	//
	// +optional
	LatestObservedDependencyChange *metav1.MicroTime `json:"latestObservedDependencyChange,omitempty"`

	// causes lists up to 16 changes that led to this request, newest first.
	//
	// +optional
	// +listType=map
	// +listMapKey=kind
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	Causes []SourceChange `json:"causes,omitempty"`

	// causesOmitted is the number of additional changes that are not listed in causes.
	//
	// +optional
	CausesOmitted int32 `json:"causesOmitted,omitempty"`

	// owner is the Argo CD or Flux object that deploys the workload. It is set if a policy sets gitOps.provider and KICK has found the
	// object.
	//
	// +optional
	Owner *Owner `json:"owner,omitempty"`

	// gate explains why the restart is waiting. It is set in the phases WaitingForGate, WaitingForOwner and WaitingForApplicationSync.
	//
	// +optional
	Gate *Gate `json:"gate,omitempty"`

	// certificate is the old TLS certificate that the Pods are still using, while the restart that would load the renewed certificate may
	// have to wait.
	//
	// +optional
	Certificate *RunningCertificate `json:"certificate,omitempty"`

	// currentRollout describes the restart that is in progress in the phase Executing. In other phases it describes the most recent rollout
	// of the request.
	//
	// +optional
	CurrentRollout *Rollout `json:"currentRollout,omitempty"`

	// progress records how far a long rollout has advanced, whether KICK started the rollout or is waiting for it. The policy's
	// restart.rolloutDeadline counts from the last progress.
	//
	// +optional
	Progress *Progress `json:"progress,omitempty"`

	// argoRelease is the release of an Argo Rollout that the pending change is part of. It is kept until the request finishes, so that KICK
	// still recognizes the release after you revert it.
	//
	// +optional
	ArgoRelease *ArgoRelease `json:"argoRelease,omitempty"`

	// waited records why the next restart has had to wait so far, and since when.
	//
	// +optional
	Waited *Wait `json:"waited,omitempty"`

	// waitReported is true once KICK has emitted the event KickDelayed on the workload, which reports that the next restart waits for more
	// than three minutes.
	//
	// +optional
	WaitReported bool `json:"waitReported,omitempty"`

	// readingSince is when the request began to wait for KICK to read a Secret or ConfigMap. The request is Stalled 30 minutes later.
	//
	// +optional
	ReadingSince *metav1.Time `json:"readingSince,omitempty"`

	// immutableSourceRecreated is true if the request has ended, but Pods may have the old value of a recreated immutable source.
	//
	// +optional
	ImmutableSourceRecreated bool `json:"immutableSourceRecreated,omitempty"`

	// wishes lists up to ten of the most recent requests for a manual restart that the next restart will fulfill, oldest first. spec.manual
	// holds only the newest.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	Wishes []ManualRestart `json:"wishes,omitempty"`

	// history lists the last ten restarts of the workload by KICK, newest first.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	History []RestartRecord `json:"history,omitempty"`

	// adoptedAt is when KICK first saw the workload under policies with adoption: Trust. Content that KICK had found at its first read of a
	// Secret or ConfigMap by then does not trigger a restart. KICK keeps the request for as long as this field is set.
	//
	// +optional
	AdoptedAt *metav1.MicroTime `json:"adoptedAt,omitempty"`

	// completedAt is when the request finished. KICK deletes a finished request after the time in the Helm chart value requestTTL, or in
	// historyTTL if the request has a history. A failed request is kept until the workload has been rolled out with the change.
	// If a failed restart finishes because you scale the workload to zero, the request is kept until a restart leaves a ready Pod.
	//
	// +optional
	CompletedAt *metav1.MicroTime `json:"completedAt,omitempty"`

	// conditions always contains Ready, Reconciling, Stalled and Restarted. Restarted is True after a completed restart, False if the
	// restart failed or was not needed, and Unknown until the request finishes.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// KickRequest tracks the restart of one workload: its cause, what it is waiting for, and its result. KICK creates the request when a Secret
// or ConfigMap changes, and reuses it for later restarts.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=kr,categories=kick
// +kubebuilder:printcolumn:name="Target Kind",type=string,JSONPath=`.spec.targetRef.kind`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.targetRef.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Changed",type=date,JSONPath=`.status.latestObservedDependencyChange`
// +kubebuilder:printcolumn:name="Opens",type=string,JSONPath=`.status.gate.requeueAt`
// +kubebuilder:printcolumn:name="Provider",type=string,JSONPath=`.status.owner.provider`,priority=1
// +kubebuilder:printcolumn:name="Owner",type=string,JSONPath=`.status.owner.name`,priority=1
// +kubebuilder:printcolumn:name="Cause Kind",type=string,JSONPath=`.status.causes[0].kind`,priority=1
// +kubebuilder:printcolumn:name="Cause",type=string,JSONPath=`.status.causes[0].name`,priority=1
// +kubebuilder:printcolumn:name="Revision",type=string,JSONPath=`.status.currentRollout.revision`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="size(self.spec.targetRef.kind) + 1 + size(self.spec.targetRef.name) > 253 || self.metadata.name == self.spec.targetRef.kind.lowerAscii() + '-' + self.spec.targetRef.name",message="metadata.name must be the kind of the target in lower case, a hyphen, and the name of the target, such as deployment-web"
type KickRequest struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec identifies the workload, and holds manual actions that users request for it.
	//
	// +required
	Spec KickRequestSpec `json:"spec"`

	// status is the observed state of the request. Only KICK writes it.
	//
	// +optional
	// +structType=atomic
	Status KickRequestStatus `json:"status,omitzero"`
}

// KickRequestList is a list of KickRequests.
//
// +kubebuilder:object:root=true
type KickRequestList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []KickRequest `json:"items"`
}
