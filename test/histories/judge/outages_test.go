package judge

import (
	"testing"
	"time"
)

func TestNoSilentOutageChecksBothDirections(t *testing.T) {
	now := onTimeMinute(60)
	old := now.Add(-30 * time.Minute)
	crashing := Pod{CreatedAt: old, ScheduledAt: old, Crashed: true}
	starting := Pod{CreatedAt: now.Add(-time.Minute), ScheduledAt: now.Add(-time.Minute)}
	for name, tc := range map[string]struct {
		pod              Pod
		reported, broken bool
	}{
		"an outage is reported":       {crashing, true, false},
		"an outage is hidden":         {crashing, false, true},
		"a healthy start is reported": {starting, true, true},
		"a healthy start is not":      {starting, false, false},
	} {
		web := Subject{Name: "web", WantsPods: true, Pods: []Pod{tc.pod}, Namespace: "shop"}
		asked := Trace{Questions: []Question{{At: now, Subject: web, Reports: []Report{{Command: "status", Down: tc.reported}}}}}
		scraped := Trace{Scrapes: []Scrape{{At: now, All: []Subject{web}, Down: map[string]int{"shop": map[bool]int{true: 1}[tc.reported]}}}}
		for _, trace := range []*Trace{&asked, &scraped} {
			if got := trace.noSilentOutage(); (got != nil) != tc.broken {
				t.Errorf("%s: got %q", name, got)
			}
		}
	}
}
