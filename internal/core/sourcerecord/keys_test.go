package sourcerecord_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// content is a source with one-letter values: "a1 b2" holds a=1 and b=2.
func content(t *testing.T, version string, second int, pairs ...string) sourcerecord.SourceState {
	t.Helper()
	keys := map[string][]byte{}
	for _, pair := range pairs {
		keys[pair[:1]] = []byte(pair[1:])
	}
	return sourcerecord.SourceState{
		ResourceVersion: version, Fingerprint: fmt.Append(nil, pairs), KeyID: "k", Keys: keys,
		LastWrite: at(time.Duration(second) * time.Second),
	}
}

func consuming(keys ...string) sourceref.Reference {
	return sourceref.Reference{Keys: keys, RequiredKeys: keys}
}

// delay is from a write to its observation.
const delay = time.Millisecond

// recordOf observes states one after the other.
func recordOf(states ...sourcerecord.SourceState) sourcerecord.Record {
	var record *sourcerecord.Record
	for _, s := range states {
		next, _ := sourcerecord.Observe(record, s, s.LastWrite.Add(delay))
		record = &next
	}
	return *record
}

func TestAConsumerOfSomeKeysSeesTheirChangesAlone(t *testing.T) {
	record := recordOf(
		content(t, "1", 0, "a1", "b1", "c1"),
		content(t, "2", 10, "a1", "b2", "c1"), // b changes
		content(t, "3", 20, "a1", "b2"),       // c is removed
		content(t, "4", 30, "a1", "b2", "d1"), // d is added
	)
	for name, tc := range map[string]struct {
		reference sourceref.Reference
		want      time.Duration
		keys      map[string]time.Time
	}{
		"an unchanged key":      {consuming("a"), 0, map[string]time.Time{"a": at(0)}},
		"a changed key":         {consuming("b"), 10*time.Second + delay, map[string]time.Time{"b": at(10*time.Second + delay)}},
		"a removed key":         {consuming("c"), 20*time.Second + delay, map[string]time.Time{"c": at(20*time.Second + delay)}},
		"an added key":          {consuming("d"), 30*time.Second + delay, map[string]time.Time{"d": at(30*time.Second + delay)}},
		"the latest of two":     {consuming("a", "b"), 10*time.Second + delay, map[string]time.Time{"a": at(0), "b": at(10*time.Second + delay)}},
		"the source as a whole": {sourceref.Reference{AllKeys: true}, 30*time.Second + delay, nil},
	} {
		t.Run(name, func(t *testing.T) {
			changedAt, keys := record.ChangeTimesFor(tc.reference)
			if !changedAt.Equal(at(tc.want)) {
				t.Errorf("changed at %s, want %s", changedAt, at(tc.want))
			}
			if diff := cmp.Diff(tc.keys, keys); diff != "" {
				t.Errorf("keys (-want +got):\n%s", diff)
			}
		})
	}
	if changedAt, _ := record.ChangeTimesFor(consuming("never")); !changedAt.IsZero() {
		t.Errorf("a key that never was changed at %s", changedAt)
	}
}

func TestMissingKeyNamesTheFirstRequiredKeyThatIsMissing(t *testing.T) {
	record := recordOf(content(t, "1", 0, "a1", "b1"), content(t, "2", 10, "a1"))
	for want, reference := range map[string]sourceref.Reference{
		"":      consuming("a"),
		"b":     consuming("a", "b"),
		"never": consuming("never"),
	} {
		if got := record.MissingKey(reference); got != want {
			t.Errorf("missing key %q, want %q", got, want)
		}
	}
	if got := record.MissingKey(sourceref.Reference{Keys: []string{"b"}}); got != "" {
		t.Errorf("missing key %q, which is optional", got)
	}
}

// More keys than are recorded one by one count as one.
func TestEveryChangeOfASourceOfVeryManyKeysCounts(t *testing.T) {
	many := content(t, "2", 10, "a2")
	many.Keys = nil
	record := recordOf(content(t, "1", 0, "a1"), many)
	if changedAt, keys := record.ChangeTimesFor(consuming("a")); !changedAt.Equal(at(10*time.Second+delay)) || keys != nil {
		t.Errorf("changed at %s, keys %v", changedAt, keys)
	}
	if missing := record.MissingKey(consuming("b")); missing != "" {
		t.Errorf("missing key %q, which cannot be known", missing)
	}
}

