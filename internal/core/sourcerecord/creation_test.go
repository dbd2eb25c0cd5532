package sourcerecord_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// sourceHistory is a source that KICK reads after each of its writes, a minute apart.
type sourceHistory struct {
	record  *sourcerecord.Record
	created time.Time
	writes  int
}

func (h sourceHistory) write(immutable bool, keys map[string]string) sourceHistory {
	h.writes++
	now := at(time.Duration(h.writes) * time.Minute)
	if h.created.IsZero() {
		h.created = now
	}
	seen := sourceState(fmt.Sprint(h.writes), fmt.Sprint(immutable, keys), now)
	seen.PreviousVersion = fmt.Sprint(h.writes - 1)
	seen.CreatedAt = h.created
	seen.Immutable = immutable
	seen.Keys = map[string][]byte{}
	for name, value := range keys {
		seen.Keys[name] = []byte(value)
	}
	next, _ := sourcerecord.Observe(h.record, seen, now.Add(time.Millisecond))
	h.record = &next
	return h
}

func (h sourceHistory) with(keys map[string]string) sourceHistory { return h.write(false, keys) }

func (h sourceHistory) immutable(value string) sourceHistory {
	return h.write(true, map[string]string{"a": value})
}

func (h sourceHistory) mutable(value string) sourceHistory {
	return h.with(map[string]string{"a": value})
}

// skipped is a write that KICK does not read.
func (h sourceHistory) skipped() sourceHistory {
	h.writes++
	return h
}

func (h sourceHistory) deleted() sourceHistory {
	h.created = time.Time{}
	return h
}

// fromOlderRelease drops the field that older releases did not record.
func (h sourceHistory) fromOlderRelease() sourceHistory {
	h.record.Immutable = false
	return h
}

