// Package gitopsreader reads the objects of Argo CD and Flux into facts, which package gitops evaluates. Neither tool has to be
// installed: the reader discovers their kinds at run time and watches them while the API server serves them.
package gitopsreader

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/dynamiccache"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// Options of the reader.
type Options struct {
	// Namespaces are where KICK manages workloads, empty for the whole cluster. If set, the reader watches only these and
	// ArgoCDNamespaces.
	Namespaces []string
	// ArgoCDNamespaces are the namespaces of Argo CD's control planes.
	ArgoCDNamespaces []string
	// LocalDestinations are names and URLs under which Argo CD knows this cluster, besides the built-in ones.
	LocalDestinations []string
}

// DefaultArgoCDNamespace is the namespace of Argo CD's control plane, unless a flag names others.
const DefaultArgoCDNamespace = "argocd"

// liveTimeout bounds one call of ReadLive.
const liveTimeout = 10 * time.Second

// Reader reads GitOps objects, from its own caches and live. Its callbacks have to be set before it starts.
type Reader struct {
	// WantedProviders returns the providers that policies name availability. The reader discovers only their kinds.
	WantedProviders func(context.Context) ([]v1alpha1.GitOpsProvider, error)
	// OnChange is called when an object appears or its facts change, with the workloads that the object lists or listed.
	OnChange func(ctx context.Context, listed []workload.Key, added bool)
	// OnChangeWithoutInventory is called when an object without an inventory changes.
	OnChangeWithoutInventory func(context.Context)
	// OnAvailabilityChange is called when a tool has become readable, or no longer is.
	OnAvailabilityChange func(context.Context)

	options Options
	dynamic dynamic.Interface
	watcher *dynamiccache.Watcher
	watches watches
}

// New returns a reader for the cluster of the configuration.
func New(config *rest.Config, transport *http.Client, options Options) (*Reader, error) {
	client, err := dynamic.NewForConfigAndClient(config, transport)
	if err != nil {
		return nil, fmt.Errorf("create a client for GitOps objects: %w", err)
	}
	kinds, err := discovery.NewDiscoveryClientForConfigAndClient(config, transport)
	if err != nil {
		return nil, fmt.Errorf("create a discovery client: %w", err)
	}
	kinds.UseLegacyDiscovery = true // The aggregated list of groups has every resource too.
	return newReader(client, kinds, options), nil
}

func newReader(client dynamic.Interface, kinds discovery.DiscoveryInterface, options Options) *Reader {
	r := &Reader{options: options, dynamic: client, watcher: dynamiccache.NewWithClients(client, kinds), watches: watches{}}
	for _, k := range kindsOf([]v1alpha1.GitOpsProvider{v1alpha1.ProviderAuto}) {
		r.watches[k.name] = r.watch(k)
	}
	return r
}

// Start implements manager.Runnable for the leader: it discovers the kinds that policies want until the context ends.
func (r *Reader) Start(ctx context.Context) error { return r.watcher.Start(ctx) }

// Facts returns what the caches know about the owners of a workload. Right after the start it waits a few seconds for the caches to sync.
func (r *Reader) Facts(ctx context.Context, w *workload.Workload, providers []v1alpha1.GitOpsProvider) gitops.Facts {
	r.watches.waitForSync(ctx, providers)
	w = w.GitOpsWorkload()
	facts := gitops.Facts{Workload: gitops.Workload{
		Kind: w.Key.Kind, Namespace: w.Key.Namespace, Name: w.Key.Name, Labels: w.Labels(), Annotations: w.Object().GetAnnotations(),
	}}
	if referenced, refers := w.ReferencedWorkload(); refers {
		facts.Workload.TemplateFrom = gitops.ID(referenced)
	}
	facts.ArgoCD = r.watches.argoCD(&facts.Workload, r.availability(v1alpha1.ProviderArgoCD))
	facts.ArgoCD.LocalDestinations = r.options.LocalDestinations
	facts.Flux = r.watches.flux(&facts.Workload, r.availability(v1alpha1.ProviderFlux))
	argoCD, flux := namespacesOf(&facts)
	if facts.ArgoCD.Presence == gitops.Available {
		facts.ArgoCD.Availability = r.availability(v1alpha1.ProviderArgoCD, append(argoCD, r.options.ArgoCDNamespaces...)...)
	}
	if facts.Flux.Presence == gitops.Available {
		facts.Flux.Availability = r.availability(v1alpha1.ProviderFlux, flux...)
	}
	return facts
}

