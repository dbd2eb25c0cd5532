package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// Reloader is an installation of Stakater Reloader.
type Reloader struct {
	// Namespace is where Reloader runs, empty for an assumed installation.
	Namespace string
	// Deployment is nil if only the published settings were found.
	Deployment *appsv1.Deployment
	toolannotation.ReloaderAnnotations
	// isV1 is true if it is known to be version 1.
	isV1 bool
	// flags holds the settings by the name of their flag, wherever they came from.
	flags          map[string]string
	unknown, notes []string
	// watchedNamespaces are the namespaces that Reloader is restricted to, nil for all.
	watchedNamespaces []string
	// namespaces and sources select the objects that Reloader watches.
	namespaces, sources labels.Selector
}

func newReloader(namespace string) *Reloader {
	return &Reloader{Namespace: namespace, ReloaderAnnotations: toolannotation.DefaultReloaderAnnotations(), flags: map[string]string{}}
}

// defaultReloader stands in for a Reloader that was not found. It has the integrations that the annotations of the workloads need.
func defaultReloader(workloads []Workload) Reloader {
	r := newReloader("")
	r.isV1 = true
	for _, w := range workloads {
		triggers := r.Triggers(w.annotated(), false)
		if w.Kind == string(v1alpha1.ArgoRollout) && triggers.Enabled() {
			r.flags["is-Argo-Rollouts"] = "true"
		}
		class := func(s sourceref.Source) bool {
			return s.Kind == v1alpha1.SecretProviderClass && triggers.RestartsOn(s, false)
		}
		if slices.ContainsFunc(w.Consumes, class) {
			r.flags["enable-csi-integration"] = "true"
		}
	}
	return r.complete()
}

func (r *Reloader) addNote(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// SelectsNamespaces reports whether Reloader chooses namespaces by their labels.
func (r *Reloader) SelectsNamespaces() bool {
	return r.watchedNamespaces == nil && !r.namespaces.Empty()
}

// Restarts reports whether Reloader is configured to restart a workload in a namespace with these labels, nil if they are unknown.
func (r *Reloader) Restarts(w Workload, namespace labels.Set) bool {
	triggers := r.triggers(w)
	triggered := triggers.Enabled() || coversFutureSources(triggers)
	return triggered && r.ignoreReason(w, namespace) == ""
}

// HasPaused reports whether Reloader has paused a Deployment.
func (r *Reloader) HasPaused(w Workload) bool { return w.Paused && has(w.Annotations, r.PausedAt) }

// ignoreReason says why Reloader ignores a workload regardless of its annotations, empty if it does not.
func (r *Reloader) ignoreReason(w Workload, namespace labels.Set) string {
	switch {
	case r.flags["webhook-url"] != "":
		return "calls a webhook instead of restarting workloads (--webhook-url)"
	case r.watchedNamespaces != nil && !slices.Contains(r.watchedNamespaces, w.Namespace):
		return "watches other namespaces only"
	case r.watchedNamespaces == nil && slices.Contains(r.list("namespaces-to-ignore"), w.Namespace):
		return "ignores this namespace (--namespaces-to-ignore)"
	case r.SelectsNamespaces() && namespace != nil && !r.namespaces.Matches(namespace):
		return "does not select this namespace (--namespace-selector)"
	case w.Kind == string(v1alpha1.ArgoRollout) && !r.enabled("is-Argo-Rollouts"):
		return "runs without --is-Argo-Rollouts"
	case r.ignores("ignored-workload-types", w.Kind):
		return "ignores workloads of this kind (--ignored-workload-types)"
	default:
		return ""
	}
}

func (r *Reloader) ignores(flag, kind string) bool {
	return slices.ContainsFunc(r.list(flag), func(ignored string) bool {
		return strings.EqualFold(ignored, kind+"s") || strings.EqualFold(ignored, kind)
	})
}

// workloadKinds lists the kinds that both Reloader and KICK restart.
func (r *Reloader) workloadKinds() []v1alpha1.WorkloadKind {
	kinds := slices.Clone(policy.KindsOf(&v1alpha1.Discovery{}))
	if r.enabled("is-Argo-Rollouts") {
		kinds = append(kinds, v1alpha1.ArgoRollout)
	}
	return slices.DeleteFunc(kinds, func(kind v1alpha1.WorkloadKind) bool { return r.ignores("ignored-workload-types", string(kind)) })
}

// watches reports whether Reloader watches sources of a kind.
func (r *Reloader) watches(kind v1alpha1.SourceKind) bool {
	kindEnabled := kind != v1alpha1.SecretProviderClass || r.enabled("enable-csi-integration")
	return kindEnabled && !r.ignores("resources-to-ignore", string(kind))
}

// policyOptions returns the options that select the sources that Reloader watches.
func (r *Reloader) policyOptions() policyOptions {
	options := policyOptions{dependencySelector: r.sources.String()}
	kinds := slices.DeleteFunc(slices.Clone(source.Kinds()), func(k v1alpha1.SourceKind) bool { return !r.watches(k) })
	if len(kinds) == 1 {
		options.sourceKind = kinds[0]
	}
	return options
}

// triggers returns the triggers of a workload for the kinds of sources that Reloader watches.
func (r *Reloader) triggers(w Workload) toolannotation.Triggers {
	found := r.Triggers(w.annotated(), r.enabled("auto-reload-all"))
	maps.DeleteFunc(found, func(kind v1alpha1.SourceKind, _ toolannotation.Trigger) bool { return !r.watches(kind) })
	return found
}

// coversFutureSources reports whether Reloader also restarts for sources that the Pod template consumes in the future.
func coversFutureSources(triggers toolannotation.Triggers) bool {
	secrets := triggers[v1alpha1.Secret]
	configMaps := triggers[v1alpha1.ConfigMap]
	auto := secrets.Auto || configMaps.Auto
	return auto || secrets.AutoReloadAll || configMaps.AutoReloadAll
}
