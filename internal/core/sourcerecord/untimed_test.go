package sourcerecord_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestAChangeAfterTheLastTimestampCountsForEveryKey(t *testing.T) {
	written := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	later := written.Add(time.Second)
	for name, tc := range map[string]struct {
		keys     map[string][]byte
		known    time.Time
		isSecret bool
		want     time.Time
		emptied  bool
	}{
		"the request knows no change":         {keys: map[string][]byte{}, isSecret: true, want: written},
		"it knows the write with a timestamp": {keys: map[string][]byte{}, known: later.Add(-time.Microsecond), isSecret: true, want: written},
		"a key is left":                       {keys: map[string][]byte{"a": {1}}, known: later, isSecret: true, want: later},
		"no key is left in a Secret":          {keys: map[string][]byte{}, known: later, isSecret: true, want: later, emptied: true},
		"no key is left in a ConfigMap":       {keys: map[string][]byte{}, known: later, want: later},
	} {
		first, _ := sourcerecord.Observe(nil, sourcerecord.SourceState{LastWrite: written, Keys: tc.keys}, later.Add(time.Hour))
		got := first.WithUntimedChange(tc.known, tc.isSecret)
		if !got.ChangedAt.Equal(tc.want) || got.Emptied != tc.emptied {
			t.Errorf("%s: changed at %s, emptied %t", name, got.ChangedAt, got.Emptied)
		}
		if at, _ := got.ChangeTimesFor(sourceref.Reference{Keys: []string{"removed"}}); at.Equal(later) != tc.want.Equal(later) {
			t.Errorf("%s: a removed key changed at %s", name, at)
		}
		if !first.OnlyFirstRead() {
			t.Errorf("%s: the ledger's record was modified", name)
		}
	}
}

func TestAKeyKeepsItsLikelyTimeWhenAnotherKeyChanges(t *testing.T) {
	version := func(number string, written time.Duration, keys map[string][]byte) sourcerecord.SourceState {
		state := sourceState(number, number, at(written))
		state.Keys = keys
		return state
	}
	record, _ := sourcerecord.Observe(nil, version("10", 0, map[string][]byte{"old": {1}, "other": {1}}), at(0))
	if got := record.LikelyTimeOf(record.ChangedAt); !got.Equal(at(0)) {
		t.Errorf("the first read is likely of %s", got)
	}
	readAt := at(time.Hour)
	record, _ = sourcerecord.Observe(&record, version("20", time.Minute, map[string][]byte{"new": {1}, "other": {1}}), readAt)
	record, _ = sourcerecord.Observe(&record, version("30", 2*time.Hour, map[string][]byte{"new": {1}, "other": {2}}), at(2*time.Hour+time.Millisecond))
	if got := record.LikelyTimeOf(readAt); !got.Equal(at(time.Minute + time.Second - sourcerecord.Precision)) {
		t.Errorf("the renamed key is likely of %s", got)
	}
	if got := record.LikelyTimeOf(record.ChangedAt); !got.Equal(record.ChangedAt) {
		t.Errorf("the change at %s is likely of %s", record.ChangedAt, got)
	}
}
