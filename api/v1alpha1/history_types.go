package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ResultSuperseded is the result of a restart that another rollout replaced. All other results are reasons of a request.
const ResultSuperseded = "Superseded"

// RestartRecord describes one restart that KICK performed.
type RestartRecord struct {
	// startedAt is when KICK triggered the restart.
	//
	// +required
	StartedAt metav1.MicroTime `json:"startedAt"`

	// sources lists the changes that caused the restart: up to four of the newest changes that the Pods did not have. Changed keys are not
	// listed.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Sources []SourceChange `json:"sources,omitempty"`

	// sourcesOmitted is the number of additional changes that are not listed in sources.
	//
	// +optional
	SourcesOmitted int32 `json:"sourcesOmitted,omitempty"`

	// manual records who requested the restart and why, if it was a manual restart. manual.override is true only if KICK honored the
	// override.
	//
	// +optional
	Manual *ManualRestart `json:"manual,omitempty"`

	// alsoAsked lists earlier requests for a manual restart that this restart also fulfilled, oldest first. Long reasons are truncated.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	AlsoAsked []ManualRestart `json:"alsoAsked,omitempty"`

	// expiry is set if the restart bypassed closed windows because a certificate was about to expire. See schedule.expiry of the policy.
	//
	// +optional
	Expiry *ExpiryPassage `json:"expiry,omitempty"`

	// proceeded lists up to four canaries that a user marked as passed with "kubectl kick proceed". An entry can be this workload itself.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Proceeded []CanaryPassage `json:"proceeded,omitempty"`

	// replacedRestartAt is the future time that spec.restartAt of the Argo Rollout held before KICK overwrote it. The restart that was
	// scheduled for that time no longer happens.
	//
	// +optional
	ReplacedRestartAt string `json:"replacedRestartAt,omitempty"`

	// waited records why the restart had to wait, and since when.
	//
	// +optional
	Waited *Wait `json:"waited,omitempty"`

	// endedAt is when the restart finished.
	//
	// +optional
	EndedAt *metav1.MicroTime `json:"endedAt,omitempty"`

	// result is Succeeded, Superseded (another rollout took over), RolloutFailed, RolloutDeadlineExceeded, RolledBack or StampRemoved. It
	// is empty while the restart is in progress.
	//
	// +optional
	Result string `json:"result,omitempty"`

	// served is true if at least one new Pod was available when the restart succeeded, or when the rollout that superseded it completed. A
	// restart without new Pods does not show that the new content works. Neither does a restart whose override bypassed the soak time.
	//
	// +optional
	Served bool `json:"served,omitempty"`

	// noTrial is true if the ledger has no canary result for the restart.
	//
	// +optional
	NoTrial bool `json:"noTrial,omitempty"`

	// failure is the beginning of the failure message. It is kept even if the restart succeeds later. For a superseded restart, it can
	// describe the rollout that took over.
	//
	// +optional
	Failure string `json:"failure,omitempty"`
}

// ExpiryPassage records that a restart bypassed closed windows because a certificate was about to expire.
type ExpiryPassage struct {
	// policies lists up to four policies whose windows were closed, as kind/name, such as KickPolicy/nights.
	//
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Policies []string `json:"policies"`

	// certificate is the expiring certificate that the Pods were using.
	//
	// +required
	Certificate RunningCertificate `json:"certificate"`
}

// CanaryPassage records who allowed workloads to restart although their canary had not succeeded.
type CanaryPassage struct {
	// canary is the canary workload, such as deployment/web. If the canary is in another namespace, its name is not shown.
	//
	// +required
	Canary string `json:"canary"`

	// requestedBy is the name of the user who allowed the restarts.
	//
	// +required
	RequestedBy string `json:"requestedBy"`

	// override is true if the user set an override, for example with "kubectl kick proceed --override".
	//
	// +optional
	Override bool `json:"override,omitempty"`
}

// Wait records why a restart had to wait. The quiet period is not recorded.
type Wait struct {
	// since is when the restart first had to wait.
	//
	// +required
	Since metav1.MicroTime `json:"since"`

	// reasons lists each reason for waiting once, such as OutsideSchedule, in the order in which the reasons first appeared.
	//
	// +required
	// +listType=atomic
	Reasons []string `json:"reasons"`
}
