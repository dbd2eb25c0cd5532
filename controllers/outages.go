package controllers

import (
	"context"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/serving"
)

const (
	// workloadListTimeout keeps a scrape from waiting for the first list of Argo Rollouts.
	workloadListTimeout = time.Second
	// maxPodLists and podListsTimeout bound what one scrape asks of the API server, which may be in trouble when many workloads are down.
	maxPodLists     = 50
	podListsTimeout = 2 * time.Second
)

// outageCounter counts the managed workloads that are down, at each scrape. It reads the Pods of a workload from when its status shows no
// available Pod until a Pod serves again. So it sees a Pod that is ready between two crashes, and makes no request while all is healthy.
type outageCounter struct {
	mu sync.Mutex
	// suspects has the last result for each such workload.
	suspects map[types.UID]suspect
}

type suspect struct {
	level  serving.Level
	readAt time.Time
}

// count has an entry for each namespace with a managed workload. It returns no error, because that would drop all other gauges.
func (o *outageCounter) count(ctx context.Context, resolver *facts.Resolver, now time.Time) map[string]int {
	o.mu.Lock()
	defer o.mu.Unlock()
	down, unsure := o.listSuspects(ctx, resolver)
	slices.SortFunc(unsure, func(a, b *workload.Workload) int {
		return o.suspects[a.UID()].readAt.Compare(o.suspects[b.UID()].readAt)
	})
	ctx, cancel := context.WithTimeout(ctx, podListsTimeout)
	defer cancel()
	suspects := map[types.UID]suspect{}
	for n, w := range unsure {
		found := o.suspects[w.UID()] // It stands until the workload has its turn again.
		switch inspection := resolver.Workloads.Inspect(w); {
		case n < maxPodLists && inspection.ListPods(ctx) == nil:
			found = suspect{level: w.Level(inspection.Pods.Evidence, now), readAt: now}
		case !w.MayBeDown():
			continue
		case found.readAt.IsZero(): // Without any Pod to go by, a status that has shown none for a while is an outage.
			found.level = w.Level(nil, now)
		}
		if found.level != serving.Up || w.MayBeDown() {
			suspects[w.UID()] = found
		}
		if found.level == serving.Down {
			down[w.Key.Namespace]++
		}
	}
	o.suspects = suspects
	return down
}

// listSuspects also returns a zero for each namespace with a managed workload. It reads only caches.
func (o *outageCounter) listSuspects(ctx context.Context, resolver *facts.Resolver) (zeros map[string]int, unsure []*workload.Workload) {
	listCtx, cancel := context.WithTimeout(ctx, workloadListTimeout)
	defer cancel()
	all, _ := resolver.Workloads.InNamespace(listCtx, metav1.NamespaceAll)
	zeros = map[string]int{}
	managed := resolver.NewManagedCheck()
	for _, w := range all {
		_, wasSuspect := o.suspects[w.UID()]
		_, hasSeries := zeros[w.Key.Namespace]
		isSuspect := wasSuspect || w.MayBeDown()
		if matters := isSuspect || !hasSeries; !matters || !managed.Manages(ctx, w) {
			continue
		}
		zeros[w.Key.Namespace] = 0
		if isSuspect {
			unsure = append(unsure, w)
		}
	}
	return zeros, unsure
}
