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
