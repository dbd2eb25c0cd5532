package judge

import (
	"testing"
	"time"
)

// recreatedSource has a canary that stays ready with the content "tried". The source is then given each of some contents, of which nil
// deletes it, before a second workload restarts.
func recreatedSource(contents ...Content) *Trace {
	use := Use{Source: "settings"}
	old := Content{"a": "old"}
	tried := Content{"a": "tried"}
	stale := func(name string) Workload {
		return Workload{Name: name, Uses: []Use{use}, Pods: []Pod{{Reads: []Read{{use, old}}}}}
	}
	trace := &Trace{
		Lag:      3 * time.Second,
		Policies: []Policy{{Canary: true, Soak: time.Minute}},
		Writes:   []Write{{At: second(-100), Source: use.Source, Content: old}, {At: second(0), Source: use.Source, Content: tried}},
		Serving:  []*Serving{{Workload: "canary", From: second(10), Reads: []Read{{use, tried}}}},
		Patches:  []Patch{{At: second(110), Workload: stale("first")}, {At: second(120), Workload: stale("second")}},
	}
	for i, content := range contents {
		trace.Writes = append(trace.Writes, Write{At: second(100 + i), Source: use.Source, Content: content})
	}
	return trace
}

func TestACanaryCountsForARecreatedSourceOnlyWithTheSameContent(t *testing.T) {
	tried := Content{"a": "tried"}
	other := Content{"a": "other"}
	for name, tc := range map[string]struct {
		contents []Content
		objects  bool
	}{
		"the same content":         {[]Content{nil, tried}, false},
		"the same content twice":   {[]Content{nil, tried, nil, tried}, false},
		"another value":            {[]Content{nil, other}, true},
		"a further key":            {[]Content{nil, {"a": "tried", "b": "new"}}, true},
		"other content in between": {[]Content{nil, other, nil, tried}, true},
	} {
		if broken := recreatedSource(tc.contents...).canary(); len(broken) > 0 != tc.objects {
			t.Errorf("%s: the judge says %q", name, broken)
		}
	}
}

func TestRecreatingASourceDoesNotReplaceTheSoakTime(t *testing.T) {
	trace := recreatedSource(nil, Content{"a": "tried"})
	trace.Serving[0].Until = second(20)
	if len(trace.canary()) == 0 {
		t.Error("the judge accepts a canary that was ready for ten seconds")
	}
}
