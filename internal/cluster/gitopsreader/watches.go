package gitopsreader

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// syncTimeout bounds how long a caller waits for the discovery and the first lists of all kinds together.
const syncTimeout = 5 * time.Second

// watches holds the cache of each kind by its name.
type watches map[string]*dynamiccache.Watch

// watch registers a kind with the watcher.
func (r *Reader) watch(k *kind) *dynamiccache.Watch {
	watched := dynamiccache.Kind{
		Resource: k.resource, Namespaces: r.namespaces(), Indexes: indexes, RequiredForReadiness: true,
		Transform: func(object *unstructured.Unstructured) any { return k.parse(r.options, object) },
		Wanted: func(ctx context.Context) (bool, error) {
			providers, err := r.WantedProviders(ctx)
			return slices.Contains(kindsOf(providers), k) && r.watches.dependencyReadable(k), err
		},
		OnChange: r.changed,
		OnAvailabilityChange: func(ctx context.Context) {
			if k.name == applicationKind && r.watches.dependencyReadable(kinds[projectKind]) {
				r.watcher.TriggerDiscovery()
			}
			r.OnAvailabilityChange(ctx)
		},
	}
	if k.objectName != "" {
		watched.FieldSelector = fields.OneTermEqualSelector("metadata.name", k.objectName).String()
	}
	return r.watcher.Add(watched)
}

// namespaces lists the watched namespaces, nil for all.
func (r *Reader) namespaces() []string {
	if len(r.options.Namespaces) == 0 {
		return nil
	}
	return sets.List(sets.New(r.options.Namespaces...).Insert(r.options.ArgoCDNamespaces...))
}

// dependencyReadable reports whether the kind that k depends on, if any, is readable.
func (ws watches) dependencyReadable(k *kind) bool {
	return k.dependsOn == "" || ws[k.dependsOn].Availability().State == dynamiccache.Readable
}

// waitForSync waits up to syncTimeout until each kind of the providers is listed or known to be absent.
func (ws watches) waitForSync(ctx context.Context, providers []v1alpha1.GitOpsProvider) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	for _, k := range kindsOf(providers) {
		if ws.dependencyReadable(k) {
			ws[k.name].WaitForSync(ctx)
		}
	}
}

// availability combines the availability of a tool's kinds in some namespaces. Flux may be installed without one of its controllers.
func (ws watches) availability(provider v1alpha1.GitOpsProvider, namespaces ...string) gitops.Availability {
	presence := gitops.Absent
	for _, k := range kindsOf([]v1alpha1.GitOpsProvider{provider}) {
		switch current := ws[k.name].Availability(namespaces...); {
		case k.dependsOn == "" && current.State == dynamiccache.Absent, k.dependsOn != "" && presence == gitops.Absent:
		case current.State == dynamiccache.Readable:
			presence = gitops.Available
		default:
			return gitops.Availability{Presence: gitops.Unavailable, Message: current.Message}
		}
	}
	return gitops.Availability{Presence: presence}
}

// Indexes of the caches.
const (
	// workloadIndex finds objects by the workloads they list.
	workloadIndex = "workload"
	// nameIndex finds Applications by their name, in any namespace.
	nameIndex = "name"
	// controlPlaneIndex finds Applications by the namespace of their control plane.
	controlPlaneIndex = "plane"
)

var indexes = map[string]func(any) []string{
	workloadIndex: func(object any) (keys []string) {
		for _, id := range inventoryOf(object) {
			keys = append(keys, workload.Key(id).String())
		}
		return keys
	},
	nameIndex:         ofApplications(func(a *gitops.Application) string { return a.Name }),
	controlPlaneIndex: ofApplications(func(a *gitops.Application) string { return a.ControllerNamespace }),
}

// ofApplications makes an index that lists only Applications.
func ofApplications(value func(*gitops.Application) string) func(any) []string {
	return func(object any) []string {
		if a, ok := object.(*gitops.Application); ok {
			return []string{value(a)}
		}
		return nil
	}
}

// objectsListing returns the cached objects of a kind that list a workload.
func (ws watches) objectsListing(kind string, w *gitops.Workload) []any {
	return ws[kind].ByIndex(workloadIndex, workload.Key(w.ID()).String())
}

// inventoryOf returns the workloads that an object lists as its own.
func inventoryOf(object any) (ids []gitops.ID) {
	switch o := object.(type) {
	case *gitops.Application:
		for _, listed := range o.Workloads {
			ids = append(ids, listed.ID)
		}
	case *gitops.FluxObject:
		ids = o.Inventory
	}
	return ids
}
