package podreport_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

func second(n int64) time.Time { return time.Unix(1e9+n, 0) }

func TestWhatIsKnownOfTheLastChangeOfASource(t *testing.T) {
	type facts = podreport.SourceFacts
	type edits = []func(*facts)
	noRecord := func(f *facts) { f.Record = nil }
	firstRead := func(f *facts) { f.Record.FirstReadAt = f.Record.ChangedAt }
	noTimestamp := func(f *facts) { f.HasTimestamp = false }
	noData := func(f *facts) { f.Record.Keys = nil }
	newVersion := func(f *facts) { f.Current.ResourceVersion = "8" }
	newTimestamp := func(f *facts) { f.Current.LastWrite = second(200) }
	stopped := func(f *facts) { f.KickReady = false }
	unfollowed := func(f *facts) { f.Followed = false }
	byValue := func(f *facts) { f.ByValue = true }
	immutable := func(f *facts) { f.Immutable = true }
	for name, tc := range map[string]struct {
		edits edits
		want  string
	}{
		"KICK saw the change":             {nil, "changed"},
		"KICK found it at its first read": {edits{firstRead}, "written"},
		"no record":                       {edits{noRecord}, "written"},
		"the webhook does not answer":     {edits{noRecord, func(f *facts) { f.Asked = true }}, "assumed written"},
		"a request names a later change":  {edits{noRecord, func(f *facts) { f.ReportedChange = second(150) }}, "changed untimed"},
		"the source is missing":           {edits{func(f *facts) { f.Missing = true }}, ""},
		"its kind is forbidden":           {edits{func(f *facts) { f.Forbidden = true }}, "unknown"},
		"only the webhook could tell":     {edits{func(f *facts) { f.OnlyFromWebhook = true }}, "unknown unread"},
		"its timestamps were stripped":    {edits{firstRead, noTimestamp}, "unknown"},
		"it has no data":                  {edits{firstRead, noTimestamp, noData}, "written"},
		"the same, without a record":      {edits{noTimestamp, noRecord}, "unknown"},
		"KICK has yet to read a write":    {edits{newVersion}, "changed unknown unread"},
		"that write is not awaited":       {edits{newVersion, func(f *facts) { f.Awaited = "7" }}, "changed"},
		"KICK is down":                    {edits{newVersion, stopped}, "outdated unknown unread written"},
		"KICK no longer follows it":       {edits{newVersion, unfollowed}, "assumed outdated written"},
		"the write has a timestamp":       {edits{newVersion, unfollowed, newTimestamp}, "outdated written"},
		"a key is gone too":               {edits{newVersion, unfollowed, newTimestamp, func(f *facts) { f.LostKey = true }}, "assumed outdated written"},
		"the values settle the doubt":     {edits{newVersion, byValue}, "outdated written"},
		"it is immutable":                 {edits{byValue, immutable}, "changed"},
		"immutable, without a record":     {edits{byValue, immutable, noRecord}, "assumed cached written"},
	} {
		f := facts{
			Current: sourcerecord.SourceVersion{ResourceVersion: "7", LastWrite: second(100)}, HasTimestamp: true,
			Record:   &sourcerecord.Record{ResourceVersion: "7", LastWrite: second(100), ChangedAt: second(100), Keys: sourcerecord.Keys{{Name: "a"}}},
			Followed: true, KickReady: true, KickSwitchedOn: true,
		}
		for _, edit := range tc.edits {
			edit(&f)
		}
		last := f.LastChange()
		words := map[string]bool{
			"changed": !last.ChangedAt.IsZero(), "written": !last.WrittenAt.IsZero(), "untimed": !last.Untimed.IsZero(), "outdated": last.Outdated,
			"unknown": last.UnknownReason != "", "assumed": last.AssumedReason != "", "unread": last.UnreadReason != "", "cached": last.MayBeCached,
		}
		maps.DeleteFunc(words, func(_ string, applies bool) bool { return !applies })
		if got := strings.Join(slices.Sorted(maps.Keys(words)), " "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
