package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Discovery selects workloads and sources by their labels, within the policy's namespace. A selector has at most 64 matchLabels and 64
// matchExpressions, and an expression at most 1000 values.
type Discovery struct {
	// workloadSelector selects workloads by their own labels, not by the labels of their Pods. Write {} to select every workload of the
	// namespace.
	//
	// Example: {matchLabels: {app: web}}
	//
	// +required
	WorkloadSelector metav1.LabelSelector `json:"workloadSelector"`

	// kinds lists the kinds of workloads to manage. The default is Deployment, StatefulSet and DaemonSet. Rollout, of Argo Rollouts, also
	// needs the chart value argoRollouts.enabled.
	//
	// Example: [Deployment, Rollout]
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	Kinds []WorkloadKind `json:"kinds,omitempty"`

	// honor narrows the policy to the workloads that the annotations of these tools switch on, and to the sources that those annotations
	// name. The selectors still apply.
	//
	// Example: [Reloader, Wave]
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	Honor []Tool `json:"honor,omitempty"`

	// reloader repeats the flags with which Reloader ran. It needs Reloader in honor.
	//
	// +optional
	Reloader *ReloaderSettings `json:"reloader,omitempty"`

	// sourceKinds lists the kinds of sources whose changes count. The default is Secret and ConfigMap. It does not affect secretsStoreCSI.
	//
	// Example: [ConfigMap]
	//
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	// +kubebuilder:validation:items:Enum=Secret;ConfigMap
	SourceKinds []SourceKind `json:"sourceKinds,omitempty"`

	// dependencySelector narrows the Secrets and ConfigMaps whose changes count, by the labels of the Secret or
	// ConfigMap. Without it every source that a selected workload consumes counts.
	//
	// Example: {matchLabels: {tier: db}}
	//
	// +optional
	DependencySelector *metav1.LabelSelector `json:"dependencySelector,omitempty"`

	// granularity says which changes of a source count. With Source, any change of content counts. With Key, only the keys that the
	// workload consumes count. A workload names keys by secretKeyRef, configMapKeyRef, the items of a volume, or the subPath of a
	// mount. envFrom and a volume mounted as a whole consume every key. A source of more than 256 keys always counts as a whole.
	//
	// +optional
	// +kubebuilder:default=Source
	Granularity Granularity `json:"granularity,omitempty"`

	// generatedSources says whether a source counts whose controller also owns the workload. An operator that generates both usually
	// reloads the source itself. The default is Follow.
	//
	// +optional
	GeneratedSources SourcesMode `json:"generatedSources,omitempty"`

	// secretsStoreCSI says whether a workload restarts when the Secrets Store CSI driver rotates the files of its Pods. Follow also needs
	// the chart value secretsStoreCSI.enabled. The default is Ignore.
	//
	// +optional
	SecretsStoreCSI SourcesMode `json:"secretsStoreCSI,omitempty"`
}

// ReloaderSettings are the flags of Reloader that change how it reads annotations.
type ReloaderSettings struct {
	// autoReloadAll also manages the workloads without annotations, as --auto-reload-all does. A workload opts out with
	// reloader.stakater.com/auto: "false".
	//
	// +optional
	AutoReloadAll bool `json:"autoReloadAll,omitempty"`

	// annotations maps the usual name of an annotation to the name that replaces it. The usual name then has no effect.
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

// Granularity says which changes of a source count.
//
// +kubebuilder:validation:Enum=Source;Key
type Granularity string

// The granularities.
const (
	// GranularitySource: any change of the content of a source counts.
	GranularitySource Granularity = "Source"
	// GranularityKey: changes of the keys that a workload consumes count.
	GranularityKey Granularity = "Key"
)

// Tool is another tool that restarts workloads, and is told so by annotations.
//
// +kubebuilder:validation:Enum=Reloader;Wave
type Tool string

// The tools whose annotations KICK reads.
const (
	Reloader Tool = "Reloader"
	Wave     Tool = "Wave"
)

// SourcesMode says whether the changes of some sources count.
//
// +kubebuilder:validation:Enum=Follow;Ignore
type SourcesMode string

// The modes.
const (
	// SourcesFollow restarts workloads for the changes.
	SourcesFollow SourcesMode = "Follow"
	// SourcesIgnore leaves the changes out, unless another policy of the workload follows them.
	SourcesIgnore SourcesMode = "Ignore"
)
