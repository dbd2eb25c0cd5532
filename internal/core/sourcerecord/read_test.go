package sourcerecord_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

func TestWhetherKICKHasReadAWrite(t *testing.T) {
	written := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	type input = sourcerecord.ReadInput
	for name, tc := range map[string]struct {
		edit func(*input)
		want sourcerecord.ReadStatus
	}{
		"a write that changed no timestamp": {func(*input) {}, sourcerecord.NotRecorded},
		"no record":                         {func(in *input) { in.Recorded = sourcerecord.SourceVersion{} }, sourcerecord.NeverRead},
		"the record has that version":       {func(in *input) { in.Recorded.ResourceVersion = "30" }, sourcerecord.WriteRead},
		"the record has a later version":    {func(in *input) { in.Recorded.ResourceVersion = "100" }, sourcerecord.WriteRead},
		"KICK does not watch the source":    {func(in *input) { in.Watched = false }, sourcerecord.NotWatched},
		"an owner of content wrote":         {func(in *input) { in.Current.LastWrite = written }, sourcerecord.NotRecorded},
		"the record has a version of another cluster": {
			func(in *input) {
				in.Recorded.ResourceVersion = "900"
				in.Current.LastWrite = written
			},
			sourcerecord.NotRecorded,
		},
		"the record has the awaited version, and lacks a later write": {
			func(in *input) {
				in.Awaited = "20"
				in.Current.LastWrite = written
			},
			sourcerecord.WriteRead,
		},
	} {
		in := input{
			Current:  sourcerecord.SourceVersion{ResourceVersion: "30", LastWrite: written.Add(-time.Hour)},
			Recorded: sourcerecord.SourceVersion{ResourceVersion: "20", LastWrite: written.Add(-time.Hour)},
			Watched:  true,
		}
		tc.edit(&in)
		if got := sourcerecord.CheckRead(in); got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}
