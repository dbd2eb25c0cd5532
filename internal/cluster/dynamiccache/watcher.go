// Package dynamiccache watches kinds that may be absent, installed later, or forbidden. The manager's cache would wait for such a kind
// forever. This package discovers the kind at run time, watches it while the API server serves it, and reports why it cannot be read.
package dynamiccache

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
)

const (
	// discoveryPeriod is how long KICK relies on a discovery that found a kind not served.
	discoveryPeriod = 30 * time.Second
	// minDiscoveryInterval is the shortest time between two discoveries.
	minDiscoveryInterval = 200 * time.Millisecond
)

// Kind describes what to watch. Resource and Transform are required.
type Kind struct {
	Resource schema.GroupVersionResource
	// Namespaces are the watched namespaces; nil stands for all.
	Namespaces                   []string
	LabelSelector, FieldSelector string
	// Transform returns what the cache keeps of an object. Nobody may modify that value later. With nil, the object counts as missing.
	Transform func(*unstructured.Unstructured) any
	// Indexes return the values under which ByIndex finds a transformed object.
	Indexes map[string]func(any) []string
	// RequiredForReadiness makes the replica not ready while the API server forbids the watch.
	RequiredForReadiness bool

	// Wanted reports whether to discover the kind now. If Wanted is nil, only WaitForSync discovers the kind. A running watch continues
	// when Wanted turns false.
	Wanted func(context.Context) (bool, error)
	// OnChange is called with the transformed values after the cache has changed; nil stands for no object. That includes the first list
	// and the removal of the kind. Writes that leave the transformed value equal are left out. The watch is blocked during the call.
	OnChange func(ctx context.Context, before, after any)
	// OnAvailabilityChange is called after the availability has changed.
	OnAvailabilityChange func(context.Context)
}

// Watcher discovers and watches the kinds that were added to it.
type Watcher struct {
	dynamic   dynamic.Interface
	discovery discovery.DiscoveryInterface
	clock     clock.PassiveClock
	triggers  chan struct{}

	mu      sync.Mutex
	watches []*Watch
}

// New returns a watcher for the cluster of the configuration.
func New(config *rest.Config, connections *http.Client) (*Watcher, error) {
	objects, err := dynamic.NewForConfigAndClient(config, connections)
	if err != nil {
		return nil, fmt.Errorf("create a client for optional resources: %w", err)
	}
	kinds, err := discovery.NewDiscoveryClientForConfigAndClient(config, connections)
	if err != nil {
		return nil, fmt.Errorf("create a discovery client: %w", err)
	}
	kinds.UseLegacyDiscovery = true // The aggregated list of groups has every resource too.
	return NewWithClients(objects, kinds), nil
}

// NewWithClients returns a watcher that uses the given clients.
func NewWithClients(objects dynamic.Interface, kinds discovery.DiscoveryInterface) *Watcher {
	return &Watcher{dynamic: objects, discovery: kinds, clock: clock.RealClock{}, triggers: make(chan struct{}, 1)}
}

// Add registers a kind. The watcher makes no request for the kind until it is wanted or WaitForSync is called.
func (w *Watcher) Add(kind Kind) *Watch {
	watch := newWatch(w, kind)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watches = append(w.watches, watch)
	return watch
}

// TriggerDiscovery triggers a discovery now, for example because a kind has become wanted.
func (w *Watcher) TriggerDiscovery() {
	select {
	case w.triggers <- struct{}{}:
	default: // A discovery is due already.
	}
}

// Start implements manager.Runnable for the leader: it discovers the wanted kinds until the context ends.
func (w *Watcher) Start(ctx context.Context) error {
	ctx = ctrl.LoggerInto(ctx, ctrl.LoggerFrom(ctx).WithName("optional"))
	for {
		if err := w.Discover(ctx); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "cannot discover optional resources; will retry")
		}
		if !wait(ctx, minDiscoveryInterval, nil) || !wait(ctx, discoveryPeriod, w.triggers) {
			return nil
		}
	}
}

// wait returns false when the context has ended.
func wait(ctx context.Context, delay time.Duration, triggers <-chan struct{}) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(delay):
	case <-triggers:
	}
	return true
}

// Discover is one round of Start, and must not run concurrently with Start. It starts the watch of each wanted kind that is served, and
// stops the watch of a kind that is gone. It makes no request for a kind whose watch works. The watches end with the context.
func (w *Watcher) Discover(ctx context.Context) error {
	w.mu.Lock()
	watches := slices.Clone(w.watches)
	w.mu.Unlock()
	var errs []error
	groups := sync.OnceValues(w.discovery.ServerGroups)
	for _, watch := range watches {
		due, err := watch.needsDiscovery(ctx)
		if due {
			var served bool
			if !watch.stillAbsent(groups) {
				served, err = w.served(watch.kind.Resource)
			}
			watch.handleDiscovery(ctx, served, err)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// served asks the API server whether it serves a kind.
func (w *Watcher) served(resource schema.GroupVersionResource) (bool, error) {
	version := resource.GroupVersion()
	if version.Group == "" {
		return true, nil
	}
	list, err := w.discovery.ServerResourcesForGroupVersion(version.String())
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("discover the resources of %s: %w", version, err)
	}
	return slices.ContainsFunc(list.APIResources, func(served metav1.APIResource) bool { return served.Name == resource.Resource }), nil
}
