package gitops

import (
	"encoding/json"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// The field managers of the tools.
const (
	argoManager      = "argocd-controller"
	kustomizeManager = "kustomize-controller"
	releaseManager   = "helm-controller"
	helmManager      = "helm"
)

// Manifest is what a workload shows of the manifest from which it is deployed. KICK reads neither Git nor Helm's releases.
type Manifest struct {
	// Labels and Annotations of the workload itself. A client-side apply leaves the whole manifest in an annotation.
	Labels, Annotations map[string]string
	// Writers are the field managers of the Pod template, other than KICK.
	Writers []Writer
}

// Writer is a field manager of a Pod template.
type Writer struct {
	Manager string
	// ServerSideApply is true for server-side apply. OwnsStamp is true if the manager owns the annotation restartedAt.
	ServerSideApply, OwnsStamp bool
}

// MayConflictOnApply reports whether a server-side apply could fail because KICK owns the restartedAt annotation. Argo CD and Flux apply
// with force. Argo CD also needs KICK to own the annotation, for managedFieldsManagers.
func (m Manifest) MayConflictOnApply() bool {
	if m.writtenBy(argoManager, kustomizeManager, releaseManager) {
		return false
	}
	return m.Annotations[restartannotation.OverwrittenKey] != "" ||
		slices.ContainsFunc(m.Writers, func(w Writer) bool { return w.ServerSideApply })
}

func (m Manifest) writtenBy(managers ...string) bool {
	return slices.ContainsFunc(m.Writers, func(w Writer) bool { return slices.Contains(managers, w.Manager) })
}

// ManifestConflict is a part of a manifest that conflicts with the restartedAt annotation that KICK sets. The zero value means no
// conflict.
type ManifestConflict struct{ Cause, Remedy string }

// String joins cause and remedy.
func (c ManifestConflict) String() string {
	if c.Cause == "" {
		return ""
	}
	return c.Cause + ": " + c.Remedy
}

const dropEmptyKey = "remove the empty key from the manifest, or apply server-side (Argo CD: ServerSideApply=true)"

var (
	nullAnnotations = ManifestConflict{
		Cause: "the manifest has an empty annotations: (null) on the Pod template, so a client-side apply removes the restartedAt " +
			"annotation that KICK sets",
		Remedy: dropEmptyKey,
	}
	emptyAnnotations = ManifestConflict{
		Cause: "the manifest has annotations: {} on the Pod template, so Argo CD reports the restartedAt annotation that KICK sets as " +
			"drift, and a sync does not fix it",
		Remedy: dropEmptyKey,
	}
	declaredStamp = ManifestConflict{
		Cause: "the manifest contains " + v1alpha1.RestartedAtAnnotation + ", so a deploy resets the value that KICK set and restarts " +
			"the Pods again",
		Remedy: "remove that annotation from the manifest in Git or the chart",
	}
)

// Conflict returns the known conflict of the manifest with the restartedAt annotation.
func (m Manifest) Conflict() ManifestConflict {
	if slices.ContainsFunc(m.Writers, Writer.declaresStamp) {
		return declaredStamp
	}
	// The annotation of the last client-side apply can outlast a move to server-side apply.
	if slices.ContainsFunc(m.Writers, func(w Writer) bool { return w.ServerSideApply && w.Manager == argoManager }) {
		return ManifestConflict{}
	}
	conflict := ConflictIn([]byte(m.Annotations[corev1.LastAppliedConfigAnnotation]))
	if conflict == emptyAnnotations && !m.fromArgoCD() {
		return ManifestConflict{}
	}
	return conflict
}

// declaresStamp reports whether the writer's manifest contains the restartedAt annotation. A manual restart does not count: kubectl and
// dashboards write it as a patch, under their own field managers.
func (w Writer) declaresStamp() bool {
	deploys := w.ServerSideApply || slices.Contains([]string{argoManager, releaseManager, helmManager}, w.Manager)
	return w.OwnsStamp && deploys
}

func (m Manifest) fromArgoCD() bool {
	return m.Annotations[TrackingAnnotation] != "" || m.Labels[argoInstanceLabel] != "" ||
		slices.ContainsFunc(m.Writers, func(w Writer) bool { return strings.HasPrefix(w.Manager, "argocd") })
}

// ConflictIn returns the conflict in the JSON manifest of a workload.
func ConflictIn(manifest []byte) ManifestConflict {
	var read struct {
		Spec struct {
			Template struct {
				Metadata map[string]any `json:"metadata"`
			} `json:"template"`
		} `json:"spec"`
	}
	if json.Unmarshal(manifest, &read) != nil {
		return ManifestConflict{}
	}
	written, present := read.Spec.Template.Metadata["annotations"]
	annotations, isMap := written.(map[string]any)
	switch {
	case present && written == nil:
		return nullAnnotations
	case isMap && len(annotations) == 0:
		return emptyAnnotations
	case annotations[v1alpha1.RestartedAtAnnotation] != nil:
		return declaredStamp
	default:
		return ManifestConflict{}
	}
}
