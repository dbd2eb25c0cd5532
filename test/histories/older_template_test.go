package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// keepingOldPods are the ways in which Pods of an older template outlast a deploy.
var keepingOldPods = map[string]struct {
	kind         v1alpha1.WorkloadKind
	keep, finish func(*scenario)
}{
	"paused":   {v1alpha1.Deployment, func(s *scenario) { s.setPaused(true) }, func(s *scenario) { s.setPaused(false) }},
	"stuck":    {v1alpha1.Deployment, func(s *scenario) { s.w.Timing.Pull = 2 * time.Hour }, func(s *scenario) { s.w.Timing = simulator.FastTiming }},
	"OnDelete": {v1alpha1.StatefulSet, editingSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true }), (*scenario).replaceOutdated},
}

func TestTheSpecOfAnOlderPodDecidesWhetherItIsStale(t *testing.T) {
	for how, tc := range keepingOldPods {
		for name, play := range map[string]struct {
			oldLayout     int
			withoutSource bool
			a             string
			stale         bool
		}{
			"its own key changes":          {oldLayout: simulator.ReadsKeyA, a: "2", stale: true},
			"no Pod reads that key":        {oldLayout: simulator.MayReadKeyB, a: "2"},
			"it starts without the source": {oldLayout: simulator.MayReadKeyB, withoutSource: true, a: "1", stale: true},
		} {
			t.Run(how+"/"+name, func(t *testing.T) {
				s := newScenario(t, tc.kind, 1).withDefaults()
				s.writeKeys("1", "1")
				s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
				s.c.Advance(time.Minute)
				s.runSinglePod(play.oldLayout)
				if play.withoutSource {
					s.c.Remove(simulator.DB)
					s.c.Advance(10 * time.Second)
					s.replacePod(time.Minute)
				}
				tc.keep(s)
				s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = simulator.ReadsKeyB })
				s.c.Advance(time.Minute)
				s.writeKeys(play.a, "1")
				s.c.Advance(5 * time.Minute)
				if open := hasUnfinishedRequest(s.w); open != play.stale {
					t.Errorf("%s\nthe request: %s", s.c.RecentLog(), s.c.DescribeRequest(s.w))
				}
				tc.finish(s)
				s.c.Advance(3 * time.Hour)
				s.expectFresh()
				if hasUnfinishedRequest(s.w) {
					t.Errorf("in the end: %s", s.c.DescribeRequest(s.w))
				}
			})
		}
	}
}

func TestARequestAtTheGateWaitsForATerminatingPodOfAnOlderTemplate(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults()
	s.writeKeys("1", "1")
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
	s.c.Advance(time.Minute)
	s.runSinglePod(simulator.ReadsKeyA)
	s.suspend(true)
	s.w.Timing.Pull = 3 * time.Minute
	s.w.Timing.Stop = 20 * time.Minute
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = simulator.ReadsKeyB })
	s.c.Advance(time.Minute)
	s.writeKeys("2", "1")
	s.c.Advance(5 * time.Minute)
	s.suspend(false)
	s.c.Advance(time.Minute)
	if len(s.w.Pods) == len(s.w.Live()) || !hasUnfinishedRequest(s.w) {
		t.Errorf("%s\nwant a terminating Pod and an open request: %s", s.c.RecentLog(), s.c.DescribeRequest(s.w))
	}
	s.w.FinishTerminations()
	s.c.Advance(time.Hour)
	s.expectFresh()
	if hasUnfinishedRequest(s.w) {
		t.Errorf("in the end: %s", s.c.DescribeRequest(s.w))
	}
}
