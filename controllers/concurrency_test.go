package controllers

import (
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestStampsThatWereRefusedAreWrittenWithinTheLimit(t *testing.T) {
	all := []string{"a", "b", "c"}
	s := newFixture(t, 1, all...)
	s.change()
	s.advance(time.Minute)
	s.failBefore = failEach(toStamp, errForbidden)
	for _, name := range all {
		s.decide(name)
		if got := s.decide(name); got != v1alpha1.ReasonRestartDenied {
			t.Fatalf("%s: %s", name, got)
		}
	}
	s.failBefore = noError
	s.advance(2 * time.Minute)
	for _, name := range all {
		s.decide(name)
	}
	if got := s.stamped(all...); len(got) != 1 {
		t.Errorf("%v restart at the same time, and the limit is 1", got)
	}
}

// Where KICK lacks a right the workloads wait, and hold up no other.
func TestAWorkloadWhoseReconcilesFailBlocksNoOther(t *testing.T) {
	for name, tc := range map[string]struct {
		refused string
		before  []string // get a pass while all is permitted
	}{
		"its status cannot be written":             {toRecord, nil},
		"its Pods cannot be listed when it is due": {toListPods, []string{"first", "lost", "next"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, 1, "first", "lost", "next")
			s.change()
			s.advance(time.Minute)
			for _, name := range tc.before {
				s.decide(name)
			}
			s.advance(2 * time.Minute) // A restart then lists the Pods again.
			s.failBefore = func(what, name string) error {
				if what == tc.refused && name == "lost" {
					return errForbidden
				}
				return nil
			}
			if slices.Contains(tc.before, "first") {
				gone := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "first"}}
				s.must(s.client.Delete(t.Context(), gone))
				if err := s.try("first"); err != nil { // Its slot is free.
					t.Fatal(err)
				}
			}
			failed := false
			for range 3 {
				failed = s.try("lost") != nil || failed
				s.decide("next")
			}
			if !failed {
				t.Fatal("no pass failed")
			}
			if len(s.stamped("next")) == 0 {
				t.Errorf("it waits because of %s", s.decide("next"))
			}
		})
	}
}

// A workload leaves a policy while it restarts, by its labels. The limit of that policy then has room for the next one, at once.
func TestARestartThatLeavesAPolicyFreesItsSlot(t *testing.T) {
	s := newFixture(t, 0, "first", "next")
	limited := get(s, "all", &v1alpha1.KickPolicy{})
	limited.Spec.Restart.MaxConcurrent = new(int32(1))
	limited.Spec.Discovery.WorkloadSelector.MatchExpressions = []metav1.LabelSelectorRequirement{
		{Key: "canary", Operator: metav1.LabelSelectorOpDoesNotExist},
	}
	s.must(s.client.Update(t.Context(), limited))
	s.change()
	s.advance(time.Minute)
	s.decide("first")
	if got := s.decide("next"); got != v1alpha1.ReasonConcurrencyLimit {
		t.Fatalf("the next one: %s", got)
	}
	woken := queueOf(s, s.Restarts)
	first := s.deployment("first")
	first.Labels = map[string]string{"canary": "true"}
	s.must(s.client.Update(t.Context(), first))
	first.Status.UpdatedReplicas = 0
	s.must(s.client.Status().Update(t.Context(), first))
	s.advance(10 * time.Second)
	if got := s.decide("first"); got != v1alpha1.ReasonRollingOut {
		t.Fatalf("the first one: %s", got)
	}
	if woken.Len() != 1 {
		t.Fatalf("%d workloads are queued, want the next one", woken.Len())
	}
	if s.decide("next"); len(s.stamped("next")) == 0 {
		t.Error("the next one waits on")
	}
}

func TestASlotIsReleasedOnlyAfterTheEndOfItsRestartIsStored(t *testing.T) {
	s := newFixture(t, 1, "first", "next")
	s.change()
	s.advance(time.Minute)
	s.decide("first")
	s.rollOut("first")
	s.advance(10 * time.Second)
	s.failBefore = failEach(toRecord, errForbidden)
	if s.try("first") == nil {
		t.Fatal("the end was stored")
	}
	s.failBefore = noError
	if got := s.decide("next"); got != v1alpha1.ReasonConcurrencyLimit {
		t.Errorf("while the first request still shows its restart: %s", got)
	}
	s.decide("first")
	if got := s.decide("next"); got != v1alpha1.ReasonRollingOut {
		t.Errorf("after the first request has ended: %s", got)
	}
}
