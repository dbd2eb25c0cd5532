package queue

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

type sizedKey struct {
	namespace    string
	number, pods int
}

// workers runs the queue of a controller with 32 workers. A reconcile lasts until the test ends it.
type workers struct {
	priorityqueue.PriorityQueue[sizedKey]
	added int

	mu      sync.Mutex
	running []reconciliation
}

type reconciliation struct {
	pods, priority int
	end            chan struct{}
}

func withWorkers(t *testing.T, test func(*testing.T, *workers)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		loop := Loop[sizedKey]{
			Workers: 32, Namespace: func(key sizedKey) string { return key.namespace }, Pods: func(key sizedKey) int { return key.pods },
		}
		w := &workers{PriorityQueue: loop.newQueue("", nil).(*Prioritized[sizedKey])}
		for range loop.Workers {
			go w.work()
		}
		test(t, w)
		w.endAll()
		w.ShutDown()
	})
}

func (w *workers) work() {
	for key, priority, shutdown := w.GetWithPriority(); !shutdown; key, priority, shutdown = w.GetWithPriority() {
		end := make(chan struct{})
		w.mu.Lock()
		w.running = append(w.running, reconciliation{key.pods, priority, end})
		w.mu.Unlock()
		<-end
		w.Done(key)
	}
}

// add queues a workload of each size.
func (w *workers) add(namespace string, priority int, sizes ...int) {
	for _, pods := range sizes {
		w.added++
		w.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, sizedKey{namespace, w.added, pods})
		synctest.Wait()
	}
}

func (w *workers) endOldest() {
	oldest := w.running[0]
	w.running = w.running[1:]
	close(oldest.end)
	synctest.Wait()
}

func (w *workers) endAll() (ended int) {
	for ; len(w.running) > 0; ended++ {
		w.endOldest()
	}
	return ended
}

func (w *workers) expectRunning(t *testing.T, want ...int) {
	t.Helper()
	var sizes []int
	for _, running := range w.running {
		sizes = append(sizes, running.pods)
	}
	if !slices.Equal(sizes, want) {
		t.Errorf("workloads with %v Pods are running, want %v", sizes, want)
	}
}

func TestWideWorkloadsStayWithinTheBound(t *testing.T) {
	for pods, atOnce := range map[int]int{50: 8, 1000: 8, 3000: 3, 5000: 2, 50_000: 1} {
		withWorkers(t, func(t *testing.T, w *workers) {
			for n := range 60 {
				w.add(fmt.Sprint("team-", n%3), Normal, pods)
			}
			for left := 60; left > 0; left-- {
				w.expectRunning(t, slices.Repeat([]int{pods}, min(left, atOnce))...)
				w.endOldest()
			}
			w.expectRunning(t)
		})
	}
}

func TestASmallWorkloadDoesNotWaitBehindWideOnes(t *testing.T) {
	withWorkers(t, func(t *testing.T, w *workers) {
		w.add("shop", Normal, slices.Repeat([]int{5000}, 100)...)
		w.add("shop", Background, 3, 49)
		w.expectRunning(t, 5000, 5000, 3, 49)
	})
}

func TestAWorkloadWiderThanTheBoundGetsItsTurn(t *testing.T) {
	withWorkers(t, func(t *testing.T, w *workers) {
		w.add("shop", Normal, 100, 50_000, 200)
		for _, pods := range []int{100, 50_000, 200} {
			w.expectRunning(t, pods)
			w.endOldest()
		}
	})
}

func TestAWideWorkloadKeepsItsTurnAndItsPriority(t *testing.T) {
	withWorkers(t, func(t *testing.T, w *workers) {
		w.add("shop", Low, 6000, 7000)
		w.add("shop", Normal, 8000)
		for _, want := range []reconciliation{{pods: 6000, priority: Low}, {pods: 7000, priority: Low}, {pods: 8000, priority: Normal}} {
			if got := w.running[0]; got.pods != want.pods || got.priority != want.priority {
				t.Errorf("got %+v, want %+v", got, want)
			}
			w.endOldest()
		}
	})
}

func TestAWaitingWorkloadThatIsQueuedAgainRunsOnce(t *testing.T) {
	withWorkers(t, func(t *testing.T, w *workers) {
		w.add("shop", Low, 6000, 7000)
		w.Add(sizedKey{"shop", w.added, 7000})
		synctest.Wait()
		w.endOldest()
		if priority := w.running[0].priority; priority != Normal || w.endAll() != 1 {
			t.Errorf("want one reconcile with the higher priority, got the priority %d", priority)
		}
	})
}

func TestNoKeyOfABusyNamespaceIsLost(t *testing.T) {
	withWorkers(t, func(t *testing.T, w *workers) {
		for _, priority := range []int{Background, Normal, Low} {
			w.add("shop", priority, slices.Repeat([]int{1, 1, 9000, 200, 200}, 30)...)
		}
		if ended := w.endAll(); ended != w.added {
			t.Errorf("%d reconciles for %d workloads", ended, w.added)
		}
	})
}
