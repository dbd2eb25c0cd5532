package queue

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

func TestANamespaceThatHangsLeavesWorkersForTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const workers, keys = 9, 100
		namespaceOf := func(key string) string { return strings.Split(key, "/")[0] }
		q := &Shared[string]{PriorityQueue: priorityqueue.New[string](""), Workers: workers, Namespace: namespaceOf}
		hang := make(chan struct{})
		var hanging, done atomic.Int32
		var running sync.WaitGroup
		for range workers {
			running.Go(func() {
				for key, _, shutdown := q.GetWithPriority(); !shutdown; key, _, shutdown = q.GetWithPriority() {
					if namespaceOf(key) == "slow" {
						hanging.Add(1)
						<-hang
					}
					done.Add(1)
					q.Done(key)
				}
			})
		}
		for _, namespace := range []string{"slow", "shop"} {
			for n := range keys {
				q.Add(fmt.Sprint(namespace, "/", n))
			}
			synctest.Wait()
		}
		if hanging.Load() != 2*workers/3 || done.Load() != keys {
			t.Errorf("%d workers hang, and %d keys of the other namespace are done", hanging.Load(), done.Load())
		}
		close(hang)
		if synctest.Wait(); done.Load() != 2*keys {
			t.Errorf("%d of %d keys are done", done.Load(), 2*keys)
		}
		q.ShutDown()
		running.Wait()
	})
}
