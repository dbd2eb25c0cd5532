package v1alpha1

import "k8s.io/apimachinery/pkg/runtime/schema"

// WorkloadKind is a kind of workload that KICK can restart.
//
// +kubebuilder:validation:Enum=Deployment;StatefulSet;DaemonSet;Rollout
type WorkloadKind string

// The workload kinds KICK knows.
const (
	Deployment  WorkloadKind = "Deployment"
	StatefulSet WorkloadKind = "StatefulSet"
	DaemonSet   WorkloadKind = "DaemonSet"
	// ArgoRollout is the Rollout resource of Argo Rollouts.
	ArgoRollout WorkloadKind = "Rollout"
)

var workloadGroupVersions = map[WorkloadKind]schema.GroupVersion{
	Deployment:  {Group: "apps", Version: "v1"},
	StatefulSet: {Group: "apps", Version: "v1"},
	DaemonSet:   {Group: "apps", Version: "v1"},
	ArgoRollout: {Group: "argoproj.io", Version: "v1alpha1"},
}

// GroupVersion is the API that serves the kind. It is empty for an unknown kind.
func (k WorkloadKind) GroupVersion() schema.GroupVersion { return workloadGroupVersions[k] }

// SourceKind is a kind of source: an object, such as a Secret or ConfigMap, whose changes trigger restarts.
type SourceKind string

// The source kinds KICK observes.
const (
	Secret    SourceKind = "Secret"
	ConfigMap SourceKind = "ConfigMap"
	// SecretProviderClass stands for the files that the Secrets Store CSI driver mounts.
	SecretProviderClass SourceKind = "SecretProviderClass"
	// Manual marks a manual restart among the causes of a request.
	Manual SourceKind = "Manual"
)

// RestartedAtAnnotation (Annotation): triggers a rollout when the value changes. If anyone but KICK sets it, the [webhook](admission.md)
// applies the policy's `guard`. For an Argo Rollout, KICK sets `spec.restartAt` instead.
// On: Pod template.
// Set by: KICK, or `kubectl rollout restart`.
const RestartedAtAnnotation = "kubectl.kubernetes.io/restartedAt"

// CanaryLabel (Label): with the value `"true"`, makes KICK prefer the workload as a [canary](canaries.md).
// On: Workload.
// Set by: You.
const CanaryLabel = "kick.dev/canary"

// LeaderLease is the name of the Lease in KICK's namespace that the leader holds.
const LeaderLease = "kick"

// ProgressLease is the name of the Lease in KICK's namespace that has the ProgressAnnotation.
const ProgressLease = "kick-progress"

// ProgressAnnotation (Annotation): reports how many background checks are done, such as `10 of 40`.
// On: Lease `kick-progress` in KICK's namespace.
// Set by: KICK.
const ProgressAnnotation = "kick.dev/progress"

// FieldManager is the name under which KICK writes to workloads. It must not begin with "kubectl", because Flux
// removes fields of such managers when it applies.
const FieldManager = "kick"
