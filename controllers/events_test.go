package controllers

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/internal/testing/counters"
)

// kicked counts the events of restarts since the last call.
func (f *fixture) kicked() int {
	number := 0
	for {
		select {
		case emitted := <-f.recorder.Events:
			if strings.Contains(emitted, " Kicked ") {
				number++
			}
		default:
			return number
		}
	}
}

// restarts reads the metric kick_restarts_total by outcome.
func (f *fixture) restarts() map[string]float64 {
	f.t.Helper()
	return counters.ByOutcome(f.t, f.registry, "kick_restarts_total")
}

func TestEachRestartIsReportedWhenStampsAreRemovedAtOnce(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	written := 0
	kicked := 0
	for range 12 {
		f.decide("web")
		if current := f.deployment("web"); current.Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation] != "" {
			written++
			delete(current.Spec.Template.Annotations, v1alpha1.RestartedAtAnnotation)
			f.must(f.client.Update(t.Context(), current))
			f.decide("web")
		}
		kicked += f.kicked()
		f.advance(50 * time.Second)
	}
	if written < 2 || written != kicked {
		t.Errorf("%d stamps, %d events", written, kicked)
	}
}

// The process dies right after the stamp, and the Secret changes again before another process becomes the leader.
func TestARestartOfAFormerLeaderIsReportedDespiteANewChange(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	f.decide("web")
	kicked := f.kicked()
	f.rollOut("web")
	f.advance(20 * time.Second)
	f.becomeLeader(0)
	f.change()
	f.advance(11 * time.Minute)
	for range 3 {
		f.decide("web")
		kicked += f.kicked()
		f.advance(10 * time.Second)
	}
	if kicked != 2 {
		t.Errorf("%d events of 2 restarts", kicked)
	}
}

func TestAStampWhoseResponseIsLostCounts(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	f.failAfter = failEach(toStamp, context.DeadlineExceeded)
	if err := f.try("web"); err == nil {
		t.Fatal("the response was not lost")
	}
	f.rollOut("web")
	f.advance(10 * time.Second)
	f.decide("web")
	if got := f.restarts(); got[report.OutcomeStamped] != 1 || got[report.OutcomeSucceeded] != 1 {
		t.Errorf("restarts by outcome: %v", got)
	}
}

// The API server is slow: it stores the status of a restart, and its response comes too late.
func TestARestartIsReportedWhenStatusUpdateResponsesAreLost(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	f.decide("web")
	f.rollOut("web")
	f.advance(10 * time.Second)
	f.failAfter = failEach(toRecord, apierrors.NewTimeoutError("request did not complete within the allotted timeout", 0))
	for range 3 {
		_ = f.try("web")
		f.advance(time.Second)
	}
	kicked := f.kicked()
	if got := f.restarts(); kicked != 1 || got[report.OutcomeStamped] != 1 || got[report.OutcomeSucceeded] != 1 {
		t.Errorf("one restart is reported %d times and counted as %v", kicked, got)
	}
}

func TestPolicyTransitionsEmitEvents(t *testing.T) {
	f := newFixture(t, 0)
	name := types.NamespacedName{Namespace: "shop", Name: "all"}
	for _, cron := range []string{"0 2 * * *", "nonsense", "nonsense", "0 2 * * *", "0 2 29 2 *"} {
		current := &v1alpha1.KickPolicy{}
		f.must(f.client.Get(t.Context(), name, current))
		current.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: cron, Duration: "1h"}}
		f.must(f.client.Update(t.Context(), current))
		if _, err := f.Policies.Reconciler.Reconcile(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	close(f.recorder.Events)
	var emitted []string
	for event := range f.recorder.Events {
		what, _, _ := strings.Cut(event, ": ")
		emitted = append(emitted, what)
	}
	want := []string{"Warning PolicyMoved ScheduleInvalid", "Normal PolicyMoved Succeeded", "Normal PolicyMoved NeverOpens"}
	if diff := cmp.Diff(want, emitted); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

// A tool removes the stamp, and puts it back just before it is written again.
func TestARestartWhoseStampIsRestoredIsReportedOnce(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	f.decide("web")
	set := func(stamp string) {
		current := f.deployment("web")
		current.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: stamp}
		if stamp == "" {
			current.Spec.Template.Annotations = nil
		} else {
			current.Generation++ // A rollout begins, and the fake API server counts no generations.
		}
		f.must(f.client.Update(t.Context(), current))
	}
	first := f.deployment("web").Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation]
	set("")
	f.advance(5 * time.Second)
	f.decide("web")
	f.advance(10 * time.Second)
	f.failBefore = func(what, _ string) error {
		if what != toStamp {
			return nil
		}
		set(first)
		return apierrors.NewConflict(schema.GroupResource{Group: "apps", Resource: "deployments"}, "web", errors.New("moved"))
	}
	if f.decide("web"); f.calls[toStamp] != 2 {
		t.Fatal("the race was not lost")
	}
	f.failBefore = noError
	for range 3 {
		f.advance(time.Second)
		f.decide("web")
	}
	kicked := f.kicked()
	if counted := f.restarts()[report.OutcomeStamped]; kicked != 1 || counted != 1 {
		t.Errorf("one restart is reported %d times and counted %v times", kicked, counted)
	}
}

func TestARestartIsRecordedAndReportedAsSoonAsItsStampIsWritten(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	got := f.decide("web")
	if kicked := f.kicked(); got != v1alpha1.ReasonRollingOut || kicked != 1 {
		t.Fatalf("after the stamp: %s, with %d events", got, kicked)
	}
	if restart := get(f, "deployment-web", &v1alpha1.KickRequest{}).Status.CurrentRollout; !restart.Issued || !restart.StartedAt.Time.Equal(f.clock.Now()) {
		t.Errorf("on record: %+v", restart)
	}
}
