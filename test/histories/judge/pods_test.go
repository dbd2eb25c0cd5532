package judge

import "testing"

func TestADeadNodeExcusesNoPodThatHadCrashed(t *testing.T) {
	for _, crashed := range []bool{true, false} {
		replacement := Pod{UID: "new", ScheduledAt: second(1), Broken: true, NodeDown: true, Crashed: crashed}
		trace := &Trace{
			Patches:     []Patch{{At: second(0), Name: "web", Pods: []Pod{{UID: "old", Ready: true}}}},
			Completions: []Completion{{At: second(100), Name: "web", Pods: []Pod{replacement}}},
		}
		if broken := trace.soundPods(); len(broken) > 0 != crashed {
			t.Errorf("crashed %t: the judge says %q", crashed, broken)
		}
	}
}
