package queue

import (
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
)

func prioritized(t *testing.T) (*Prioritized[string], *Waker[string]) {
	t.Helper()
	q, waker := &Prioritized[string]{PriorityQueue: priorityqueue.New[string]("")}, &Waker[string]{}
	t.Cleanup(q.ShutDown)
	if err := waker.Start(t.Context(), q); err != nil {
		t.Fatal(err)
	}
	return q, waker
}

func take(q *Prioritized[string]) string {
	q.Len() // It applies all additions.
	key, _, _ := q.GetWithPriority()
	q.Done(key)
	return key
}

func TestBackgroundKeysGoLastUnlessHurried(t *testing.T) {
	q, waker := prioritized(t)
	waker.WakeWith(Background, 0, "check", "awaited", "changed")
	waker.WakeWith(Low, 0, "step")
	waker.Wake("changed")
	waker.Hurry("awaited", "step", "not queued")
	var order []string
	for q.Len() > 0 {
		order = append(order, take(q))
	}
	if want := []string{"changed", "awaited", "step", "check"}; !slices.Equal(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}

func TestAStreamOfChangesDoesNotStarveTheBackground(t *testing.T) {
	q, waker := prioritized(t)
	waker.WakeWith(Background, 0, "a", "b", "c")
	for round := 1; round <= 3; round++ {
		for range patience + 1 {
			waker.Wake("change")
			take(q)
		}
		if done, waiting := waker.Progress(); done != round || waiting != 3-round {
			t.Fatalf("after round %d, %d are done and %d wait", round, done, waiting)
		}
	}
}

func TestTheTimerOfABackgroundKeyLeavesTheBackground(t *testing.T) {
	q, waker := prioritized(t)
	waker.WakeWith(Background, 0, "stale")
	if _, inherited, _ := q.GetWithPriority(); inherited != Low {
		t.Errorf("its timer would have priority %d", inherited)
	}
}
