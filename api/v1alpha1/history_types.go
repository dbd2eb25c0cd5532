package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ResultSuperseded is the result of a restart whose stamp gave way to another rollout. All other results are reasons of a request.
const ResultSuperseded = "Superseded"

// RestartRecord describes one restart by KICK.
type RestartRecord struct {
	// startedAt is when KICK stamped the Pod template.
	//
	// +required
	StartedAt metav1.MicroTime `json:"startedAt"`

	// sources lists the newest four changes that the Pods lacked, without their keys.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Sources []SourceChange `json:"sources,omitempty"`

	// sourcesOmitted counts the changes beyond those listed.
	//
	// +optional
	SourcesOmitted int32 `json:"sourcesOmitted,omitempty"`

	// manual says who asked for the restart, and why. Its override is true only if KICK honored the override.
	//
	// +optional
	Manual *ManualRestart `json:"manual,omitempty"`

	// alsoAsked lists the earlier restarts by hand that this restart served too, oldest first. Long reasons are cut.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=10
	AlsoAsked []ManualRestart `json:"alsoAsked,omitempty"`

	// expiry is set if schedule.expiry let the restart pass closed windows.
	//
	// +optional
	Expiry *ExpiryPassage `json:"expiry,omitempty"`

	// proceeded lists up to four canaries that count as passed by a person's word: those that this restart followed, or its own workload.
	//
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Proceeded []CanaryPassage `json:"proceeded,omitempty"`

	// replacedRestartAt is the time for which somebody had scheduled a restart of the Argo Rollout. KICK has overwritten that value of
	// spec.restartAt, so the scheduled restart does not happen.
	//
	// +optional
	ReplacedRestartAt string `json:"replacedRestartAt,omitempty"`

	// waited says what held the restart back.
	//
	// +optional
	Waited *Wait `json:"waited,omitempty"`

	// endedAt is when the restart got its result.
	//
	// +optional
	EndedAt *metav1.MicroTime `json:"endedAt,omitempty"`

	// result is Succeeded, Superseded (another rollout took over), RolloutFailed, RolloutDeadlineExceeded, RolledBack or StampRemoved.
	// It is empty while the restart is under way.
	//
	// +optional
	Result string `json:"result,omitempty"`

	// served is true if a Pod was available when the restart succeeded. The rollout of a workload without Pods proves nothing.
	//
	// +optional
	Served bool `json:"served,omitempty"`

	// failure is the beginning of the message with which the request failed. It stays if the restart succeeds after all.
	//
	// +optional
	Failure string `json:"failure,omitempty"`
}

// ExpiryPassage says which windows a restart passed for the sake of a certificate.
type ExpiryPassage struct {
	// policies names up to four policies whose windows were closed, each with its kind.
	//
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Policies []string `json:"policies"`

	// certificate is the certificate that the Pods ran on.
	//
	// +required
	Certificate RunningCertificate `json:"certificate"`
}

// CanaryPassage says who let workloads go on without the success of their canary.
type CanaryPassage struct {
	// canary is the workload, such as deployment/web. A canary of another namespace is not named.
	//
	// +required
	Canary string `json:"canary"`

	// requestedBy is the name of the user.
	//
	// +required
	RequestedBy string `json:"requestedBy"`

	// override is true if the user gave an override.
	//
	// +optional
	Override bool `json:"override,omitempty"`
}

// Wait says what held a restart back, other than the quiet period.
type Wait struct {
	// since is when the first wait began.
	//
	// +required
	Since metav1.MicroTime `json:"since"`

	// reasons lists each reason to wait once, in the order of their first appearance.
	//
	// +required
	// +listType=atomic
	Reasons []string `json:"reasons"`
}
