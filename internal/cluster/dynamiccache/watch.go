package dynamiccache

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/cluster/watchhealth"
)

// syncTimeout bounds how long a caller waits for the discovery and the first list of a kind.
const syncTimeout = 5 * time.Second

// State says whether the cache of a kind can be trusted.
type State int

// The states of a kind.
const (
	// Pending means that the discovery or the first list has not answered.
	Pending State = iota
	// Readable means that the cache is filled and follows the API server.
	Readable
	// Absent means that the API server does not serve the kind. The cache is empty.
	Absent
	// Forbidden means that KICK may not list or watch the kind. The cache keeps what it has read before.
	Forbidden
)

// Availability is the state of a kind. The message explains every state but Readable.
type Availability struct {
	State   State
	Message string
}

// Watch is the cache of one kind. It is safe for concurrent use.
type Watch struct {
	kind    Kind
	watcher *Watcher
	objects cache.Indexer

	mu sync.Mutex
	// reflectors fill the cache, one for each namespace or one for all. There are none while the kind is not known to be served.
	reflectors []*namespaceReflector
	// stop ends the reflectors and waits for them.
	stop func()
	// discoveryRequested is true while WaitForSync or a reflector needs a discovery.
	discoveryRequested bool
	// discoveredAt is the time of the last discovery, and discoveryErr is its error.
	discoveredAt time.Time
	discoveryErr error
	// stateChanged is closed and replaced whenever the fields above or those of a reflector change.
	stateChanged chan struct{}
}

func newWatch(watcher *Watcher, kind Kind) *Watch {
	if len(kind.Namespaces) == 0 {
		kind.Namespaces = []string{metav1.NamespaceAll}
	}
	kind.Namespaces = slices.Compact(slices.Sorted(slices.Values(kind.Namespaces)))
	return &Watch{kind: kind, watcher: watcher, objects: newIndexer(kind.Indexes), stateChanged: make(chan struct{})}
}

// Availability returns the current state in some namespaces. Without any, or for the empty name, it leaves out the forbidden namespaces,
// unless all are forbidden. It does not wait, and makes no request.
func (w *Watch) Availability(namespaces ...string) Availability {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.availability(namespaces...)
}

// permitted returns the reflectors that are not forbidden. w.mu is held.
func (w *Watch) permitted() []*namespaceReflector {
	return slices.DeleteFunc(slices.Clone(w.reflectors), (*namespaceReflector).forbidden)
}

// reflectorsOf returns the reflectors that decide the Availability. w.mu is held.
func (w *Watch) reflectorsOf(namespaces []string) []*namespaceReflector {
	elsewhere := func(r *namespaceReflector) bool { return !slices.Contains(namespaces, r.namespace) }
	if own := slices.DeleteFunc(slices.Clone(w.reflectors), elsewhere); len(own) > 0 {
		return own
	}
	if permitted := w.permitted(); len(permitted) > 0 {
		return permitted
	}
	return w.reflectors
}

func (w *Watch) availability(namespaces ...string) Availability {
	name := w.kind.Resource.GroupResource().String()
	switch reflectors := w.reflectorsOf(namespaces); {
	case slices.ContainsFunc(reflectors, (*namespaceReflector).forbidden):
		return Availability{Forbidden, "KICK does not have permission to list or watch " + name}
	case slices.ContainsFunc(reflectors, func(r *namespaceReflector) bool { return !r.listed || !r.watched }):
		return Availability{Pending, name + " are being listed"}
	case len(w.reflectors) > 0:
		return Availability{State: Readable}
	case w.discoveredAt.IsZero() || w.discoveryErr != nil:
		return Availability{Pending, name + " are not watched yet"}
	default:
		return Availability{Absent, "the API server does not serve " + name}
	}
}

// PendingError is the error of a read while a kind is Pending, which is usual for a new leader. The watcher logs what makes that last.
type PendingError string

func (e PendingError) Error() string { return string(e) }

// ForbiddenError returns the API server's error while a namespace is Forbidden. The error distinguishes a missing permission from
// rejected credentials.
func (w *Watch) ForbiddenError() (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.reflectors {
		err = cmp.Or(err, r.forbiddenErr)
	}
	return err
}

// WaitForSync waits a few seconds at most for the discovery and the first list. It discovers the kind even if the kind is not wanted,
// unless a recent discovery found that the API server does not serve it. It returns the Availability in the namespaces.
func (w *Watch) WaitForSync(ctx context.Context, namespaces ...string) Availability {
	return w.WaitForSyncSince(ctx, time.Time{}, namespaces...)
}

