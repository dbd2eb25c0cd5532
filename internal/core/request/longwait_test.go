package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func (f *fixture) expectReported(want bool) {
	f.t.Helper()
	if f.decide(); f.status.WaitReported != want {
		f.t.Errorf("waitReported is %v after %v", !want, f.steps)
	}
}

func TestAWaitWithoutAKnownEndIsReportedOnceItIsLong(t *testing.T) {
	f := newFixture(t)
	f.manage(true)
	if step := f.decide(); !step.ReportAt.Equal(f.now.Add(3 * time.Minute)) {
		t.Errorf("the next check is at %s", step.ReportAt)
	}
	f.advance(179)
	f.expectReported(false)
	f.advance(1)
	f.expectReported(true)

	f.manage(false)
	f.facts.Missing = []string{"secret/tls"}
	f.expectReported(true) // Another reason is the same wait.

	f.facts.Missing = nil
	f.kick()
	f.expectReported(false)
}

func TestAWaitThatEndsLateIsReportedAtOnce(t *testing.T) {
	for quiet, want := range map[time.Duration]bool{time.Minute: false, time.Hour: true} {
		f := newFixture(t)
		length := &v1alpha1.Duration{Duration: quiet}
		f.manage(false, v1alpha1.Restart{QuietPeriod: length, MaxQuiet: length})
		f.expectReported(want)
	}
}

func TestAWaitForARolloutIsReportedOnlyIfAPodIsStale(t *testing.T) {
	for scheduled, want := range map[float64]bool{1: true, 61: false} {
		f := newFixture(t)
		f.facts.Rollout = rollout.State{Message: "rolling"}
		f.startPods(scheduled)
		f.expectReported(false)
		f.advance(200)
		f.expectReported(want)
	}
}