func TestAKeyCountsAsCreatedOnlyWithItsFirstValue(t *testing.T) {
	both := map[string]string{"a": "1", "b": "1"}
	for name, tc := range map[string]struct {
		history sourceHistory
		want    *sourcerecord.Creation
	}{
		"it was created with its source":                 {sourceHistory{}.with(both), &sourcerecord.Creation{Source: true}},
		"it was added":                                   {sourceHistory{}.mutable("1").with(both), &sourcerecord.Creation{Keys: []string{"b"}}},
		"it filled an empty one":                         {sourceHistory{}.with(nil).mutable("1"), &sourcerecord.Creation{Keys: []string{"a"}}},
		"it was added after a version that KICK skipped": {sourceHistory{}.mutable("1").skipped().with(both), nil},
		"it was added and changed":                       {sourceHistory{}.with(nil).mutable("1").mutable("2"), nil},
		"another key changed then":                       {sourceHistory{}.mutable("0").with(map[string]string{"a": "0", "b": "1"}).with(both), nil},
		"it was removed, and back":                       {sourceHistory{}.with(both).mutable("1").with(both), nil},
	} {
		if diff := cmp.Diff(tc.want, tc.history.record.CreationAt(tc.history.record.ChangedAt)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestARecreatedImmutableSourceIsDetected(t *testing.T) {
	for name, tc := range map[string]struct {
		history sourceHistory
		want    bool
	}{
		"immutable from the start":         {sourceHistory{}.immutable("1"), false},
		"labelled":                         {sourceHistory{}.immutable("1").immutable("1"), false},
		"made immutable later":             {sourceHistory{}.mutable("1").immutable("1"), false},
		"mutable, and recreated":           {sourceHistory{}.mutable("1").deleted().mutable("2"), false},
		"recreated as it was":              {sourceHistory{}.immutable("1").deleted().immutable("1"), false},
		"recreated with another value":     {sourceHistory{}.immutable("1").deleted().immutable("2"), true},
		"recreated mutable":                {sourceHistory{}.immutable("1").deleted().mutable("1"), true},
		"recreated mutable, then changed":  {sourceHistory{}.immutable("1").deleted().mutable("2").mutable("3"), true},
		"recorded before that was tracked": {sourceHistory{}.immutable("1").fromOlderRelease().deleted().immutable("2"), true},
	} {
		if got := tc.history.record.ImmutableRecreated; got != tc.want {
			t.Errorf("%s: recreated %t, want %t", name, got, tc.want)
		}
	}
}

func TestAKeyIsRevertedIndependentlyOfOtherKeys(t *testing.T) {
	minute := func(n int) time.Time { return at(time.Duration(n) * time.Minute) }
	values := func(a, b string) map[string]string { return map[string]string{"a": a, "b": b} }
	source := sourceHistory{}.with(values("1", "1")).with(values("1", "2")).with(values("2", "2")).with(values("1", "2"))
	rotated := sourceHistory{}.with(values("1", "1")).with(values("2", "2")).with(values("1", "3"))
	added := sourceHistory{}.mutable("1").with(values("1", "1")).mutable("1")
	second := minute(2).Add(time.Millisecond)
	for name, tc := range map[string]struct {
		history sourceHistory
		keys    []string
		want    []sourcerecord.Span
	}{
		"one key":                          {source, []string{"a"}, []sourcerecord.Span{{Since: minute(1), Until: minute(3)}}},
		"two keys":                         {source, []string{"a", "b"}, []sourcerecord.Span{{Since: second, Until: minute(3)}}},
		"beside a key that changed again":  {rotated, []string{"a"}, []sourcerecord.Span{{Since: minute(1), Until: minute(2)}}},
		"with the key that changed again":  {rotated, []string{"a", "b"}, nil},
		"a key that was added and removed": {added, []string{"b"}, []sourcerecord.Span{{Since: minute(1), Until: minute(2)}}},
		"beside a key that never existed":  {rotated, []string{"a", "c"}, []sourcerecord.Span{{Since: minute(1), Until: minute(2)}}},
	} {
		if diff := cmp.Diff(tc.want, tc.history.record.SameContentPeriods(sourceref.Reference{Keys: tc.keys}), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestOnlyASecretThatHadItsRequiredKeysIsEmptied(t *testing.T) {
	for before, want := range map[string]bool{"cert": true, "blank": false} {
		record := sourceHistory{}.with(map[string]string{"tls.crt": before, "ca.crt": "1"}).record
		empty := sourceState("9", "empty", at(time.Hour))
		empty.Empty = true
		empty.RequiredKeys = []string{"tls.crt"}
		empty.Keys = map[string][]byte{"tls.crt": []byte("blank"), "ca.crt": []byte("2")}
		if next, _ := sourcerecord.Observe(record, empty, at(time.Hour)); next.Emptied != want {
			t.Errorf("after %s: emptied %t", before, next.Emptied)
		}
	}
}

func TestAnImmutableSourceThatIsReplacedWithinASecondIsDetected(t *testing.T) {
	record := existingRecord()
	record.Immutable = true
	if next, _ := sourcerecord.Observe(record, sourceState("2", "new", noon), noon); !next.ImmutableRecreated {
		t.Error("the recreation is not detected")
	}
}

func TestACreationIsObservedOnlySoonAndWithoutALaterWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		written, read time.Duration
		want          bool
	}{
		"read at once":  {0, time.Second, true},
		"read late":     {0, time.Minute, false},
		"written again": {time.Second, 2 * time.Second, false},
	} {
		state := sourceState("1", "first", at(tc.written))
		state.CreatedAt = noon
		state.PolicyExisted = true
		if record, _ := sourcerecord.Observe(nil, state, at(tc.read)); record.CreationObserved != tc.want {
			t.Errorf("%s: observed %t", name, record.CreationObserved)
		}
	}
}

func TestWhichReferencesACreationUnblocks(t *testing.T) {
	for name, tc := range map[string]struct {
		creation  sourcerecord.Creation
		reference sourceref.Reference
		want      bool
	}{
		"a required source":          {sourcerecord.Creation{Source: true}, sourceref.Reference{Required: true}, true},
		"an optional source":         {sourcerecord.Creation{Source: true}, sourceref.Reference{}, false},
		"a required key":             {sourcerecord.Creation{Keys: []string{"a"}}, sourceref.Reference{RequiredKeys: []string{"a"}}, true},
		"a key of a required source": {sourcerecord.Creation{Keys: []string{"a"}}, sourceref.Reference{Required: true}, false},
	} {
		if got := tc.creation.Unblocks(tc.reference); got != tc.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
