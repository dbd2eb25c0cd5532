package notify

import (
	"testing"
	"time"
)

func TestRejectedMessagesAreRetriedLast(t *testing.T) {
	a := Event{ID: "a"}
	b := Event{ID: "b"}
	c := Event{ID: "c"}
	denied := OutcomeOfStatus(403, 0)
	var r Rejections
	expect := func(events []Event, want string, after time.Duration) {
		t.Helper()
		next, at := r.Next(events)
		alreadyDue := after == 0 && at.Before(noon)
		onTime := at.Equal(noon.Add(after)) || alreadyDue
		if got := events[next].ID; got != want || !onTime {
			t.Errorf("%s at %s, want %s after %s", got, at, want, after)
		}
	}
	expect([]Event{a, b, c}, "a", 0)
	r.Add("a", denied, noon)
	expect([]Event{a, b, c}, "b", time.Second)
	r.Add("b", denied, noon)
	expect([]Event{a, b, c}, "c", 2*time.Second) // Perhaps it rejects them all.
	r.ResetBackoff()
	expect([]Event{a, b}, "a", time.Second)
	for range 3 {
		r.Add("a", denied, noon)
	}
	expect([]Event{a, b}, "b", time.Second)
	expect([]Event{a}, "a", 8*time.Second)
	expect([]Event{a, c}, "c", time.Second) // However often it has rejected a.
}

func TestOnlyAnInvalidMessageIsDropped(t *testing.T) {
	for status, want := range map[int]int{422: 5, 403: 0} {
		var r Rejections
		droppedAfter := 0
		for times := 1; times <= 20 && droppedAfter == 0; times++ {
			if r.Add("a", OutcomeOfStatus(status, 0), noon) {
				droppedAfter = times
			}
		}
		if droppedAfter != want {
			t.Errorf("status %d: dropped after %d attempts, want %d", status, droppedAfter, want)
		}
	}
}
