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
	// due holds the workloads that have waited for the concurrency limit or have restarted.
	due map[client.ObjectKey]bool

	// incomplete holds the watched workloads that are rolling out. most is its largest size so far.
	watched, incomplete map[client.ObjectKey]bool
	most                int
}

// stamp is a generation of a workload and the time at which the watch first showed it. Only restarts change workloads here.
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
		&appsv1.Deployment{}:    {AddFunc: s.deployment, UpdateFunc: func(_, o any) { s.deployment(o) }},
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

func (s *watcher) deployment(object any) {
	now := time.Now()
	shown, ok := workload.Of(object.(*appsv1.Deployment))
	if !ok {
		return
	}
	key := client.ObjectKeyFromObject(shown.Object())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.complete[key] = shown.RolloutState().Complete
	if s.watched[key] {
		s.countIncomplete(key)
	}
	if generation := shown.Object().GetGeneration(); generation != s.stamps[key].generation {
		s.stamps[key] = stamp{generation: generation, seen: now}
	}
}

// watchIncomplete starts to count concurrent rollouts of the workloads. The returned function stops counting and returns the maximum.
func (s *watcher) watchIncomplete(keys []client.ObjectKey) func() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watched = map[client.ObjectKey]bool{}
	s.incomplete = map[client.ObjectKey]bool{}
	s.most = 0
	for _, key := range keys {
		s.watched[key] = true
		s.countIncomplete(key)
	}
	return func() int {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.watched = nil
		return s.most
	}
}

// countIncomplete takes a workload into account. The caller holds the lock.
func (s *watcher) countIncomplete(key client.ObjectKey) {
	if s.complete[key] {
		delete(s.incomplete, key)
	} else {
		s.incomplete[key] = true
	}
	s.most = max(s.most, len(s.incomplete))
}

func (s *watcher) request(object any) {
	shown := object.(*v1alpha1.KickRequest)
	s.mu.Lock()
	defer s.mu.Unlock()
	key := client.ObjectKey{Namespace: shown.Namespace, Name: shown.Spec.TargetRef.Name}
	s.phases[key] = shown.Status.Phase
	if requeststatus.StageOf(&shown.Status) == requeststatus.Queued || requeststatus.Restarting(&shown.Status) {
		s.due[key] = true
	}
}

// pastQuietPeriod counts the workloads that have waited for the concurrency limit or have restarted.
func (s *watcher) pastQuietPeriod(keys []client.ObjectKey) int {
	return s.count(keys, func(key client.ObjectKey) bool { return s.due[key] })
}

// count counts the workloads for which a condition holds. The condition runs under the lock.
func (s *watcher) count(keys []client.ObjectKey, holds func(client.ObjectKey) bool) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range keys {
		if holds(key) {
			n++
		}
	}
	return n
}

// String counts the rollouts, and the requests in each phase.
func (s *watcher) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := map[string]int{}
	for _, complete := range s.complete {
		if !complete {
			counts["rolling out"]++
		}
	}
	for _, phase := range s.phases {
		counts[cmp.Or(string(phase), "new")]++
	}
	parts := []string{fmt.Sprintf("%d requests", len(s.phases))}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[name], name))
	}
	return strings.Join(parts, ", ")
}

// requested lists those of the workloads that have a request.
func (s *watcher) requested(keys []client.ObjectKey) []client.ObjectKey {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(keys), func(key client.ObjectKey) bool {
		_, has := s.phases[key]
		return !has
	})
}

// rolledOut counts the workloads of the shape whose rollout is complete.
func (s *watcher) rolledOut(keys []client.ObjectKey) int {
	return s.count(keys, func(key client.ObjectKey) bool { return s.complete[key] })
}

// in counts the workloads whose request is in one of the phases.
func (s *watcher) in(keys []client.ObjectKey, phases ...v1alpha1.Phase) int {
	return s.count(keys, func(key client.ObjectKey) bool { return slices.Contains(phases, s.phases[key]) })
}

// stampsOf copies the stamps of the workloads.
func (s *watcher) stampsOf(keys []client.ObjectKey) map[client.ObjectKey]stamp {
	s.mu.Lock()
	defer s.mu.Unlock()
	stamps := make(map[client.ObjectKey]stamp, len(keys))
	for _, key := range keys {
		stamps[key] = s.stamps[key]
	}
	return stamps
}

// latencies returns, for each workload with a new stamp, how long after began the watch showed the stamp.
func (s *watcher) latencies(before map[client.ObjectKey]stamp, began time.Time) []time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	var latencies []time.Duration
	for key, old := range before {
		if present := s.stamps[key]; present.generation != old.generation {
			latencies = append(latencies, present.seen.Sub(began))
		}
	}
	return latencies
}

// settled waits until each workload's request has reached one of the phases.
func (s *watcher) settled(ctx context.Context, keys []client.ObjectKey, phases ...v1alpha1.Phase) error {
	return poll(ctx, intervalFor(keys), fmt.Sprintf("%d requests to be settled", len(keys)), func() (bool, error) {
		return s.in(keys, phases...) == len(keys), nil
	})
}