// namespacesOf lists where KICK has to be able to read each tool for a workload: in its namespace, and in those of its possible owners.
func namespacesOf(facts *gitops.Facts) (argoCD, flux []string) {
	argoCD = []string{facts.Workload.Namespace}
	if id, tracked := gitops.ParseTrackingID(facts.Workload.Annotations[gitops.TrackingAnnotation]); tracked {
		argoCD = append(argoCD, id.AppNamespace)
	}
	for i := range facts.ArgoCD.Applications {
		a := &facts.ArgoCD.Applications[i]
		argoCD = append(argoCD, a.Namespace, a.ControllerNamespace)
	}
	flux = []string{facts.Workload.Namespace}
	for _, claim := range gitops.FluxOwnersFromLabels(facts.Workload) {
		flux = append(flux, claim.Namespace)
	}
	for i := range facts.Flux.Objects {
		flux = append(flux, facts.Flux.Objects[i].Namespace)
	}
	return argoCD, flux
}

// availability of a tool in some namespaces, and where its objects are read.
func (r *Reader) availability(provider v1alpha1.GitOpsProvider, namespaces ...string) gitops.Availability {
	availability := r.watches.availability(provider, namespaces...)
	availability.WatchedNamespaces = r.namespaces()
	return availability
}

// Presence reports whether a tool is installed and readable.
func (r *Reader) Presence(ctx context.Context, provider v1alpha1.GitOpsProvider) gitops.Presence {
	r.watches.waitForSync(ctx, []v1alpha1.GitOpsProvider{provider})
	return r.watches.availability(provider).Presence
}

// ReadLive reads the owners of a workload from the API server. The caches of different kinds are not consistent with each other: KICK may
// see a changed source before it sees the sync that changed it.
func (r *Reader) ReadLive(ctx context.Context, facts gitops.Facts) (gitops.Facts, error) {
	ctx, cancel := context.WithTimeout(ctx, liveTimeout)
	defer cancel()
	for _, owner := range facts.Owners(v1alpha1.ProviderAuto) {
		ownerStatus := owner.Status()
		kind := kinds[ownerStatus.Kind]
		live, err := r.dynamic.Resource(kind.resource).Namespace(ownerStatus.Namespace).Get(ctx, ownerStatus.Name, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			facts = withLiveOwner(facts, owner, nil)
		case apierrors.IsForbidden(err) && ownerStatus.Provider == v1alpha1.ProviderArgoCD:
			facts.ArgoCD.Availability = gitops.Availability{Presence: gitops.Unavailable, Message: err.Error()}
		case apierrors.IsForbidden(err):
			facts.Flux.Availability = gitops.Availability{Presence: gitops.Unavailable, Message: err.Error()}
		case err != nil:
			return gitops.Facts{}, fmt.Errorf("read %s: %w", owner, err)
		default:
			facts = withLiveOwner(facts, owner, kind.parse(r.options, live))
		}
	}
	return facts, nil
}

// withLiveOwner returns the facts with the live object in the place of an owner. The object is nil for an owner that is gone.
func withLiveOwner(facts gitops.Facts, owner gitops.Owner, live any) gitops.Facts {
	name := owner.String()
	argo := &facts.ArgoCD
	flux := &facts.Flux
	argo.Applications = slices.DeleteFunc(slices.Clone(argo.Applications), func(a gitops.Application) bool { return a.String() == name })
	flux.Objects = slices.DeleteFunc(slices.Clone(flux.Objects), func(o gitops.FluxObject) bool { return o.String() == name })
	switch o := live.(type) {
	case *gitops.Application:
		argo.Applications = append(argo.Applications, *o)
	case *gitops.FluxObject:
		flux.Objects = append(flux.Objects, *o)
	}
	return facts
}