// WaitForSyncSince is like WaitForSync, but also repeats a discovery that ran before since.
func (w *Watch) WaitForSyncSince(ctx context.Context, since time.Time, namespaces ...string) Availability {
	w.mu.Lock()
	current := w.availability(namespaces...)
	stateChanged := w.stateChanged
	outdated := w.discoveredAt.Before(since) && w.watcher.clock.Since(since) >= 0
	needsDiscovery := current.State == Pending || outdated || w.watcher.clock.Since(w.discoveredAt) >= discoveryPeriod
	discover := needsDiscovery && len(w.reflectors) == 0
	w.discoveryRequested = w.discoveryRequested || discover
	w.mu.Unlock()
	if discover {
		w.watcher.TriggerDiscovery()
	} else if current.State != Pending {
		return current
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	for {
		select {
		case <-stateChanged:
		case <-ctx.Done():
			return w.Availability(namespaces...)
		}
		w.mu.Lock()
		current = w.availability(namespaces...)
		stateChanged = w.stateChanged
		listing := current.State == Pending && len(w.reflectors) > 0
		w.mu.Unlock()
		if !listing {
			return current
		}
	}
}

// update changes the state under the lock, and notifies the waiting callers.
func (w *Watch) update(ctx context.Context, change func()) {
	w.mu.Lock()
	before := w.availability().State
	forbiddenBefore := len(w.reflectors) - len(w.permitted())
	change()
	forbiddenAfter := len(w.reflectors) - len(w.permitted())
	after := w.availability()
	close(w.stateChanged)
	w.stateChanged = make(chan struct{})
	w.mu.Unlock()
	if before == after.State && forbiddenBefore == forbiddenAfter {
		return
	}
	log := ctrl.LoggerFrom(ctx).WithValues("resource", w.kind.Resource.GroupResource().String())
	switch {
	case after.State == Forbidden: // The API server's answer names the account and the exact permission.
		log.Error(w.ForbiddenError(), "not watching an optional resource", "reason", after.Message)
	case forbiddenAfter > 0:
		log.Error(w.ForbiddenError(), "not watching an optional resource in some namespaces")
	case after.State == Readable:
		log.Info("watching")
	case after.State == Absent:
		log.Info("not watching an optional resource", "reason", after.Message)
	}
	if w.kind.OnAvailabilityChange != nil {
		w.kind.OnAvailabilityChange(ctx)
	}
}

// needsDiscovery reports whether the discovery has to ask for the kind.
func (w *Watch) needsDiscovery(ctx context.Context) (bool, error) {
	w.mu.Lock()
	requested := w.discoveryRequested
	running := len(w.reflectors) > 0
	w.mu.Unlock()
	if requested || running || w.kind.Wanted == nil {
		return requested, nil
	}
	wanted, err := w.kind.Wanted(ctx)
	return wanted && err == nil, err
}

// stillAbsent reports whether the kind was absent, and the API server does not list its group version. Asking for that version would
// leave a failed request in the audit log in every round.
func (w *Watch) stillAbsent(getGroups func() (*metav1.APIGroupList, error)) bool {
	w.mu.Lock()
	wasAbsent := !w.discoveredAt.IsZero() && len(w.reflectors) == 0
	w.mu.Unlock()
	if !wasAbsent {
		return false
	}
	groups, err := getGroups()
	return err == nil && !slices.Contains(metav1.ExtractGroupVersions(groups), w.kind.Resource.GroupVersion().String())
}

// handleDiscovery starts or stops the reflectors after a discovery. Only the discovery calls it, so calls never overlap.
func (w *Watch) handleDiscovery(ctx context.Context, served bool, discoveryErr error) {
	gone := discoveryErr == nil && !served
	if gone && w.stop != nil {
		w.stop()
		w.stop = nil
		w.replace(ctx, metav1.NamespaceAll, nil)
	}
	w.update(ctx, func() {
		w.discoveryRequested = discoveryErr != nil
		w.discoveredAt = w.watcher.clock.Now()
		w.discoveryErr = discoveryErr
		switch {
		case gone:
			w.reflectors = nil
		case served && w.stop == nil:
			w.start(ctx)
		}
	})
}

// start runs the reflectors. w.mu is held.
func (w *Watch) start(ctx context.Context) {
	if !w.kind.RequiredForReadiness {
		ctx = watchhealth.WithOptional(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, namespace := range w.kind.Namespaces {
		r := &namespaceReflector{watch: w, namespace: namespace, client: w.watcher.dynamic.Resource(w.kind.Resource).Namespace(namespace)}
		w.reflectors = append(w.reflectors, r)
		running.Go(func() { r.run(ctx) })
	}
	w.stop = func() {
		cancel()
		running.Wait()
	}
}
