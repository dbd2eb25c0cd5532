package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Discovery selects the workloads that KICK manages, and their sources: the Secrets and ConfigMaps whose changes trigger a restart. A
// label selector can have at most 64 matchLabels and 64 matchExpressions, and an expression at most 1000 values.
type Discovery struct {
	// workloadSelector selects workloads by their own metadata.labels, not by the labels of their Pod template. Use {} to select every
	// workload in the namespace.
	//
	// Example: {matchLabels: {app: web}}
	//
	// +required
	WorkloadSelector metav1.LabelSelector `json:"workloadSelector"`

	// kinds lists the kinds of workloads to manage. Defaults to Deployment, StatefulSet and DaemonSet. Rollout requires the Helm chart
	// value argoRollouts.enabled=true.
	//
	// Example: [Deployment, Rollout]
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	Kinds []WorkloadKind `json:"kinds,omitempty"`

	// honor makes KICK read the annotations of Stakater Reloader or Wave. The policy then manages only the workloads and sources that those
	// annotations opt in. The selectors still apply.
	//
	// Example: [Reloader, Wave]
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	Honor []Tool `json:"honor,omitempty"`

	// reloader holds the equivalents of Reloader's command-line flags. It requires Reloader in honor.
	//
	// +optional
	Reloader *ReloaderSettings `json:"reloader,omitempty"`

	// sourceKinds lists the kinds of objects whose changes trigger a restart. Defaults to Secret and ConfigMap. The field does not
	// affect secretsStoreCSI.
	//
	// Example: [ConfigMap]
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	// +kubebuilder:validation:items:Enum=Secret;ConfigMap
	SourceKinds []SourceKind `json:"sourceKinds,omitempty"`

	// dependencySelector selects the Secrets and ConfigMaps whose changes trigger a restart, by their labels. By default all of them match.
	//
	// Example: {matchLabels: {tier: db}}
	//
	// +optional
	DependencySelector *metav1.LabelSelector `json:"dependencySelector,omitempty"`

	// granularity controls which changes of a Secret or ConfigMap trigger a restart. With Source, the default, any change of its content
	// does. With Key, only changes of the keys that the workload uses do.
	//
	// With envFrom, or a volume without items or subPath, a workload uses every key. For a Secret or ConfigMap with more than 256 keys, any
	// change triggers a restart.
	//
	// +optional
	// +kubebuilder:default=Source
	Granularity Granularity `json:"granularity,omitempty"`

	// generatedSources controls restarts for a Secret or ConfigMap that has the same controller owner as the workload, for example when a
	// database operator generates both. With Follow, the default, KICK restarts the workload. With Ignore, KICK leaves the change to the
	// operator.
	//
	// +optional
	GeneratedSources SourcesMode `json:"generatedSources,omitempty"`

	// secretsStoreCSI controls whether a workload restarts when the Secrets Store CSI driver rotates the files that its Pods mount. Follow
	// requires the Helm chart value secretsStoreCSI.enabled=true. Defaults to Ignore.
	//
	// +optional
	SecretsStoreCSI SourcesMode `json:"secretsStoreCSI,omitempty"`
}

// ReloaderSettings holds the equivalents of the Reloader flags that change how annotations are read.
type ReloaderSettings struct {
	// autoReloadAll also manages workloads that have no Reloader annotation, like Reloader's flag --auto-reload-all. A workload can opt out
	// with the annotation reloader.stakater.com/auto: "false". Defaults to false.
	//
	// +optional
	AutoReloadAll bool `json:"autoReloadAll,omitempty"`

	// annotations maps the standard name of a Reloader annotation to the custom name that you use instead. KICK then ignores the standard
	// name.
	//
	// Example: {reloader.stakater.com/auto: example.com/auto}
	//
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	Annotations map[string]AnnotationName `json:"annotations,omitempty"`
}

// AnnotationName is the key of an annotation.
//
// +kubebuilder:validation:MaxLength=317
type AnnotationName string

// Granularity defines which changes of a Secret or ConfigMap trigger a restart.
//
// +kubebuilder:validation:Enum=Source;Key
type Granularity string

// The granularities.
const (
	// GranularitySource restarts a workload for any change of the content.
	GranularitySource Granularity = "Source"
	// GranularityKey restarts a workload only for changes of the keys that it uses.
	GranularityKey Granularity = "Key"
)

// Tool is another restart tool whose annotations KICK can read.
//
// +kubebuilder:validation:Enum=Reloader;Wave
type Tool string

// The tools whose annotations KICK reads.
const (
	Reloader Tool = "Reloader"
	Wave     Tool = "Wave"
)

// SourcesMode defines whether changes of a group of sources trigger restarts.
//
// +kubebuilder:validation:Enum=Follow;Ignore
type SourcesMode string

// The modes.
const (
	// SourcesFollow restarts workloads when these sources change.
	SourcesFollow SourcesMode = "Follow"
	// SourcesIgnore ignores the changes, unless another policy of the workload sets Follow.
	SourcesIgnore SourcesMode = "Ignore"
)
