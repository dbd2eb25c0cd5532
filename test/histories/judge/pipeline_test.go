package judge

import (
	"testing"
	"time"
)

func second(n int) time.Time { return time.Unix(int64(1000+n), 0) }

// failedAttempt has a pipeline that fails after a good rotation. An unrelated restart has taken the reader's only Pod down at its start.
func failedAttempt() *Trace {
	rotation := Rotation{Copies: []string{"db"}, Key: "password", New: "new"}
	reader := Workload{Name: "web", WantsPods: true, Uses: []Use{{Source: "db"}}, Pods: []Pod{{ScheduledAt: second(-400)}}}
	return &Trace{
		Lag:     3 * time.Second,
		Writes:  []Write{{At: second(-500), Source: "db", Content: Content{"password": "new"}}},
		Serving: []*Serving{{Workload: "web", From: second(-300), Until: second(1)}},
		Attempts: []Attempt{{
			Rotation: rotation, From: second(0), Until: second(70), Checks: []time.Time{second(0), second(30), second(70)},
			Related: []string{"db"}, All: []Workload{reader}, Stored: true,
		}},
	}
}

func TestAnExitIsDueUnlessAReaderIsDownAtEveryCheck(t *testing.T) {
	readyAgain := func(from int, afterCrash bool) func(*Trace) {
		return func(t *Trace) {
			t.Serving = append(t.Serving, &Serving{Workload: "web", From: second(from), AfterCrash: afterCrash})
		}
	}
	replaced := func(from int) func(*Trace) {
		return func(t *Trace) {
			t.Serving = append(t.Serving, &Serving{Workload: "web", From: second(from), NeverRestarts: true})
		}
	}
	for name, tc := range map[string]struct {
		edit func(*Trace)
		due  bool
	}{
		"the reader is back too late":        {readyAgain(71, false), false},
		"it is back for the last check":      {readyAgain(69, false), true},
		"it has only just crashed":           {readyAgain(11, true), false},
		"it has lasted since its crash":      {readyAgain(10, true), true},
		"its new Pod may hide a crash":       {replaced(11), false},
		"such a Pod has lasted":              {replaced(10), true},
		"it goes down after a check":         {func(t *Trace) { t.Serving[0].Until = second(31) }, true},
		"it reads another key":               {func(t *Trace) { t.Attempts[0].All[0].Uses[0].Key = "user" }, true},
		"it wants no Pods":                   {func(t *Trace) { t.Attempts[0].All[0].WantsPods = false }, true},
		"the pipeline fails before its wait": {func(t *Trace) { t.Attempts[0].Checks = nil }, true},
	} {
		trace := failedAttempt()
		tc.edit(trace)
		if broken := trace.dueExit(); len(broken) > 0 != tc.due {
			t.Errorf("%s: the judge says %q", name, broken)
		}
	}
}

func TestAReaderIsNotLiveBetweenTwoCrashes(t *testing.T) {
	for exitAt, objects := range map[int]bool{58: true, 60: false} {
		trace := &Trace{
			Serving:    []*Serving{{Workload: "web", From: second(0), AfterCrash: true}},
			Deliveries: []Delivery{{At: second(exitAt), Name: "web", WantsPods: true}},
		}
		if broken := trace.liveReaders(); len(broken) > 0 != objects {
			t.Errorf("after %d s, the judge says %q", exitAt, broken)
		}
	}
}
