package judge

import (
	"testing"
	"time"
)

func onTimeMinute(n int) time.Time { return time.Unix(1e9, 0).Add(time.Duration(n) * time.Minute) }

func onTimeWrite(minute int, source, value string) Write {
	return Write{At: onTimeMinute(minute), Source: source, Content: Content{"a": value}}
}

// onTimeReader has one Pod, which has read a value of a source and the first value of the source mail.
func onTimeReader(scheduled int, source, value string) Workload {
	uses := []Use{{Source: source}, {Source: "mail"}}
	reads := []Read{{uses[0], Content{"a": value}}, {uses[1], Content{"a": "1"}}}
	return Workload{Name: source, Uses: uses, Pods: []Pod{{ScheduledAt: onTimeMinute(scheduled), Reads: reads}}}
}

func TestOnTimeSparesOnlyACopyWhoseTrialWasCutShort(t *testing.T) {
	passing := func(minute int, value string) func(*Trace) {
		return func(t *Trace) {
			t.Completions = []Completion{{At: onTimeMinute(minute), Workload: onTimeReader(11, "staging", value), OfTrial: true}}
		}
	}
	untried := func(canaryCopy, laterValue string) func(*Trace) {
		return func(t *Trace) {
			t.Patches = nil
			t.Policies[0].CanaryCopy = canaryCopy
			t.Writes[2].Content["a"] = laterValue
		}
	}
	for name, tc := range map[string]struct {
		edit    func(*Trace)
		objects bool
	}{
		"the canary's copy changes during the trial": {func(*Trace) {}, false},
		"the canary passes after that change":        {passing(21, "2"), false},
		"the canary had passed with other content":   {passing(19, "1"), false},
		"the canary had passed":                      {passing(19, "2"), true},
		"no canary has restarted":                    {func(t *Trace) { t.Patches = nil }, true},
		"the canary restarts after that change":      {func(t *Trace) { t.Patches[0].At = onTimeMinute(21) }, true},
		"the canary's copy keeps the content":        {func(t *Trace) { t.Writes[2].Content["a"] = "2" }, true},
		"the canary's copy returns to the content":   {func(t *Trace) { t.Writes[3] = onTimeWrite(30, "staging", "2") }, true},
		"the waiting copy is updated too":            {func(t *Trace) { t.Writes[3] = onTimeWrite(30, "prod", "3") }, true},
		"the Pod lacks only another source":          {func(t *Trace) { t.Calms[0].After[0] = onTimeReader(25, "prod", "2") }, true},
		"the policy's copy changes untried":          {untried("staging", "3"), false},
		"the policy's copy keeps the content":        {untried("staging", "2"), true},
		"the policy names the waiting copy":          {untried("prod", "3"), true},
		"the source is not shared":                   {func(t *Trace) { t.Policies[0].Shared = false }, true},
		"the policy has no canary":                   {func(t *Trace) { t.Policies[0].Canary = false }, true},
	} {
		trace := &Trace{
			Policies: []Policy{{Canary: true, Shared: true}},
			Writes: []Write{
				onTimeWrite(10, "staging", "2"), onTimeWrite(10, "prod", "2"), onTimeWrite(20, "staging", "3"), onTimeWrite(30, "mail", "new"),
			},
			Patches: []Patch{{At: onTimeMinute(11), Workload: onTimeReader(0, "staging", "1")}},
			Calms:   []Calm{{From: onTimeMinute(60), After: []Workload{onTimeReader(0, "prod", "1")}}},
		}
		tc.edit(trace)
		if broken := trace.onTime(); (len(broken) > 0) != tc.objects {
			t.Errorf("%s: the judge says %q, want an objection: %t", name, broken, tc.objects)
		}
	}
}
