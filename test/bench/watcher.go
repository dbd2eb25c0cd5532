package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// watcher holds the state of workloads and requests, as the benchmark's watches show it.
type watcher struct {
	mu       sync.Mutex
	complete map[client.ObjectKey]bool
	stamps   map[client.ObjectKey]stamp
	phases   map[client.ObjectKey]v1alpha1.Phase
	// lastStampAt and lastReadyAt are when any workload last got a new generation, and last completed a rollout.
	lastStampAt, lastReadyAt time.Time
	// due holds the workloads that have waited for the concurrency limit or have restarted.
	due map[client.ObjectKey]bool

	// incomplete holds the watched workloads that are rolling out. most is its largest size so far.
	watched, incomplete map[client.ObjectKey]bool
	most                int
}

// stamp is a generation of a workload and the time at which the watch first showed it. Only restarts and deploys cause one.
type stamp struct {
	generation int64
	seen       time.Time
}

// watchCluster starts the watches and waits for their first lists.
func watchCluster(ctx context.Context, config *rest.Config) (*watcher, error) {
	s := &watcher{
		complete: map[client.ObjectKey]bool{}, stamps: map[client.ObjectKey]stamp{}, phases: map[client.ObjectKey]v1alpha1.Phase{},
		due: map[client.ObjectKey]bool{},
	}
	watches, err := cache.New(config, cache.Options{Scheme: scheme, DefaultTransform: cache.TransformStripManagedFields()})
	if err != nil {
		return nil, fmt.Errorf("watch the cluster: %w", err)
	}
	for object, handler := range map[client.Object]toolscache.ResourceEventHandlerFuncs{
		&appsv1.Deployment{}:    {AddFunc: s.workload, UpdateFunc: func(_, o any) { s.workload(o) }},
		&appsv1.StatefulSet{}:   {AddFunc: s.workload, UpdateFunc: func(_, o any) { s.workload(o) }},
		&appsv1.DaemonSet{}:     {AddFunc: s.workload, UpdateFunc: func(_, o any) { s.workload(o) }},
		&v1alpha1.KickRequest{}: {AddFunc: s.request, UpdateFunc: func(_, o any) { s.request(o) }},
	} {
		informer, err := watches.GetInformer(ctx, object, cache.BlockUntilSynced(false))
		if err != nil {
			return nil, fmt.Errorf("watch %T: %w", object, err)
		}
		if _, err := informer.AddEventHandler(handler); err != nil {
			return nil, fmt.Errorf("watch %T: %w", object, err)
		}
	}
	go func() { _ = watches.Start(ctx) }()
	if !watches.WaitForCacheSync(ctx) {
		return nil, fmt.Errorf("watch the cluster: %w", ctx.Err())
	}
	return s, nil
}

func (w *watcher) workload(object any) {
	now := time.Now()
	shown, ok := workload.Of(object.(client.Object))
	if !ok {
		return
	}
	key := client.ObjectKeyFromObject(shown.Object())
	w.mu.Lock()
	defer w.mu.Unlock()
	if shown.RolloutState().Complete && !w.complete[key] {
		w.lastReadyAt = now
	}
	w.complete[key] = shown.RolloutState().Complete
	if w.watched[key] {
		w.countIncomplete(key)
	}
	if generation := shown.Object().GetGeneration(); generation != w.stamps[key].generation {
		w.stamps[key] = stamp{generation: generation, seen: now}
		w.lastStampAt = now
	}
}

// watchIncomplete starts to count concurrent rollouts of the workloads. The returned function stops counting and returns the maximum.
func (w *watcher) watchIncomplete(keys []client.ObjectKey) func() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watched = map[client.ObjectKey]bool{}
	w.incomplete = map[client.ObjectKey]bool{}
	w.most = 0
	for _, key := range keys {
		w.watched[key] = true
		w.countIncomplete(key)
	}
	return func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.watched = nil
		return w.most
	}
}

// countIncomplete takes a workload into account. The caller holds the lock.
func (w *watcher) countIncomplete(key client.ObjectKey) {
	if w.complete[key] {
		delete(w.incomplete, key)
	} else {
		w.incomplete[key] = true
	}
	w.most = max(w.most, len(w.incomplete))
}

func (w *watcher) request(object any) {
	shown := object.(*v1alpha1.KickRequest)
	w.mu.Lock()
	defer w.mu.Unlock()
	key := client.ObjectKey{Namespace: shown.Namespace, Name: shown.Spec.TargetRef.Name}
	w.phases[key] = shown.Status.Phase
	if requeststatus.StageOf(&shown.Status) == requeststatus.Queued || requeststatus.Restarting(&shown.Status) {
		w.due[key] = true
	}
}

// pastQuietPeriod counts the workloads that have waited for the concurrency limit or have restarted.
func (w *watcher) pastQuietPeriod(keys []client.ObjectKey) int {
	return w.count(keys, func(key client.ObjectKey) bool { return w.due[key] })
}

// count counts the workloads for which a condition holds. The condition runs under the lock.
func (w *watcher) count(keys []client.ObjectKey, holds func(client.ObjectKey) bool) (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range keys {
		if holds(key) {
			n++
		}
	}
	return n
}

// String counts the rollouts, and the requests in each phase.
func (w *watcher) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	counts := map[string]int{}
	for _, complete := range w.complete {
		if !complete {
			counts["rolling out"]++
		}
	}
	for _, phase := range w.phases {
		counts[cmp.Or(string(phase), "new")]++
	}
	parts := []string{fmt.Sprintf("%d requests", len(w.phases))}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[name], name))
	}
	return strings.Join(parts, ", ")
}

// requested lists those of the workloads that have a request.
func (w *watcher) requested(keys []client.ObjectKey) []client.ObjectKey {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(keys), func(key client.ObjectKey) bool {
		_, has := w.phases[key]
		return !has
	})
}

// rolledOut counts the workloads of the shape whose rollout is complete.
func (w *watcher) rolledOut(keys []client.ObjectKey) int {
	return w.count(keys, func(key client.ObjectKey) bool { return w.complete[key] })
}

// in counts the workloads whose request is in one of the phases.
func (w *watcher) in(keys []client.ObjectKey, phases ...v1alpha1.Phase) int {
	return w.count(keys, func(key client.ObjectKey) bool { return slices.Contains(phases, w.phases[key]) })
}

// stampsOf copies the stamps of the workloads.
func (w *watcher) stampsOf(keys []client.ObjectKey) map[client.ObjectKey]stamp {
	w.mu.Lock()
	defer w.mu.Unlock()
	stamps := make(map[client.ObjectKey]stamp, len(keys))
	for _, key := range keys {
		stamps[key] = w.stamps[key]
	}
	return stamps
}

// latencies returns, for each workload with a new stamp, how long after began the watch showed the stamp.
func (w *watcher) latencies(before map[client.ObjectKey]stamp, began time.Time) []time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	var latencies []time.Duration
	for key, old := range before {
		if present := w.stamps[key]; present.generation != old.generation {
			latencies = append(latencies, present.seen.Sub(began))
		}
	}
	return latencies
}

// readyAfterLastStamp is the time from the last restart until the last Pod was ready.
func (w *watcher) readyAfterLastStamp() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastReadyAt.Sub(w.lastStampAt)
}

// settled waits until each workload's request has reached one of the phases.
func (w *watcher) settled(ctx context.Context, keys []client.ObjectKey, phases ...v1alpha1.Phase) error {
	return poll(ctx, intervalFor(keys), fmt.Sprintf("%d requests to be settled", len(keys)), func() (bool, error) {
		return w.in(keys, phases...) == len(keys), nil
	})
}
