package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func (w *fixture) expectReported(want bool) {
	w.t.Helper()
	if w.decide(); w.status.WaitReported != want {
		w.t.Errorf("waitReported is %v after %v", !want, w.steps)
	}
}

func TestAWaitWithoutAKnownEndIsReportedOnceItIsLong(t *testing.T) {
	w := newFixture(t)
	w.manage(true)
	if step := w.decide(); !step.ReportAt.Equal(w.now.Add(3 * time.Minute)) {
		t.Errorf("the next check is at %s", step.ReportAt)
	}
	w.advance(179)
	w.expectReported(false)
	w.advance(1)
	w.expectReported(true)

	w.manage(false)
	w.facts.Missing = []string{"the Secret tls"}
	w.expectReported(true) // Another reason is the same wait.

	w.facts.Missing = nil
	w.kick()
	w.expectReported(false)
}

func TestAWaitThatEndsLateIsReportedAtOnce(t *testing.T) {
	for quiet, want := range map[time.Duration]bool{time.Minute: false, time.Hour: true} {
		w := newFixture(t)
		length := &v1alpha1.Duration{Duration: quiet}
		w.manage(false, v1alpha1.Restart{QuietPeriod: length, MaxQuiet: length})
		w.expectReported(want)
	}
}

func TestAWaitForARolloutIsReportedOnlyIfAPodIsStale(t *testing.T) {
	for scheduled, want := range map[float64]bool{1: true, 61: false} {
		w := newFixture(t)
		w.facts.Rollout = rollout.State{Message: "rolling"}
		w.startPods(scheduled)
		w.expectReported(false)
		w.advance(200)
		w.expectReported(want)
	}
}
