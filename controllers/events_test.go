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

// kicked counts the events of restarts since it was last asked.
func (s *fixture) kicked() int {
	number := 0
	for {
		select {
		case told := <-s.recorder.Events:
			if strings.Contains(told, " Kicked ") {
				number++
			}
		default:
			return number
		}
	}
}

// restarts reads the metric kick_restarts_total by outcome.
func (s *fixture) restarts() map[string]float64 {
	s.t.Helper()
	return counters.ByOutcome(s.t, s.registry, "kick_restarts_total")
}

func TestEachRestartIsReportedWhenStampsAreRemovedAtOnce(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	written := 0
	kicked := 0
	for range 12 {
		s.decide("web")
		if present := s.deployment("web"); present.Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation] != "" {
			written++
			delete(present.Spec.Template.Annotations, v1alpha1.RestartedAtAnnotation)
			s.must(s.client.Update(t.Context(), present))
			s.decide("web")
		}
		kicked += s.kicked()
		s.advance(50 * time.Second)
	}
	if written < 2 || written != kicked {
		t.Errorf("%d stamps, %d events", written, kicked)
	}
}

// The process dies right after the stamp, and the Secret changes again before another one leads.
func TestARestartOfAFormerLeaderIsReportedDespiteANewChange(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	s.decide("web")
	kicked := s.kicked()
	s.rollOut("web")
	s.advance(20 * time.Second)
	s.becomeLeader(0)
	s.change()
	s.advance(11 * time.Minute)
	for range 3 {
		s.decide("web")
		kicked += s.kicked()
		s.advance(10 * time.Second)
	}
	if kicked != 2 {
		t.Errorf("%d events of 2 restarts", kicked)
	}
}

func TestAStampWhoseResponseIsLostCounts(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	s.failAfter = failEach(toStamp, context.DeadlineExceeded)
	if err := s.try("web"); err == nil {
		t.Fatal("the answer was not lost")
	}
	s.rollOut("web")
	s.advance(10 * time.Second)
	s.decide("web")
	if got := s.restarts(); got[report.OutcomeStamped] != 1 || got[report.OutcomeSucceeded] != 1 {
		t.Errorf("restarts by outcome: %v", got)
	}
}

// The API server is slow: it stores what becomes of a restart, and its answer comes too late.
func TestARestartIsReportedWhenStatusUpdateResponsesAreLost(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	s.decide("web")
	s.rollOut("web")
	s.advance(10 * time.Second)
	s.failAfter = failEach(toRecord, apierrors.NewTimeoutError("request did not complete within the allotted timeout", 0))
	for range 3 {
		_ = s.try("web")
		s.advance(time.Second)
	}
	if kicked, got := s.kicked(), s.restarts(); kicked != 1 || got[report.OutcomeStamped] != 1 || got[report.OutcomeSucceeded] != 1 {
		t.Errorf("one restart is told %d times and counted as %v", kicked, got)
	}
}

func TestPolicyTransitionsEmitEvents(t *testing.T) {
	s := newFixture(t, 0)
	name := types.NamespacedName{Namespace: "shop", Name: "all"}
	for _, cron := range []string{"0 2 * * *", "nonsense", "nonsense", "0 2 * * *", "0 2 29 2 *"} {
		present := &v1alpha1.KickPolicy{}
		s.must(s.client.Get(t.Context(), name, present))
		present.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: cron, Duration: "1h"}}
		s.must(s.client.Update(t.Context(), present))
		if _, err := s.Policies.Reconciler.Reconcile(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	close(s.recorder.Events)
	var told []string
	for event := range s.recorder.Events {
		what, _, _ := strings.Cut(event, ": ")
		told = append(told, what)
	}
	want := []string{"Warning PolicyMoved ScheduleInvalid", "Normal PolicyMoved Succeeded", "Normal PolicyMoved NeverOpens"}
	if diff := cmp.Diff(want, told); diff != "" {
		t.Errorf("told (-want +got):\n%s", diff)
	}
}

// A tool removes the stamp, and puts it back just before it is written again.
func TestARestartWhoseStampIsRestoredIsReportedOnce(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	s.decide("web")
	set := func(stamp string) {
		present := s.deployment("web")
		present.Spec.Template.Annotations = map[string]string{v1alpha1.RestartedAtAnnotation: stamp}
		if stamp == "" {
			present.Spec.Template.Annotations = nil
		}
		s.must(s.client.Update(t.Context(), present))
	}
	first := s.deployment("web").Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation]
	set("")
	s.advance(5 * time.Second)
	s.decide("web")
	s.advance(10 * time.Second)
	s.failBefore = func(what, _ string) error {
		if what != toStamp {
			return nil
		}
		set(first)
		return apierrors.NewConflict(schema.GroupResource{Group: "apps", Resource: "deployments"}, "web", errors.New("moved"))
	}
	if s.decide("web"); s.calls[toStamp] != 2 {
		t.Fatal("the race was not lost")
	}
	s.failBefore = noError
	for range 3 {
		s.advance(time.Second)
		s.decide("web")
	}
	if kicked, counted := s.kicked(), s.restarts()[report.OutcomeStamped]; kicked != 1 || counted != 1 {
		t.Errorf("one restart is told %d times and counted %v times", kicked, counted)
	}
}

func TestARestartIsRecordedAndReportedAsSoonAsItsStampIsWritten(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	if got, kicked := s.decide("web"), s.kicked(); got != v1alpha1.ReasonRollingOut || kicked != 1 {
		t.Fatalf("after the stamp: %s, with %d events", got, kicked)
	}
	if restart := get(s, "deployment-web", &v1alpha1.KickRequest{}).Status.CurrentRollout; !restart.Issued || !restart.StartedAt.Time.Equal(s.clock.Now()) {
		t.Errorf("on record: %+v", restart)
	}
}
