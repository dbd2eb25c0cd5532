package judge

import (
	"slices"
	"testing"
)

func TestSafeAdviceNamesANeighbourThatCrashes(t *testing.T) {
	neighbour := onTimeReader(20, "db", "2")
	neighbour.Pods[0].Broken = true
	neighbour.Pods[0].Crashed = true
	subject := onTimeReader(0, "db", "1")
	subject.Pods[0].Ready = true
	for name, tc := range map[string]struct {
		hasCanaries bool
		named       []Danger
		objects     bool
	}{
		"as a failure":                        {false, []Danger{Failure}, false},
		"not at all":                          {false, nil, true},
		"as a canary that the policy lacks":   {false, []Danger{Canary}, true},
		"as a canary, under two leaders":      {true, []Danger{Canary}, false},
		"as a failure, under two leaders":     {true, []Danger{Failure}, false},
		"not at all, though it may be canary": {true, nil, true},
	} {
		trace := &Trace{
			Policies: []Policy{{}},
			Writes:   []Write{onTimeWrite(-10, "mail", "1"), onTimeWrite(-10, "db", "1"), onTimeWrite(10, "db", "2")},
			Questions: []Question{{
				At: onTimeMinute(30), Workload: subject, Others: []Subject{{Workload: neighbour}},
				HasCanaries: tc.hasCanaries,
				Advice:      []Advice{{Command: Explain, Overrides: true, Named: tc.named}},
			}},
		}
		if broken := trace.safeAdvice(); len(broken) == 0 && slices.Contains(tc.named, Canary) {
			t.Errorf("%s: the judge takes a neighbour for the canary that KICK has never restarted", name)
		}
		trace.Patches = []Patch{{At: onTimeMinute(19), Workload: neighbour}}
		if broken := trace.safeAdvice(); (len(broken) > 0) != tc.objects {
			t.Errorf("%s: the judge says %q, want an objection: %t", name, broken, tc.objects)
		}
	}
}
