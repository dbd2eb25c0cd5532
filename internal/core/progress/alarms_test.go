package progress

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestANewPodMayExitOnItsWayToBecomingReadyOnceAnotherIsReady(t *testing.T) {
	for name, tc := range map[string]struct {
		age, otherTook  time.Duration
		otherRevision   string
		wasReady, alarm bool
	}{
		"it has just started":       {age: 5 * time.Second, otherRevision: "web-2"},
		"only an old Pod is ready":  {age: 5 * time.Second, otherRevision: "web-1", alarm: true},
		"it was ready before":       {age: 5 * time.Second, otherRevision: "web-2", wasReady: true, alarm: true},
		"it does not recover":       {age: time.Minute, otherRevision: "web-2", alarm: true},
		"the other was as slow":     {age: time.Minute, otherRevision: "web-2", otherTook: time.Minute},
		"half the deadline is over": {age: deadline / 2, otherRevision: "web-2", otherTook: deadline, alarm: true},
	} {
		pod := notReadyPod("web-b", "web-2", freshness.Health{Crashing: true, StartedAt: ago(tc.age)})
		pod.ScheduledAt = ago(tc.age)
		pod.NotReadySince = ago(tc.age)
		if tc.wasReady {
			pod.NotReadySince = noon
		}
		other := freshness.Pod{ScheduledAt: ago(time.Hour), StableSince: ago(time.Hour - tc.otherTook)}
		other.Origin.Controller = tc.otherRevision
		if got := newRollout(other, pod).Readiness(Restart{}).Crashing(); got != tc.alarm {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestAPodIsOverdueAfterAWholeDeadline(t *testing.T) {
	unreadyFor := func(d time.Duration, health freshness.Health) freshness.Pod {
		pod := notReadyPod("web-0", "web-2", health)
		pod.CreatedAt = ago(time.Hour)
		pod.NotReadySince = ago(d)
		return pod
	}
	terminatingFor := func(d time.Duration) freshness.Pod {
		return freshness.Pod{Name: "web-0", StableIdentity: "web-0", GracePeriodEnd: ago(d)}
	}
	for name, tc := range map[string]struct {
		pod     freshness.Pod
		overdue bool
	}{
		"it may still become ready":   {unreadyFor(deadline-time.Second, freshness.Health{}), false},
		"it has had its time":         {unreadyFor(deadline, freshness.Health{}), true},
		"it is ready between crashes": {unreadyFor(time.Second, freshness.Health{Crashing: true}), true},
		"it may still terminate":      {terminatingFor(deadline - time.Second), false},
		"it does not terminate":       {terminatingFor(deadline), true},
	} {
		if got := newRollout(tc.pod).Readiness(Restart{}).OverduePod() != nil; got != tc.overdue {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