// A lost fingerprint key must not look like a change of every key: that would restart every consumer.
func TestARebasedRecordKeepsTheTimesOfItsKeys(t *testing.T) {
	record := recordOf(content(t, "1", 0, "a1", "b1"), content(t, "2", 10, "a1", "b2"))
	record.KeyID = "lost"
	same := content(t, "2", 10, "a1", "b2")
	rebased, result := sourcerecord.Observe(&record, same, at(time.Hour))
	if changedAt, _ := rebased.ChangeTimesFor(consuming("a")); result != sourcerecord.Rebased || !changedAt.Equal(at(0)) {
		t.Errorf("%s: a changed at %s", result, changedAt)
	}
	written, _ := sourcerecord.Observe(&record, content(t, "3", 60, "a2", "b2"), at(time.Hour))
	if changedAt, _ := written.ChangeTimesFor(consuming("a")); !changedAt.Equal(at(time.Minute)) {
		t.Errorf("written since, and a changed at %s", changedAt)
	}
}

func TestTheMemoryOfRemovedKeysIsBounded(t *testing.T) {
	var record *sourcerecord.Record
	for round := range 4 {
		keys := map[string][]byte{}
		for i := range fingerprint.MaxKeys {
			keys[fmt.Sprintf("%d-%d", round, i)] = []byte("x")
		}
		s := sourcerecord.SourceState{ResourceVersion: fmt.Sprint(round), Fingerprint: fmt.Append(nil, round), KeyID: "k", Keys: keys,
			LastWrite: at(time.Duration(round) * time.Minute)}
		next, _ := sourcerecord.Observe(record, s, s.LastWrite.Add(delay))
		record = &next
	}
	if len(record.Keys) != 2*fingerprint.MaxKeys {
		t.Errorf("%d keys", len(record.Keys))
	}
	if _, ok := record.Keys.Get("2-0"); !ok {
		t.Error("the keys removed last are forgotten first")
	}
}

