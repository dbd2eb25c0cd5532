package sourcerecord_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func at(offset time.Duration) time.Time { return noon.Add(offset) }

// existingRecord is a record of content "old", written by the server at noon and changed then.
func existingRecord() *sourcerecord.Record {
	return &sourcerecord.Record{
		ResourceVersion: "1", ChangedAt: noon, LastWrite: noon,
		Fingerprint: []byte("old"), KeyID: "k", Encoding: fingerprint.Encoding,
	}
}

func sourceState(version, content string, lastWrite time.Time) sourcerecord.SourceState {
	return sourcerecord.SourceState{ResourceVersion: version, Fingerprint: []byte(content), LastWrite: lastWrite, KeyID: "k"}
}

func TestObserve(t *testing.T) {
	otherKey := existingRecord()
	otherKey.KeyID = "lost"
	damaged := existingRecord()
	damaged.KeyID = "lost"
	damaged.LastWrite = at(24 * 365 * time.Hour)
	otherEncoding := existingRecord()
	otherEncoding.Encoding = fingerprint.Encoding - 1
	cases := map[string]struct {
		record    *sourcerecord.Record
		state     sourcerecord.SourceState
		now       time.Time
		want      sourcerecord.Result
		changedAt time.Time
		pending   bool
	}{
		"a first read uses the server's last write, however long ago": {
			record: nil, state: sourceState("1", "old", noon), now: at(time.Hour),
			want: sourcerecord.Baseline, changedAt: noon, pending: true,
		},
		"nothing changed": {
			record: existingRecord(), state: sourceState("1", "old", noon), now: at(time.Hour),
			want: sourcerecord.NoChange, changedAt: noon,
		},
		"only metadata changed": {
			record: existingRecord(), state: sourceState("2", "old", at(time.Minute)), now: at(time.Minute),
			want: sourcerecord.MetaOnly, changedAt: noon,
		},
		"a change seen at once gets the time of the observation": {
			record: existingRecord(), state: sourceState("2", "new", at(time.Minute)), now: at(time.Minute + 300*time.Millisecond),
			want: sourcerecord.ContentChanged, changedAt: at(time.Minute + 300*time.Millisecond), pending: true,
		},
		"a change seen late gets the end of the server's second": {
			record: existingRecord(), state: sourceState("2", "new", at(time.Minute)), now: at(time.Hour),
			want: sourcerecord.ContentChanged, changedAt: at(time.Minute + time.Second - time.Microsecond), pending: true,
		},
		"a clock that has not reached the server's second does not tell when in it the change came": {
			record: existingRecord(), state: sourceState("2", "new", at(time.Minute)), now: at(time.Minute - 300*time.Millisecond),
			want: sourcerecord.ContentChanged, changedAt: at(time.Minute + time.Second - time.Microsecond), pending: true,
		},
		"nor does one that stands at the beginning of that second": {
			record: existingRecord(), state: sourceState("2", "new", at(time.Minute)), now: at(time.Minute),
			want: sourcerecord.ContentChanged, changedAt: at(time.Minute + time.Second - time.Microsecond), pending: true,
		},
		"a removed key, which updates no timestamp, gets the time of the observation": {
			record: existingRecord(), state: sourceState("2", "less", noon), now: at(time.Hour),
			want: sourcerecord.ContentChanged, changedAt: at(time.Hour), pending: true,
		},
		"a second write within one second comes after the first": {
			record: existingRecord(), state: sourceState("2", "new", noon), now: at(-time.Second),
			want: sourcerecord.ContentChanged, changedAt: at(time.Microsecond), pending: true,
		},
		"stripped managedFields do not make a change older": {
			record: existingRecord(), state: sourceState("2", "new", at(-24*time.Hour)), now: at(time.Hour),
			want: sourcerecord.ContentChanged, changedAt: at(time.Hour), pending: true,
		},
		"change times are truncated to what the API stores": {
			record: existingRecord(), state: sourceState("2", "less", noon), now: at(time.Hour + 1234*time.Nanosecond),
			want: sourcerecord.ContentChanged, changedAt: at(time.Hour + time.Microsecond), pending: true,
		},
		"a record under a lost key is rebased without telling the consumers": {
			record: otherKey, state: sourceState("1", "x", noon), now: at(time.Hour),
			want: sourcerecord.Rebased, changedAt: noon,
		},
		"a record under a lost key of a source written since is delivered at the server's timestamp": {
			record: otherKey, state: sourceState("2", "x", at(time.Minute)), now: at(time.Hour),
			want: sourcerecord.Rebased, changedAt: at(time.Minute), pending: true,
		},
		"a last write in the future, under a lost key, does not hide a real write": {
			record: damaged, state: sourceState("2", "x", at(time.Minute)), now: at(time.Hour),
			want: sourcerecord.Rebased, changedAt: at(time.Minute), pending: true,
		},
		"a record of another encoding is rebased": {
			record: otherEncoding, state: sourceState("1", "x", noon), now: at(time.Hour),
			want: sourcerecord.Rebased, changedAt: noon,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			got, result := sourcerecord.Observe(tc.record, tc.state, tc.now)
			if result != tc.want {
				t.Errorf("result %s, want %s", result, tc.want)
			}
			if diff := cmp.Diff(tc.changedAt, got.ChangedAt); diff != "" {
				t.Errorf("change time (-want +got):\n%s", diff)
			}
			if got.Pending != tc.pending {
				t.Errorf("pending %v, want %v", got.Pending, tc.pending)
			}
			if got.ResourceVersion != tc.state.ResourceVersion || !bytes.Equal(got.Fingerprint, tc.state.Fingerprint) {
				t.Errorf("the record does not hold what was seen: %+v", got)
			}
		})
	}
}

