package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// KickRequestSpec names the workload the request is about.
type KickRequestSpec struct {
	// targetRef is the workload, in the request's own namespace. It cannot change.
	//
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="targetRef is immutable; KICK makes one request per workload"
	TargetRef TargetRef `json:"targetRef"`

	// manual asks for a restart by hand, as if a source had changed. The restart skips the quiet period and the minimum interval. It
	// waits for windows and GitOps checks, unless override is set.
	//
	// +optional
	Manual *ManualRestart `json:"manual,omitempty"`

	// proceed lets the workloads go on that wait for this one as their canary. kubectl kick proceed sets it.
	//
	// +optional
	Proceed *Proceed `json:"proceed,omitempty"`
}

// ManualRestart asks for a restart by hand.
type ManualRestart struct {
	// requestedAt is when the user asked for the restart. It needs six fractional digits and must be within five minutes of now. Pods
	// that were created later need no restart. Set a later time to ask again.
	//
	// Example: 2026-08-06T08:20:00.000000Z
	//
	// +required
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Format=date-time
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\.[0-9]{6}(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$`
	RequestedAt metav1.MicroTime `json:"requestedAt"`

	// requestedBy is the name of the user who asks. The webhook refuses any other name.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	RequestedBy string `json:"requestedBy"`

	// reason explains the restart to later readers.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Reason string `json:"reason,omitempty"`

	// override lets the restart pass closed windows, GitOps checks, Helm, disruption budgets and canaries.
	// The user needs the verb override on kickrequests. KICK ignores
	// the field when it runs without the webhook that checks this right. A suspended or dry policy, a missing source and the limits on
	// concurrent restarts still apply.
	//
	// +optional
	Override bool `json:"override,omitempty"`

	// clusterOverride extends override to the ClusterKickPolicies with overrideRight Cluster. The user needs the verb override on
	// clusterkickpolicies. With --override the plugin sets the field for a user who has that right.
	//
	// +optional
	ClusterOverride bool `json:"clusterOverride,omitempty"`
}

// TargetRef names one workload. The UID distinguishes it from an earlier workload of the same name.
type TargetRef struct {
	// apiVersion of the workload.
	//
	// +required
	// +kubebuilder:validation:Enum=apps/v1;argoproj.io/v1alpha1
	APIVersion string `json:"apiVersion"`

	// kind of the workload.
	//
	// +required
	Kind WorkloadKind `json:"kind"`

	// name of the workload.
	//
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`

	// uid of the workload.
	//
	// +required
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=128
	UID types.UID `json:"uid"`
}

// Phase is the state of a request.
//
// +kubebuilder:validation:Enum=Pending;WaitingForGate;WaitingForOwner;WaitingForApplicationSync;WaitingForRollout;Executing;Succeeded;NoLongerRequired;Failed
type Phase string

// The phases of a KickRequest.
const (
	// PhasePending: a change was recorded, nothing is decided yet.
	PhasePending Phase = "Pending"
	// PhaseWaitingForGate: a policy holds the restart back.
	PhaseWaitingForGate Phase = "WaitingForGate"
	// PhaseWaitingForOwner: KICK cannot determine the GitOps owner of the workload.
	PhaseWaitingForOwner Phase = "WaitingForOwner"
	// PhaseWaitingForApplicationSync: the GitOps owner is not in sync.
	PhaseWaitingForApplicationSync Phase = "WaitingForApplicationSync"
	// PhaseWaitingForRollout: a rollout that KICK did not start is in progress, or the workload is paused.
	PhaseWaitingForRollout Phase = "WaitingForRollout"
	// PhaseExecuting: KICK's own restart is being stamped or is rolling out.
	PhaseExecuting Phase = "Executing"
	// PhaseSucceeded: the restart is complete and every Pod carries the change, unless the message names an exception. Terminal.
	PhaseSucceeded Phase = "Succeeded"
	// PhaseNoLongerRequired: the running Pods carry the change without a restart by KICK, or the workload is no
	// longer managed. Terminal.
	PhaseNoLongerRequired Phase = "NoLongerRequired"
	// PhaseFailed: the restart was stamped and its rollout did not complete. Terminal.
	PhaseFailed Phase = "Failed"
)

// SourceChange is the last change of one source that concerns the workload.
type SourceChange struct {
	// kind of the source: Secret, ConfigMap or SecretProviderClass, or Manual for a restart that a person asked for.
	//
	// +required
	// +kubebuilder:validation:Enum=Secret;ConfigMap;SecretProviderClass;Manual
	Kind SourceKind `json:"kind"`

	// name of the source, in the request's namespace. For a restart by hand, the name of the user.
	//
	// +required
	Name string `json:"name"`

	// keys lists up to 16 changed keys that the workload consumes. It is set only with granularity Key.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	Keys []string `json:"keys,omitempty"`

	// changedAt is when the content changed, on the API server's clock, with microseconds.
	//
	// +required
	ChangedAt metav1.MicroTime `json:"changedAt"`
}

// Owner is the GitOps object that deploys the workload.
type Owner struct {
	// provider is the tool: ArgoCD or Flux.
	//
	// +required
	Provider GitOpsProvider `json:"provider"`

	// kind of the object: Application, Kustomization or HelmRelease.
	//
	// +required
	Kind string `json:"kind"`

	// namespace of the object.
	//
	// +required
	Namespace string `json:"namespace"`

	// name of the object.
	//
	// +required
	Name string `json:"name"`

	// project is the AppProject of an Application, whose sync windows count.
	//
	// +optional
	Project string `json:"project,omitempty"`
}

// KickRequestStatus is the observed state of a request.
type KickRequestStatus struct {
	// observedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// phase is the state of the request. Succeeded, NoLongerRequired and Failed are terminal. A new change reopens a terminal request.
	//
	// +optional
	Phase Phase `json:"phase,omitempty"`

	// latestObservedDependencyChange is the latest change of any source in scope, with microseconds.
	//
	// +optional
	LatestObservedDependencyChange *metav1.MicroTime `json:"latestObservedDependencyChange,omitempty"`

	// causes lists the changes the request is about, newest first, at most 16.
	//
	// +optional
	// +listType=map
	// +listMapKey=kind
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	Causes []SourceChange `json:"causes,omitempty"`

	// causesOmitted counts the causes beyond those listed.
	//
	// +optional
	CausesOmitted int32 `json:"causesOmitted,omitempty"`

	// owner is the GitOps object that deploys the workload. It is set if a policy names a provider and KICK has found the object.
	//
	// +optional
	Owner *Owner `json:"owner,omitempty"`

	// gate says what holds the restart back, while the phase is WaitingForGate, WaitingForOwner or
	// WaitingForApplicationSync.
	//
	// +optional
	Gate *Gate `json:"gate,omitempty"`

	// certificate is the certificate that the stale Pods run on, while a wait may keep a renewed one from them.
	//
	// +optional
	Certificate *RunningCertificate `json:"certificate,omitempty"`

	// currentRollout is the running restart in phase Executing, and the last rollout of the request in other phases.
	//
	// +optional
	CurrentRollout *Rollout `json:"currentRollout,omitempty"`

	// progress records how far a long rollout has come, whether the request started the rollout or waits for it. The rollout deadline
	// counts from the last step.
	//
	// +optional
	Progress *Progress `json:"progress,omitempty"`

	// argoRelease is the release of an Argo Rollout that the waiting change belongs to. It stays until the request ends, so that KICK
	// still knows the release after a revert.
	//
	// +optional
	ArgoRelease *ArgoRelease `json:"argoRelease,omitempty"`

	// waited says what has held the next restart back so far.
	//
	// +optional
	Waited *Wait `json:"waited,omitempty"`

	// waitReported is true once the event KickDelayed has told the workload that its next restart waits for more than three minutes.
	//
	// +optional
	WaitReported bool `json:"waitReported,omitempty"`

	// wishes lists the last ten restarts by hand that the next restart serves, oldest first. spec.manual holds only the newest.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	Wishes []ManualRestart `json:"wishes,omitempty"`

	// history lists the last ten restarts, newest first.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	History []RestartRecord `json:"history,omitempty"`

	// adoptedAt is when KICK first saw the workload under policies with adoption Trust. Content that KICK found in a source by then
	// restarts nothing. The request stays for as long as it has this field.
	//
	// +optional
	AdoptedAt *metav1.MicroTime `json:"adoptedAt,omitempty"`

	// completedAt is when the request ended. KICK deletes the request after --request-ttl, or after --history-ttl if it has a history.
	// A failed request stays until the workload is rolled out with the change.
	//
	// +optional
	CompletedAt *metav1.MicroTime `json:"completedAt,omitempty"`

	// conditions always holds Ready, Reconciling, Stalled and Restarted.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// KickRequest is the restart of one workload, and is named after the workload. KICK creates the request when a source of the
// workload changes, and deletes the request some time after its end.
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
// +kubebuilder:validation:XValidation:rule="size(self.spec.targetRef.kind) + 1 + size(self.spec.targetRef.name) > 253 || self.metadata.name == self.spec.targetRef.kind.lowerAscii() + '-' + self.spec.targetRef.name",message="metadata.name must be the kind of the target in lower case, a hyphen, and the name of the target"
type KickRequest struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// spec names the workload.
	//
	// +required
	Spec KickRequestSpec `json:"spec"`

	// status is written by KICK alone.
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
