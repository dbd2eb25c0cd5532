package review_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/review"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The Pod was scheduled at second 100. The key user has changed at 50, host at 100, and password at 200. The template reads only user.
func TestWhichChangeAPodIsComparedWith(t *testing.T) {
	type check = review.PodCheck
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
		want       review.PodState
		unaffected bool
	}{
		"unmanaged, and newer than its key": {reads: "user", want: review.UpToDate},
		"unmanaged, and older":              {reads: "password", want: review.PossiblyOld},
		"KICK finds it stale":               {reads: "user", edits: edits{checkedAt(200), stale}, want: review.PossiblyOld},
		"but not for the named key":         {reads: "user", edits: edits{checkedAt(200), stale, only("user")}, want: review.UpToDate},
		"it reads no named key":             {reads: "password", edits: edits{only("user")}, want: review.UpToDate, unaffected: true},
		"KICK has checked other keys":       {reads: "password", edits: edits{checkedAt(50)}, want: review.PossiblyOld},
		"KICK's proof covers its key":       {reads: "password", edits: edits{checkedAt(200)}, want: review.UpToDate},
		"adoption trusts the change":        {reads: "password", edits: edits{checkedAt(200), trusted}, want: review.Assumed},
		"it trusts an earlier one":          {reads: "password", edits: edits{checkedAt(50), trusted}, want: review.PossiblyOld},
		"its key is gone":                   {reads: "user", edits: edits{func(c *check) { c.ValuesRead = true }}, want: review.Deleted},
		"an unseen write in its second":     {reads: "host", edits: edits{func(c *check) { c.Record = &sourcerecord.Record{CreatedAt: second(0), FirstReadAt: second(100)} }}, want: review.Assumed},
	} {
		pod := &freshness.Pod{
			ScheduledAt: second(100), SourceRefs: []sourceref.Reference{reading(tc.reads)}, Starts: freshness.ContainerStarts{"app": {First: second(101)}},
		}
		c := check{Use: review.PodUse{Pod: pod, Strict: true}, Source: db, Template: reading("user"), Observe: observe}
		for _, edit := range tc.edits {
			edit(&c)
		}
		if got, unaffected := c.Result(); got.State != tc.want || unaffected != tc.unaffected {
			t.Errorf("%s: got %+v, unaffected %t", name, got, unaffected)
		}
	}
}
