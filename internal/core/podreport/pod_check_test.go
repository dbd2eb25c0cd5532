package podreport_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The Pod was scheduled at second 100. The key user has changed at 50, host at 100, and password at 200. The template reads only user.
func TestWhichChangeAPodIsComparedWith(t *testing.T) {
	type check = podreport.PodCheck
	type edits = []func(*check)
	db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
	reading := func(keys ...string) sourceref.Reference {
		return sourceref.Reference{Source: db, Keys: keys, RequiredKeys: keys, Readers: []sourceref.Reader{{Container: "app"}}}
	}
	observe := func(reference sourceref.Reference) *assess.Observed {
		var last int64
		for _, key := range reference.Keys {
			last = max(last, map[string]int64{"user": 50, "host": 100, "password": 200}[key])
		}
		return &assess.Observed{Changes: freshness.Changes{db: second(last)}}
	}
	checkedAt := func(n int64) func(*check) {
		return func(c *check) { c.OfWorkload = &freshness.ChangeResult{ChangedAt: second(n)} }
	}
	only := func(key string) func(*check) { return func(c *check) { c.Keys = []string{key} } }
	stale := func(c *check) { c.Use.Stale = true }
	trusted := func(c *check) { c.Use.Trusted = true }
	for name, tc := range map[string]struct {
		reads      string
		edits      edits
		want       podreport.PodState
		unaffected bool
	}{
		"unmanaged, and newer than its key": {reads: "user", want: podreport.UpToDate},
		"unmanaged, and older":              {reads: "password", want: podreport.PossiblyOld},
		"KICK finds it stale":               {reads: "user", edits: edits{checkedAt(200), stale}, want: podreport.PossiblyOld},
		"but not for the named key":         {reads: "user", edits: edits{checkedAt(200), stale, only("user")}, want: podreport.UpToDate},
		"it reads no named key":             {reads: "password", edits: edits{only("user")}, want: podreport.UpToDate, unaffected: true},
		"KICK has checked other keys":       {reads: "password", edits: edits{checkedAt(50)}, want: podreport.PossiblyOld},
		"KICK's proof covers its key":       {reads: "password", edits: edits{checkedAt(200)}, want: podreport.UpToDate},
		"adoption trusts the change":        {reads: "password", edits: edits{checkedAt(200), trusted}, want: podreport.Assumed},
		"it trusts an earlier one":          {reads: "password", edits: edits{checkedAt(50), trusted}, want: podreport.PossiblyOld},
		"its key is gone":                   {reads: "user", edits: edits{func(c *check) { c.ValuesRead = true }}, want: podreport.Deleted},
		"an unseen write in its second":     {reads: "host", edits: edits{func(c *check) { c.Record = &sourcerecord.Record{CreatedAt: second(0), FirstReadAt: second(100)} }}, want: podreport.Assumed},
	} {
		pod := &freshness.Pod{
			ScheduledAt: second(100), SourceRefs: []sourceref.Reference{reading(tc.reads)}, Starts: freshness.ContainerStarts{"app": {First: second(101)}},
		}
		c := check{Use: podreport.PodUse{Pod: pod, Strict: true}, Source: db, Template: reading("user"), Observe: observe}
		for _, edit := range tc.edits {
			edit(&c)
		}
		if got, unaffected := c.Result(); got.State != tc.want || unaffected != tc.unaffected {
			t.Errorf("%s: got %+v, unaffected %t", name, got, unaffected)
		}
	}
}