// A metadata-only write updates the server's timestamp. If the record did not follow, a later removal of a key would get that timestamp,
// which is too early, and the change would be lost.
func TestAKeyRemovedAfterAMetadataWriteDoesNotUseItsTimestamp(t *testing.T) {
	touched, _ := sourcerecord.Observe(existingRecord(), sourceState("2", "old", at(time.Minute)), at(time.Minute))
	removed, result := sourcerecord.Observe(&touched, sourceState("3", "less", at(time.Minute)), at(time.Hour))
	if result != sourcerecord.ContentChanged || !removed.ChangedAt.Equal(at(time.Hour)) {
		t.Errorf("%s at %s, want ContentChanged at %s", result, removed.ChangedAt, at(time.Hour))
	}
}

// Whatever the clocks do, change times of one source only go forward, and a change with a timestamp lies in that second unless the previous
// change time is later.
func TestChangeTimesNeverGoBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		record := *existingRecord()
		for range rapid.IntRange(1, 10).Draw(t, "writes") {
			lastWrite := at(time.Duration(rapid.IntRange(-5, 60).Draw(t, "lastWrite")) * time.Second)
			now := at(time.Duration(rapid.Int64Range(int64(-time.Minute), int64(time.Minute)).Draw(t, "now")))
			content := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "content")
			next, result := sourcerecord.Observe(&record, sourceState("v", content, lastWrite), now)
			if result == sourcerecord.ContentChanged && !next.ChangedAt.After(record.ChangedAt) {
				t.Fatalf("changed at %s after %s", next.ChangedAt, record.ChangedAt)
			}
			if result != sourcerecord.ContentChanged && !next.ChangedAt.Equal(record.ChangedAt) {
				t.Fatalf("%s moved the change time", result)
			}
			if next.LastWrite.Before(record.LastWrite) {
				t.Fatalf("the last write went back")
			}
			record = next
		}
	})
}

// A Pod waits for a source that does not exist. One that is deleted and recreated may have changed while a Pod was starting.
func TestASourceCountsAsCreatedOnce(t *testing.T) {
	created := func(version, content string, at time.Time) sourcerecord.SourceState {
		s := sourceState(version, content, at)
		s.CreatedAt = at
		return s
	}
	first, _ := sourcerecord.Observe(nil, created("1", "old", noon), at(time.Minute))
	touched := sourceState("2", "old", at(time.Minute))
	touched.CreatedAt = noon
	same, _ := sourcerecord.Observe(&first, touched, at(time.Minute))
	recreated, _ := sourcerecord.Observe(&first, created("3", "new", at(time.Hour)), at(time.Hour+time.Second/2))
	written := sourceState("1", "old", at(time.Minute))
	written.CreatedAt = noon
	late, _ := sourcerecord.Observe(nil, written, at(time.Hour))
	previous := first
	changed := recreated
	previous.CreatedAt = time.Time{}
	changed.CreatedAt = time.Time{}
	for name, tc := range map[string]struct {
		record sourcerecord.Record
		want   bool
	}{
		"seen for the first time":                  {first, true},
		"seen again, with another label":           {same, true},
		"deleted and recreated with other content": {recreated, false},
		"seen for the first time after a write":    {late, false},
		"on record since before that was kept":     {previous, true},
		"changed on such a record":                 {changed, false},
	} {
		if got := tc.record.CreationAt(tc.record.ChangedAt) != nil; got != tc.want {
			t.Errorf("%s: counts as created: %v, want %v", name, got, tc.want)
		}
	}
}

// Older releases recorded no fingerprint for an emptied Secret.
func TestAnEmptiedSecretWithoutAFingerprintChangesOnlyWhenItIsFilled(t *testing.T) {
	for name, tc := range map[string]struct {
		fingerprint    string
		emptied, empty bool
		want           sourcerecord.Result
	}{
		"still empty":                 {"", true, true, sourcerecord.MetaOnly},
		"filled":                      {"", true, false, sourcerecord.ContentChanged},
		"other keys of a blank one":   {"old", true, true, sourcerecord.ContentChanged},
		"a record without any digest": {"", false, true, sourcerecord.ContentChanged},
	} {
		record := existingRecord()
		record.Fingerprint = []byte(tc.fingerprint)
		record.Emptied = tc.emptied
		state := sourceState("2", "new", at(time.Minute))
		state.Empty = tc.empty
		if _, got := sourcerecord.Observe(record, state, at(time.Minute)); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}

func TestTheResultOfSeveralVersionsIsThatOfTheLastChange(t *testing.T) {
	first, _ := sourcerecord.Observe(nil, sourceState("10", "a", at(0)), at(0))
	for want, states := range map[sourcerecord.Result][]sourcerecord.SourceState{
		sourcerecord.NoChange:       {sourceState("10", "a", at(0))},
		sourcerecord.MetaOnly:       {sourceState("11", "a", at(0))},
		sourcerecord.ContentChanged: {sourceState("11", "a", at(time.Second)), sourceState("12", "b", at(time.Minute))},
	} {
		_, got := sourcerecord.ObserveAll(&first, states, at(time.Hour))
		if got != want || got.ContentIsNew() != (want == sourcerecord.ContentChanged) {
			t.Errorf("%s, want %s; new content: %t", got, want, got.ContentIsNew())
		}
	}
}
