package gitopsreader

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// The kinds that are read.
const (
	applicationKind = "Application"
	projectKind     = "AppProject"
	settingsKind    = "ConfigMap"
)

// KICK only reads the objects of Argo CD and Flux. Its permission on ConfigMaps already covers argocd-cm.
//
// +kubebuilder:rbac:groups=argoproj.io,resources=applications;appprojects,verbs=get;list;watch
// +kubebuilder:rbac:groups=kustomize.toolkit.fluxcd.io,resources=kustomizations,verbs=get;list;watch
// +kubebuilder:rbac:groups=helm.toolkit.fluxcd.io,resources=helmreleases,verbs=get;list;watch

// kind is a kind of object that is read.
type kind struct {
	name     string
	provider v1alpha1.GitOpsProvider
	resource schema.GroupVersionResource
	// parse reduces an object to the facts that the cache keeps. The specs of Applications and HelmReleases may hold passwords, and
	// their statuses grow large; neither is kept.
	parse func(Options, *unstructured.Unstructured) any
	// objectName is the only name that is read, empty for all.
	objectName string
	// dependsOn names a kind that has to be readable before this kind is read.
	dependsOn string
}

var kinds = map[string]*kind{
	applicationKind: {
		name: applicationKind, provider: v1alpha1.ProviderArgoCD, parse: parseApplication,
		resource: schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "applications"},
	},
	projectKind: {
		name: projectKind, provider: v1alpha1.ProviderArgoCD, parse: parseProject, dependsOn: applicationKind,
		resource: schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "appprojects"},
	},
	settingsKind: {
		name: settingsKind, provider: v1alpha1.ProviderArgoCD, parse: parseSettings, dependsOn: applicationKind, objectName: settingsName,
		resource: schema.GroupVersionResource{Version: "v1", Resource: "configmaps"},
	},
	gitops.Kustomization: {
		name: gitops.Kustomization, provider: v1alpha1.ProviderFlux, parse: parseFlux,
		resource: schema.GroupVersionResource{Group: "kustomize.toolkit.fluxcd.io", Version: "v1", Resource: "kustomizations"},
	},
	gitops.HelmRelease: {
		name: gitops.HelmRelease, provider: v1alpha1.ProviderFlux, parse: parseFlux,
		resource: schema.GroupVersionResource{Group: "helm.toolkit.fluxcd.io", Version: "v2", Resource: "helmreleases"},
	},
}

// kindsOf lists the kinds of the providers, each after the kind it depends on.
func kindsOf(providers []v1alpha1.GitOpsProvider) []*kind {
	var list []*kind
	for _, name := range []string{applicationKind, projectKind, settingsKind, gitops.Kustomization, gitops.HelmRelease} {
		k := kinds[name]
		if slices.Contains(providers, k.provider) || slices.Contains(providers, v1alpha1.ProviderAuto) {
			list = append(list, k)
		}
	}
	return list
}

// distinct returns each of the cached objects once. Two lookups may find different versions of an object, or nil.
func distinct[T any](cached []any) (objects []T) {
	seen := sets.New[string]()
	for _, object := range cached {
		if named, exists := object.(fmt.Stringer); exists && !seen.Has(named.String()) {
			seen.Insert(named.String())
			objects = append(objects, *object.(*T))
		}
	}
	return objects
}

// workloadID returns the ID of an inventory entry. It returns false if the object is not a workload.
func workloadID(group, kind, namespace, name string) (gitops.ID, bool) {
	id := gitops.ID{Kind: v1alpha1.WorkloadKind(kind), Namespace: namespace, Name: name}
	if group != id.Kind.GroupVersion().Group || !workload.Known(id.Kind) {
		return gitops.ID{}, false
	}
	return id, true
}

// decode fills a struct from an object. It stops at a field of an unexpected type. The remaining fields stay zero, and zero
// facts permit nothing.
func decode(object *unstructured.Unstructured, into any) {
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, into)
}
