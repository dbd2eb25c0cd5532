package queue

import (
	"context"
	"errors"
	"testing"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
)

func TestWhenWorkIsOverdue(t *testing.T) {
	refused := errors.New("refused")
	reconcile := func(u *Unfinished[string], during func(), err error) {
		_, _ = u.Track(func(context.Context, string) (ctrl.Result, error) {
			during()
			return ctrl.Result{}, err
		})(t.Context(), "db")
	}
	nothing := func() {}
	for name, tc := range map[string]struct {
		act func(*Unfinished[string])
		// after is zero for never.
		after time.Duration
	}{
		"it stays in the queue": {func(u *Unfinished[string]) { u.Expect("db") }, waitingTooLong},
		"it fails":              {func(u *Unfinished[string]) { reconcile(u, nothing, refused) }, failingTooLong},
		"it fails, and then succeeds": {func(u *Unfinished[string]) {
			reconcile(u, nothing, refused)
			reconcile(u, nothing, nil)
		}, 0},
		"it is queued again during a success": {func(u *Unfinished[string]) { reconcile(u, func() { u.Expect("db") }, nil) }, waitingTooLong},
	} {
		start := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
		now := start
		unfinished := NewUnfinished[string](func() time.Time { return now })
		tc.act(unfinished)
		var after time.Duration
		for ; after == 0 && now.Sub(start) < time.Hour; now = now.Add(time.Second) {
			if len(unfinished.Overdue()) > 0 {
				after = now.Sub(start)
			}
		}
		if after != tc.after {
			t.Errorf("%s: overdue after %s, want %s", name, after, tc.after)
		}
	}
}
