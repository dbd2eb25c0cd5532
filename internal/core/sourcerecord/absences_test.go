package sourcerecord_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// createdAt is a source with the content "a" that was created at the given time.
func createdAt(version string, created time.Duration) sourcerecord.SourceState {
	state := sourceState(version, "a", at(created))
	state.CreatedAt = at(created)
	state.Keys = map[string][]byte{"key": []byte("a")}
	return state
}

func TestARecreationIsAChangeOnlyForOptionalReferences(t *testing.T) {
	first, _ := sourcerecord.Observe(nil, createdAt("10", 0), at(time.Hour))
	first.Pending = false
	recreatedAt := at(2*time.Hour + time.Millisecond)
	record, result := sourcerecord.Observe(&first, createdAt("20", 2*time.Hour), recreatedAt)
	if result != sourcerecord.Recreated || !record.Pending || !record.LastChange().Equal(recreatedAt) {
		t.Fatalf("%s: %+v", result, record)
	}
	for _, reference := range []sourceref.Reference{{AllKeys: true}, {Keys: []string{"key"}}} {
		for optional, want := range map[bool]time.Time{true: recreatedAt, false: at(0)} {
			reference.Optional = optional
			if got, _ := record.ChangeTimesFor(reference); !got.Equal(want) || !record.LastChanges(reference)[0].Equal(want) {
				t.Errorf("%+v: changed at %s and %v, want %s", reference, got, record.LastChanges(reference), want)
			}
		}
	}
}

func TestTheContentLastsUntilTheDeletionOnlyIfTheWatchHasShownThatDeletion(t *testing.T) {
	deletedAt := at(time.Hour)
	until := func(end time.Time) []sourcerecord.Span { return []sourcerecord.Span{{Since: at(0), Until: end}} }
	for name, tc := range map[string]struct {
		deletion sourcerecord.Deletion
		want     []sourcerecord.Span
	}{
		"shown":              {sourcerecord.Deletion{At: deletedAt, ResourceVersion: "15", CreatedAt: at(0)}, until(deletedAt)},
		"shown at once":      {sourcerecord.Deletion{At: at(2*time.Hour + time.Second), ResourceVersion: "15", CreatedAt: at(0)}, until(at(2 * time.Hour))},
		"shown late":         {deletion: sourcerecord.Deletion{At: at(3 * time.Hour), ResourceVersion: "15", CreatedAt: at(0)}},
		"not shown":          {},
		"before the record":  {deletion: sourcerecord.Deletion{At: deletedAt, ResourceVersion: "5"}},
		"of a later object":  {deletion: sourcerecord.Deletion{At: deletedAt, ResourceVersion: "15", CreatedAt: at(time.Minute)}},
		"after this version": {deletion: sourcerecord.Deletion{At: deletedAt, ResourceVersion: "25", CreatedAt: at(0)}},
	} {
		first, _ := sourcerecord.Observe(nil, createdAt("10", 0), at(time.Minute))
		state := createdAt("20", 2*time.Hour)
		state.LastDeletion = tc.deletion
		record, _ := sourcerecord.Observe(&first, state, at(3*time.Hour))
		got := record.SameContentPeriods(sourceref.Reference{AllKeys: true, Optional: true})
		if len(got)+len(tc.want) > 0 && !cmp.Equal(tc.want, got) {
			t.Errorf("%s: the content was there in %v, want %v", name, got, tc.want)
		}
	}
}

func TestOnlyTheWatchShowsARecreationWithinOneSecond(t *testing.T) {
	first, _ := sourcerecord.Observe(nil, createdAt("10", 0), at(time.Millisecond))
	state := createdAt("20", 0)
	state.LastDeletion = sourcerecord.Deletion{At: at(2 * time.Millisecond), ResourceVersion: "15", CreatedAt: at(0)}
	record, result := sourcerecord.Observe(&first, state, at(3*time.Millisecond))
	state.ResourceVersion = "30"
	if _, again := sourcerecord.Observe(&record, state, at(time.Hour)); result != sourcerecord.Recreated || again != sourcerecord.MetaOnly {
		t.Errorf("the recreation is %s, and the next write is %s", result, again)
	}
}

func TestTheOldestAbsencesAreJoined(t *testing.T) {
	record, _ := sourcerecord.Observe(nil, createdAt("10", 0), at(0))
	for hour := range 7 {
		after := time.Duration(hour+1) * time.Hour
		record, _ = sourcerecord.Observe(&record, createdAt(fmt.Sprint(11+hour), after), at(after+time.Millisecond))
	}
	want := sourcerecord.Span{Since: at(0), Until: at(3*time.Hour + time.Millisecond)}
	if len(record.Absences) != 5 || !cmp.Equal(record.Absences[0], want) {
		t.Errorf("absences %v, want five that begin with %v", record.Absences, want)
	}
}

