package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// expectLoopToStop plays a program that writes its Secret some time after the last old Pod is gone, for example once it leads. Its Pods
// take turns with the given startup times.
func (s *scenario) expectLoopToStop(lag time.Duration, startups ...time.Duration) {
	s.runSinglePod(0)
	s.w.Timing.Startup = startups[0]
	last := s.w.Live()[0]
	s.rotate("2")
	for end := s.c.Now.Add(2*time.Hour + 12*lag); s.c.Now.Before(end) && s.restarts() <= 12; s.c.Advance(time.Second) {
		if pods := s.w.Live(); len(pods) == 1 && pods[0].Ready && pods[0] != last {
			last = pods[0]
			s.w.Timing.Startup = startups[s.restarts()%len(startups)]
			s.c.Advance(lag)
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-of-" + last.Name})
		}
	}
	s.expectStalled(v1alpha1.ReasonRestartLoop, "secret/db")
}

func TestALoopStopsIfThePodsStartSlowlyOrWriteLate(t *testing.T) {
	for _, startup := range []time.Duration{time.Second, 20 * time.Second, time.Minute} {
		for _, lag := range []time.Duration{0, 5 * time.Second, 15 * time.Second, time.Minute, 4 * time.Minute, 30 * time.Minute} {
			t.Run(fmt.Sprint(startup, ",", lag), func(t *testing.T) {
				newScenario(t, v1alpha1.Deployment, 1).withDefaults().expectLoopToStop(lag, startup)
			})
		}
	}
}

func TestALoopStopsIfThePodsStartUnevenly(t *testing.T) {
	for _, lag := range []time.Duration{10 * time.Second, 2 * time.Minute} {
		t.Run(lag.String(), func(t *testing.T) {
			newScenario(t, v1alpha1.Deployment, 1).withDefaults().expectLoopToStop(lag, 20*time.Second, 45*time.Second, 31*time.Second)
		})
	}
}

func TestALoopStopsBehindACanary(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1).withDefaults().asFollower()
	s.runSinglePod(0)
	last := s.w.Live()[0]
	s.rotate("2")
	for end := s.c.Now.Add(2 * time.Hour); s.c.Now.Before(end); s.c.Advance(time.Second) {
		if pods := s.w.Live(); len(pods) == 1 && pods[0].Ready && pods[0] != last {
			last = pods[0]
			s.c.Advance(15 * time.Second)
			s.c.Write(simulator.DB, map[string]string{"a": fmt.Sprint(simulator.ContentMark, "-at-", s.c.Now.Unix())})
		}
	}
	if s.restarts() > 24 || !s.stalled() {
		t.Errorf("%d restarts, and then %s", s.restarts(), s.c.DescribeRequest(s.w))
	}
}

func TestARegularRotationIsNeverHeldForLong(t *testing.T) {
	for _, period := range []time.Duration{time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, time.Hour} {
		t.Run(period.String(), func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1).withDefaults().withLeader()
			s.forbidAlarms()
			for n := range 25 {
				s.rotate(fmt.Sprint(n + 2))
				s.c.Advance(50 * time.Second)
				s.expectRestarts(n + 1)
				s.c.Advance(period - 50*time.Second + time.Duration(n*n%7)*time.Second) // No clock is exact.
			}
		})
	}
}
