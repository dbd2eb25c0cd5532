package sourcerecord_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

func TestASyncedSecretUsesItsCreationTimeUntilItChanges(t *testing.T) {
	created := time.Date(2026, 8, 6, 8, 0, 0, 0, time.UTC)
	state := sourcerecord.SourceState{SyncedByCSI: true, CreatedAt: created, LastWrite: created.Add(time.Hour), Fingerprint: []byte("A")}
	record, _ := sourcerecord.Observe(nil, state, state.LastWrite)
	if !record.ChangedAt.Equal(created) || !record.LastWrite.Equal(state.LastWrite) {
		t.Errorf("the first record is %+v", record)
	}
	state.Fingerprint = []byte("B")
	state.LastWrite = state.LastWrite.Add(time.Minute)
	if record, _ = sourcerecord.Observe(&record, state, state.LastWrite); record.ChangedAt.Before(state.LastWrite) {
		t.Errorf("the change time is %s", record.ChangedAt)
	}
}

func TestARevertReportsOlderContentAndFlapping(t *testing.T) {
	for _, tc := range []struct {
		contents                  string
		interval                  time.Duration
		reverted, older, flapping bool
	}{
		{"AB", time.Minute, false, false, false},
		{"ABA", time.Minute, true, true, false},
		{"ABAB", time.Minute, true, false, false},
		{"ABABA", time.Minute, true, true, true},
		{"ABABA", time.Hour, true, true, false},
		{"ABABAC", time.Minute, false, false, false},
		{"XYABABABABABAB", time.Minute, true, false, true},
		{"ABCABCABCABCA", time.Minute, true, true, true},
		{"ABCABCABCABC", time.Minute, true, false, true},
	} {
		var record *sourcerecord.Record
		now := time.Date(2026, 8, 6, 8, 0, 0, 0, time.UTC)
		for _, content := range []byte(tc.contents) {
			now = now.Add(tc.interval)
			next, _ := sourcerecord.Observe(record, sourcerecord.SourceState{LastWrite: now, Fingerprint: []byte{content}}, now)
			record = &next
		}
		if got, reverted := record.Revert(); reverted != tc.reverted || got.ToOlderContent != tc.older || got.Flapping != tc.flapping {
			t.Errorf("%s, %s apart: %+v, %t", tc.contents, tc.interval, got, reverted)
		}
	}
}