func TestKeysOfSortsAndKeepsTheFirstOfEachName(t *testing.T) {
	got := sourcerecord.KeysOf(
		sourcerecord.KeyRecord{Name: "b", Digest: []byte{1}}, sourcerecord.KeyRecord{Name: "a"}, sourcerecord.KeyRecord{Name: "b"},
	)
	if diff := cmp.Diff(sourcerecord.Keys{{Name: "a"}, {Name: "b", Digest: []byte{1}}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if none := sourcerecord.KeysOf(); none == nil || len(none) != 0 {
		t.Errorf("of no keys: %#v, which stands for too many", none)
	}
}

// The consumers of a removed optional key may still wait for their window when KICK is upgraded.
func TestARebasedRecordRemembersRemovedKeys(t *testing.T) {
	record := recordOf(content(t, "1", 0, "a1", "b1"), content(t, "2", 10, "a1"))
	record.KeyID = "lost"
	optional := sourceref.Reference{Keys: []string{"b"}}
	rebased, _ := sourcerecord.Observe(&record, content(t, "2", 10, "a1"), at(time.Hour))
	if changedAt, _ := rebased.ChangeTimesFor(optional); !changedAt.Equal(at(10*time.Second + delay)) {
		t.Errorf("b, which was removed, changed at %s", changedAt)
	}
	written, _ := sourcerecord.Observe(&record, content(t, "3", 60, "a2"), at(time.Hour))
	if changedAt, _ := written.ChangeTimesFor(optional); !changedAt.Equal(at(10*time.Second + delay)) {
		t.Errorf("written since, and b, which had gone before, changed at %s", changedAt)
	}
	removed, _ := sourcerecord.Observe(&record, content(t, "3", 60, "c1"), at(time.Hour))
	if changedAt, _ := removed.ChangeTimesFor(sourceref.Reference{Keys: []string{"a"}}); !changedAt.Equal(at(time.Minute)) {
		t.Errorf("a, which is gone since, changed at %s", changedAt)
	}
}

func TestAKeyRemovedWhileThereWereTooManyCountsAsChanged(t *testing.T) {
	many := content(t, "1", 0, "a1", "b1")
	many.Keys = nil // There were too many to be recorded.
	record := recordOf(many, content(t, "2", 10, "a1"))
	if changedAt, _ := record.ChangeTimesFor(sourceref.Reference{Keys: []string{"b"}}); !changedAt.Equal(at(10*time.Second + delay)) {
		t.Errorf("b, which was removed, changed at %s", changedAt)
	}
}

// Digests cannot be compared across encodings, but the name of a removed key is missing.
func TestARebaseDetectsARemovedKey(t *testing.T) {
	record := recordOf(content(t, "1", 0, "a1", "b1"))
	record.KeyID = "lost"
	record.Pending = false
	removed, _ := sourcerecord.Observe(&record, content(t, "2", 0, "a1"), at(time.Hour)) // The removal updates no timestamp.
	if !removed.Pending || !removed.ChangedAt.Equal(at(time.Hour)) {
		t.Errorf("pending %v, changed at %s", removed.Pending, removed.ChangedAt)
	}
	if changedAt, _ := removed.ChangeTimesFor(consuming("a")); !changedAt.Equal(at(0)) {
		t.Errorf("a, which is as it was, changed at %s", changedAt)
	}
}

func TestAReferenceIsAffectedOnlyByTheChangesOfItsKeys(t *testing.T) {
	values := func(a, b string) map[string]string { return map[string]string{"a": a, "b": b} }
	afterFirst := sourceHistory{}.with(values("1", "1")).with(values("2", "1"))
	record := afterFirst.with(values("3", "1")).record
	for _, change := range []time.Time{afterFirst.record.ChangedAt, record.ChangedAt} {
		if !record.Keys.AffectedByChange(consuming("a"), change) || record.Keys.AffectedByChange(consuming("b"), change) {
			t.Errorf("the change at %s has to affect a, and not b", change)
		}
		if !sourcerecord.Keys(nil).AffectedByChange(consuming("b"), change) {
			t.Error("without a record of the keys, every change has to count")
		}
	}
}

func TestTheLastChangesOfAReferenceAreThoseOfWhatItReads(t *testing.T) {
	record := sourceHistory{}.with(map[string]string{"a": "1", "b": "1"}).with(map[string]string{"a": "2", "b": "1"}).record
	withoutKeys := *record
	withoutKeys.Keys = nil
	created := at(time.Minute)
	for name, tc := range map[string]struct {
		record    *sourcerecord.Record
		reference sourceref.Reference
		want      []time.Time
	}{
		"an unchanged key":             {record, consuming("b"), []time.Time{created}},
		"a key that never existed":     {record, consuming("c"), nil},
		"a source with very many keys": {&withoutKeys, consuming("b"), []time.Time{record.ChangedAt, created}},
	} {
		if diff := cmp.Diff(tc.want, tc.record.LastChanges(tc.reference)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// Digests under another fingerprint key cannot be compared, and neither write has a new timestamp.
func TestANewFingerprintKeyShowsNoRemovalThatIsOldOrUnknown(t *testing.T) {
	record := sourceHistory{}.with(map[string]string{"a": "1", "b": "1"}).mutable("1").record
	for name, keys := range map[string]map[string][]byte{"removed earlier": {"a": {1}}, "too many keys": nil} {
		state := sourceState("9", "rekeyed", record.LastWrite)
		state.KeyID = "new"
		state.Keys = keys
		if next, _ := sourcerecord.Observe(record, state, at(time.Hour)); !next.ChangedAt.Equal(record.ChangedAt) {
			t.Errorf("%s: changed at %s", name, next.ChangedAt)
		}
	}
}

func historyOfValues(values string) *sourcerecord.Record {
	history := sourceHistory{}
	for _, value := range values {
		history = history.mutable(string(value))
	}
	return history.record
}

func TestTheLedgerKeepsFiveVersionsAndUpToEightForRepeatedValues(t *testing.T) {
	for values, want := range map[string]string{
		"abcdefgh":   "cdefg", // The oldest go.
		"abcbdefg":   "bcdef",
		"abcdeafgh":  "abcdeafg", // The first entry of a value that came back stays,
		"abcdeafghi": "defgh",    // but not for ever.
	} {
		got := ""
		for _, version := range historyOfValues(values).Keys[0].Previous {
			got += string(version.Digest)
		}
		if got != want {
			t.Errorf("%s: keeps %s, want %s", values, got, want)
		}
	}
}

func TestTheLastPeriodWithAContentIsItsNewest(t *testing.T) {
	record := historyOfValues("ababc")
	period, found := record.LastPeriodWith(historyOfValues("a").Fingerprint)
	if !found || !period.Until.Equal(at(4*time.Minute)) {
		t.Errorf("got %+v, found %t", period, found)
	}
	if _, found := record.LastPeriodWith(record.Fingerprint); found {
		t.Error("the current content has an earlier period")
	}
}

func TestRedactedVersionsShowOnlyWhichValuesAreEqual(t *testing.T) {
	versions := sourcerecord.PreviousVersions{{Digest: []byte("x")}, {}, {Digest: []byte("current")}, {Digest: []byte("x")}}
	want := sourcerecord.PreviousVersions{{Digest: []byte{2}}, {}, {Digest: []byte{1}}, {Digest: []byte{2}}}
	if diff := cmp.Diff(want, versions.Redacted([]byte("current"), []byte{1})); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
