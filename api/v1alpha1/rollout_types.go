package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Rollout is the current or last rollout of a request. KICK later uses it as evidence of the content that the Pods carry.
type Rollout struct {
	// stamp is the value that KICK issues: the restartedAt annotation, RFC 3339 with nanoseconds, or spec.restartAt of an Argo Rollout.
	// Empty when the Pods were found to carry the change without a restart by KICK.
	//
	// +optional
	Stamp string `json:"stamp,omitempty"`

	// startedAt is when the rollout began: when KICK wrote or found its stamp, or when a pause or OnDelete stopped holding the rollout.
	// Until issued is true, it is the time of the decision. Without a stamp, it is when the Pods were judged.
	//
	// +required
	StartedAt metav1.MicroTime `json:"startedAt"`

	// replacedAt is when all new Pods had taken over while old Pods were still shutting down. The field is absent if the old Pods
	// ended promptly.
	// +optional
	ReplacedAt *metav1.MicroTime `json:"replacedAt,omitempty"`

	// revision is the ReplicaSet or ControllerRevision of this rollout, known once it is complete.
	//
	// +optional
	Revision string `json:"revision,omitempty"`

	// issued is true once KICK has seen the stamp on the workload. If the stamp is missing later, somebody removed it.
	//
	// +optional
	Issued bool `json:"issued,omitempty"`

	// waitedFor is the last reason that held this restart back, such as OutsideSchedule. It is empty if the restart waited only for
	// the quiet period.
	//
	// +optional
	WaitedFor string `json:"waitedFor,omitempty"`

	// manual is true if spec.manual asked for this restart.
	//
	// +optional
	Manual bool `json:"manual,omitempty"`

	// canary says for which change this restart goes first, and why. It is empty if no workload waits for it.
	//
	// +optional
	Canary string `json:"canary,omitempty"`

	// soaking is true until the new Pods of a canary have stayed ready for restart.canarySoak.
	//
	// +optional
	Soaking bool `json:"soaking,omitempty"`

	// covers lists the newest 256 changes that KICK knew when it decided. The Pods of this rollout carry at least this content.
	//
	// +optional
	// +listType=map
	// +listMapKey=kind
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=256
	Covers []SourceChange `json:"covers,omitempty"`

	// coversThrough applies to the sources that do not fit into covers. The rollout covers their changes up to this time.
	//
	// +optional
	CoversThrough *metav1.MicroTime `json:"coversThrough,omitempty"`

	// streak counts the restarts in a row, up to four, for sources that kept changing more often than the minimum interval. Each of them
	// doubles the interval for such sources.
	//
	// +optional
	Streak int32 `json:"streak,omitempty"`

	// streakWriters names the sources that kept changing before this restart, and the field managers that write them.
	//
	// +optional
	StreakWriters string `json:"streakWriters,omitempty"`

	// attempts counts how often the stamp was issued again because somebody removed it.
	//
	// +optional
	Attempts int32 `json:"attempts,omitempty"`

	// silentNodes names up to 256 nodes that were not ready when the request ended. An old Pod may still run there.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	SilentNodes []string `json:"silentNodes,omitempty"`

	// before describes the workload when the restart was decided.
	//
	// +optional
	Before *Health `json:"before,omitempty"`

	// draft moves into status.history once the stamp is on the workload.
	//
	// +optional
	Draft *RestartRecord `json:"draft,omitempty"`
}

// Health says how many Pods a workload should run, and which of them are not ready.
type Health struct {
	// replicas is how many Pods should run.
	//
	// +required
	Replicas int32 `json:"replicas"`

	// unready names the places of up to 64 Pods that are not ready: the node in a DaemonSet, and the Pod in a StatefulSet. The place of
	// a Deployment's Pod, or of a Pod that does not exist, is empty.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=253
	Unready []string `json:"unready,omitempty"`
}

// ArgoRelease is a release of an Argo Rollout.
type ArgoRelease struct {
	// podTemplateHash is the label rollouts-pod-template-hash of the release's Pods.
	//
	// +required
	PodTemplateHash string `json:"podTemplateHash"`

	// startedAt is when the release began.
	//
	// +required
	StartedAt metav1.Time `json:"startedAt"`

	// changesFrom is the earliest time of a change that belongs to the release. The latest is one quiet period after startedAt.
	//
	// +required
	ChangesFrom metav1.Time `json:"changesFrom"`
}

// Progress records how far a rollout has come.
type Progress struct {
	// revision is the ReplicaSet or ControllerRevision that is rolled out.
	//
	// +required
	Revision string `json:"revision"`

	// replaced is the highest number of Pods of the revision so far.
	//
	// +optional
	Replaced int32 `json:"replaced,omitempty"`

	// available is the highest number of available Pods of the revision so far.
	//
	// +optional
	Available int32 `json:"available,omitempty"`

	// remaining is the lowest number of Pods of former revisions so far.
	//
	// +optional
	Remaining int32 `json:"remaining,omitempty"`

	// madeAt is when the rollout last made progress, accurate to a quarter of the rollout deadline.
	//
	// +required
	MadeAt metav1.MicroTime `json:"madeAt"`
}