func TestVersionsThatAreReadTogetherKeepTheirOwnTimes(t *testing.T) {
	first, _ := sourcerecord.Observe(nil, createdAt("10", 0), at(0))
	emptied := createdAt("11", 0)
	emptied.Fingerprint = []byte("empty")
	emptied.Keys = map[string][]byte{}
	restored := createdAt("12", 0)
	restored.PreviousVersion = "11"
	restored.LastWrite = at(time.Minute)
	labelled := restored
	labelled.ResourceVersion = "13"
	record, result := sourcerecord.ObserveAll(&first, []sourcerecord.SourceState{emptied, restored, labelled}, at(time.Hour))
	if want := at(time.Minute + time.Second - sourcerecord.Precision); result != sourcerecord.ContentChanged || !record.ChangedAt.Equal(want) {
		t.Errorf("%s at %s, want a change at %s", result, record.ChangedAt, want)
	}
}

func TestAWriteWithoutATimestampIsLikelyOfTheSecondOfTheWriteThatIsReadWithIt(t *testing.T) {
	now := at(time.Hour)
	version := func(number string, written time.Duration) sourcerecord.SourceState {
		state := createdAt(number, 0)
		state.Fingerprint = []byte(number)
		state.LastWrite = at(written)
		return state
	}
	first, _ := sourcerecord.Observe(nil, version("10", 0), at(0))
	timed := version("11", time.Minute)
	untimed := version("12", time.Minute)

	together, _ := sourcerecord.ObserveAll(&first, []sourcerecord.SourceState{timed, untimed}, now)
	endOfSecond := at(time.Minute + time.Second - sourcerecord.Precision)
	if likely := together.LikelyTimeOf(now); !together.ChangedAt.Equal(now) || !likely.Equal(endOfSecond) {
		t.Errorf("read together: changed at %s and likely at %s", together.ChangedAt, likely)
	}

	apart, _ := sourcerecord.Observe(&first, timed, at(time.Minute))
	apart, _ = sourcerecord.ObserveAll(&apart, []sourcerecord.SourceState{untimed}, now)
	if likely := apart.LikelyTimeOf(now); !apart.ChangedAt.Equal(now) || !likely.Equal(now) {
		t.Errorf("read apart: changed at %s and likely at %s", apart.ChangedAt, likely)
	}

	labelled := timed
	labelled.ResourceVersion = "15"
	untimed.ResourceVersion = "16"
	known, _ := sourcerecord.Observe(&first, timed, at(time.Minute))
	afterLabel, _ := sourcerecord.ObserveAll(&known, []sourcerecord.SourceState{labelled, untimed}, now)
	if likely := afterLabel.LikelyTimeOf(now); !afterLabel.ChangedAt.Equal(now) || !likely.Equal(now) {
		t.Errorf("read with a label: changed at %s and likely at %s", afterLabel.ChangedAt, likely)
	}
}

func TestAMissingKeyCountsAsRemovedNowUnlessTheVersionBeforeIsKnown(t *testing.T) {
	now := at(time.Hour)
	endOfSecond := at(time.Minute + time.Second - sourcerecord.Precision)
	for name, tc := range map[string]struct {
		previous  string
		createdAt time.Time
		want      time.Time
	}{
		"unknown":                      {"", at(0), now},
		"known":                        {"10", at(0), endOfSecond},
		"recreated without the key":    {sourcerecord.NoVersion, at(time.Minute), endOfSecond},
		"recreated, with unknown keys": {"", at(time.Minute), now},
	} {
		first, _ := sourcerecord.Observe(nil, createdAt("10", 0), at(0))
		state := sourceState("20", "b", at(time.Minute))
		state.Keys = map[string][]byte{}
		state.PreviousVersion = tc.previous
		state.CreatedAt = tc.createdAt
		if record, _ := sourcerecord.Observe(&first, state, now); !record.ChangedAt.Equal(tc.want) {
			t.Errorf("%s: changed at %s, want %s", name, record.ChangedAt, tc.want)
		}
	}
}

func TestAPeriodContinuesAfterTheSecondOfARecreation(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	periods := []sourcerecord.Span{{Since: second(1), Until: second(5)}, {Since: second(6), Until: second(20)}, {Since: second(30), Until: second(40)}}
	want := []sourcerecord.Span{{Since: second(11).Add(-sourcerecord.Precision), Until: second(20)}, periods[2]}
	if got := sourcerecord.PeriodsAfter(periods, second(10)); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
