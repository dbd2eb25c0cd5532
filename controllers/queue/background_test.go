package queue

import (
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

func prioritized(t *testing.T) (*Prioritized[string], *Enqueuer[string]) {
	t.Helper()
	q := &Prioritized[string]{PriorityQueue: priorityqueue.New[string]("")}
	enqueuer := &Enqueuer[string]{}
	t.Cleanup(q.ShutDown)
	if err := enqueuer.Start(t.Context(), q); err != nil {
		t.Fatal(err)
	}
	return q, enqueuer
}

func take(q *Prioritized[string]) string {
	q.Len() // It applies all additions.
	key, _, _ := q.GetWithPriority()
	q.Done(key)
	return key
}

func TestBackgroundKeysGoLastUnlessPrioritized(t *testing.T) {
	q, enqueuer := prioritized(t)
	enqueuer.EnqueueWith(Background, 0, "check", "awaited", "changed")
	enqueuer.EnqueueWith(Low, 0, "step")
	enqueuer.Enqueue("changed")
	enqueuer.Prioritize("awaited", "step", "not queued")
	var order []string
	for q.Len() > 0 {
		order = append(order, take(q))
	}
	if want := []string{"changed", "awaited", "step", "check"}; !slices.Equal(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}

func TestAStreamOfChangesDoesNotStarveTheBackground(t *testing.T) {
	q, enqueuer := prioritized(t)
	enqueuer.EnqueueWith(Background, 0, "a", "b", "c")
	for round := 1; round <= 3; round++ {
		for range maxBackgroundSkips + 1 {
			enqueuer.Enqueue("change")
			take(q)
		}
		if done, waiting := enqueuer.BackgroundProgress(); done != round || waiting != 3-round {
			t.Fatalf("after round %d, %d are done and %d wait", round, done, waiting)
		}
	}
}

func TestTheTimerOfABackgroundKeyLeavesTheBackground(t *testing.T) {
	q, enqueuer := prioritized(t)
	enqueuer.EnqueueWith(Background, 0, "stale")
	if _, inherited, _ := q.GetWithPriority(); inherited != Low {
		t.Errorf("its timer would have priority %d", inherited)
	}
}
