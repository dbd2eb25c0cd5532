package observation_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
)

// life is a source that KICK reads after each of its writes, a minute apart.
type life struct {
	record  *observation.Record
	created time.Time
	writes  int
}

func (l life) write(immutable bool, keys map[string]string) life {
	l.writes++
	now := at(time.Duration(l.writes) * time.Minute)
	if l.created.IsZero() {
		l.created = now
	}
	seen := sight(fmt.Sprint(l.writes), fmt.Sprint(immutable, keys), now)
	seen.CreatedAt, seen.Immutable, seen.Keys = l.created, immutable, map[string][]byte{}
	for name, value := range keys {
		seen.Keys[name] = []byte(value)
	}
	next, _ := observation.Observe(l.record, seen, now.Add(time.Millisecond))
	l.record = &next
	return l
}

func (l life) with(keys map[string]string) life { return l.write(false, keys) }

func (l life) sealed(value string) life { return l.write(true, map[string]string{"a": value}) }

func (l life) open(value string) life { return l.with(map[string]string{"a": value}) }

func (l life) deleted() life {
	l.created = time.Time{}
	return l
}

// fromOlderRelease drops the field that older releases did not record.
func (l life) fromOlderRelease() life {
	l.record.Immutable = false
	return l
}

func TestAKeyHasADebutOnlyWithItsFirstValue(t *testing.T) {
	both := map[string]string{"a": "1", "b": "1"}
	for name, tc := range map[string]struct {
		life life
		want *observation.Debut
	}{
		"it came with its source":  {life{}.with(both), &observation.Debut{Source: true}},
		"it was added":             {life{}.open("1").with(both), &observation.Debut{Keys: []string{"b"}}},
		"it filled an empty one":   {life{}.with(nil).open("1"), &observation.Debut{Keys: []string{"a"}}},
		"it was added and changed": {life{}.with(nil).open("1").open("2"), nil},
		"another key changed then": {life{}.open("0").with(map[string]string{"a": "0", "b": "1"}).with(both), nil},
		"it was removed, and back": {life{}.with(both).open("1").with(both), nil},
	} {
		if diff := cmp.Diff(tc.want, tc.life.record.Debut(tc.life.record.ChangedAt)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestASourceIsRebornOnceItHasReplacedAnImmutableOne(t *testing.T) {
	for name, tc := range map[string]struct {
		life life
		want bool
	}{
		"immutable from the start":         {life{}.sealed("1"), false},
		"labelled":                         {life{}.sealed("1").sealed("1"), false},
		"sealed later":                     {life{}.open("1").sealed("1"), false},
		"mutable, and recreated":           {life{}.open("1").deleted().open("2"), false},
		"recreated as it was":              {life{}.sealed("1").deleted().sealed("1"), false},
		"recreated with another value":     {life{}.sealed("1").deleted().sealed("2"), true},
		"recreated mutable":                {life{}.sealed("1").deleted().open("1"), true},
		"recreated mutable, then changed":  {life{}.sealed("1").deleted().open("2").open("3"), true},
		"recorded before that was tracked": {life{}.sealed("1").fromOlderRelease().deleted().sealed("2"), true},
	} {
		if got := tc.life.record.Reborn; got != tc.want {
			t.Errorf("%s: reborn %t, want %t", name, got, tc.want)
		}
	}
}

func TestKeysReturnWhateverTheOtherKeysDo(t *testing.T) {
	minute := func(n int) time.Time { return at(time.Duration(n) * time.Minute) }
	values := func(a, b string) map[string]string { return map[string]string{"a": a, "b": b} }
	source := life{}.with(values("1", "1")).with(values("1", "2")).with(values("2", "2")).with(values("1", "2"))
	rotated := life{}.with(values("1", "1")).with(values("2", "2")).with(values("1", "3"))
	added := life{}.open("1").with(values("1", "1")).open("1")
	second := minute(2).Add(time.Millisecond)
	for name, tc := range map[string]struct {
		life life
		keys []string
		want []observation.Span
	}{
		"one key":                      {source, []string{"a"}, []observation.Span{{Since: minute(1), Until: minute(3)}}},
		"two keys":                     {source, []string{"a", "b"}, []observation.Span{{Since: second, Until: minute(3)}}},
		"beside a key that moved on":   {rotated, []string{"a"}, []observation.Span{{Since: minute(1), Until: minute(2)}}},
		"with the key that moved on":   {rotated, []string{"a", "b"}, nil},
		"a key that came and went":     {added, []string{"b"}, []observation.Span{{Since: minute(1), Until: minute(2)}}},
		"beside a key that never came": {rotated, []string{"a", "c"}, []observation.Span{{Since: minute(1), Until: minute(2)}}},
	} {
		if diff := cmp.Diff(tc.want, tc.life.record.Returned(deps.Reference{Keys: tc.keys}), cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestOnlyASecretThatHadItsVitalKeysIsEmptied(t *testing.T) {
	for before, want := range map[string]bool{"cert": true, "blank": false} {
		record := life{}.with(map[string]string{"tls.crt": before, "ca.crt": "1"}).record
		void := sight("9", "void", at(time.Hour))
		void.Void, void.Vital, void.Keys = true, []string{"tls.crt"}, map[string][]byte{"tls.crt": []byte("blank"), "ca.crt": []byte("2")}
		if next, _ := observation.Observe(record, void, at(time.Hour)); next.Emptied != want {
			t.Errorf("after %s: emptied %t", before, next.Emptied)
		}
	}
}
