package sourcerecord

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

func rotationSecond(n int) time.Time { return time.Date(2026, 11, 30, 4, 0, n, 0, time.UTC) }

// recordAfter observes one content every ten seconds. In a content, each letter is the value of a key, and a dash is an absent key.
func recordAfter(contents string, withKeys bool) Record {
	var record *Record
	for i, content := range strings.Fields(contents) {
		state := SourceState{ResourceVersion: strconv.Itoa(i), LastWrite: rotationSecond(10 * i), Fingerprint: []byte(content)}
		state.CreatedAt = rotationSecond(0)
		if withKeys {
			state.Keys = map[string][]byte{}
		}
		for k, value := range []byte(content) {
			if withKeys && value != '-' {
				state.Keys[[]string{"password", "user"}[k]] = []byte{value}
			}
		}
		next, _ := Observe(record, state, state.LastWrite.Add(time.Millisecond))
		record = &next
	}
	return *record
}

func TestWhetherTheOldValuesAreGone(t *testing.T) {
	const noSince = -100
	password := []string{"password"}
	both := []string{"password", "user"}
	for name, tc := range map[string]struct {
		contents string
		since    int
		keys     []string
		want     RotationState
		wantKeys []string
	}{
		"a rotation":                              {"Ax Bx", 5, nil, Replaced, password},
		"no change yet":                           {"Ax Bx", 15, nil, NotReplaced, nil},
		"a change in the second of the time":      {"Ax Bx", 10, nil, Replaced, password},
		"a corrected typo":                        {"Ax Bx Cx", 5, nil, Replaced, password},
		"a rollback":                              {"Ax Bx Ax", 5, nil, RolledBack, password},
		"a rollback of one key":                   {"Ax By Ay", 5, nil, RolledBack, password},
		"a rollback, and then another change":     {"Ax Bx Ax Ay", 5, nil, RolledBack, password},
		"a rollback, and too early a time":        {"Zx Ax Bx Ax", 5, nil, RolledBack, password},
		"a rollback before the rotation":          {"Ax Bx Ax Cx", 25, nil, Replaced, password},
		"a second attempt with the same value":    {"Ax Bx Ax Bx", 5, nil, Replaced, password},
		"two users that take turns":               {"Ax By Cx", 15, nil, RevertedEarlier, []string{"user"}},
		"those users, and a named key":            {"Ax By Cx", 15, password, Replaced, password},
		"a rollback after a retry":                {"Ax Bx Ax", 15, password, RevertedEarlier, password},
		"a second attempt after a rollback":       {"Ax Bx Ax Bx", 25, password, Replaced, password},
		"a key of the same write has returned":    {"Ax By Bx", 5, password, RevertedEarlier, []string{"user"}},
		"a key that is removed and restored":      {"Ax -x Ax", 5, nil, RolledBack, password},
		"a new value that is briefly missing":     {"Ax Bx -x Bx", 5, nil, Replaced, password},
		"a key that is removed":                   {"Ax -x", 5, password, Replaced, password},
		"a key that is added":                     {"A- B- By", 5, nil, Replaced, both},
		"a key that is added and removed":         {"A- Ay A-", 5, nil, RolledBack, nil},
		"a key that only served the rotation":     {"A- AB B-", 5, nil, Replaced, both},
		"an old value that the record has lost":   {"Ax Bx Cx Dx Ex Fx Gx Ax", 5, nil, HistoryIncomplete, password},
		"an old value lost before a removal":      {"Ax -x Cx Dx Ex Fx Ax", 5, nil, HistoryIncomplete, password},
		"a first read after the time":             {"Bx", -5, nil, FirstReadTooLate, both},
		"a rollback after such a first read":      {"Ax Bx Ax", -5, nil, RolledBack, password},
		"only another key has changed":            {"Ax Ay", 5, password, NotReplaced, password},
		"one of two named keys has changed":       {"Ax Ay", 5, both, NotReplaced, password},
		"another key has returned":                {"Ax Ay By Bx", 5, password, Replaced, password},
		"a misspelt key":                          {"Ax Bx", 5, []string{"pasword"}, NoSuchKey, []string{"pasword"}},
		"no time, and a rotation":                 {"Ax Bx", noSince, nil, Replaced, both},
		"no time, and a key that came and went":   {"A- Ay A-", noSince, nil, Replaced, both},
		"no time, and no change on record":        {"Bx", noSince, nil, FirstReadTooLate, both},
		"no time, and a rollback":                 {"Ax Bx Ax", noSince, nil, RolledBack, password},
		"no time, and a rollback of one key":      {"Ax By Ay", noSince, nil, RolledBack, password},
		"no time, and a rotation after that":      {"Ax Bx Ax Cx", noSince, nil, Replaced, both},
		"no time, and a key that returned before": {"Ax Ay Ax Bx", noSince, nil, RevertedEarlier, []string{"user"}},
		"no time, and that key is not named":      {"Ax Ay Ax Bx", noSince, password, Replaced, password},
		"no time, and that key is named":          {"Ax Bx Ax Ay", noSince, password, RolledBack, password},
	} {
		t.Run(name, func(t *testing.T) {
			rotation := Rotation{Keys: tc.keys, WaitStartedAt: rotationSecond(1000)}
			if tc.since != noSince {
				rotation.Since = rotationSecond(tc.since)
			}
			record := recordAfter(tc.contents, true)
			if got := record.CheckRotation(rotation); got.State != tc.want || !slices.Equal(got.Keys, tc.wantKeys) {
				t.Errorf("got %+v, want state %d of %v", got, tc.want, tc.wantKeys)
			}
		})
	}
}

func TestARollbackDuringTheWaitIsNotHiddenByALaterChange(t *testing.T) {
	if got := recordAfter("Ax Bx Ax Ay", true).CheckRotation(Rotation{WaitStartedAt: rotationSecond(15)}); got.State != RolledBack {
		t.Errorf("got %+v", got)
	}
}

func TestARotationOfASourceWithTooManyKeys(t *testing.T) {
	rotation := Rotation{Since: rotationSecond(5)}
	for contents, want := range map[string]RotationState{"Ax Bx": Replaced, "Ax Bx Ax": RolledBack, "Ax By Ay": HistoryIncomplete} {
		if got := recordAfter(contents, false).CheckRotation(rotation); got.State != want {
			t.Errorf("%s: got %+v, want %d", contents, got, want)
		}
	}
	if got := recordAfter("Ax Bx", false).CheckRotation(Rotation{Keys: []string{"password"}}); got.State != KeysNotRecorded {
		t.Errorf("with a key: got %+v", got)
	}
}

// In each case, KICK could not read the versions before one write.
func TestWhatUnreadVersionsLeaveUnknown(t *testing.T) {
	for name, tc := range map[string]struct {
		contents     string
		afterUnread  int
		periods      int
		rotatedSince int
		want         RotationState
	}{
		"before the revert":          {"A B A", 1, 0, 15, RevertedEarlier},
		"at the revert":              {"A B A", 2, 0, 15, RevertedEarlier},
		"before a change":            {"A B C", 1, 0, 15, Replaced},
		"at a change":                {"A B C", 2, 0, 15, VersionsUnread},
		"after the revert":           {"A B A A", 3, 1, 35, NotReplaced},
		"before the earlier content": {"X A B A", 1, 1, 25, RevertedEarlier},
	} {
		var record *Record
		for i, content := range strings.Fields(tc.contents) {
			state := SourceState{ResourceVersion: strconv.Itoa(i), LastWrite: rotationSecond(10 * i), Fingerprint: []byte(content)}
			state.MayFollowUnread = i == tc.afterUnread
			next, _ := Observe(record, state, state.LastWrite.Add(time.Millisecond))
			record = &next
		}
		if periods := record.SameContentPeriods(sourceref.Reference{AllKeys: true}); len(periods) != tc.periods {
			t.Errorf("%s: the periods are %v, want %d", name, periods, tc.periods)
		}
		if got := record.CheckRotation(Rotation{Since: rotationSecond(tc.rotatedSince)}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

func TestAChangeWithoutATimestampMayBeOlderThanTheRotationIfKICKWasDown(t *testing.T) {
	for name, tc := range map[string]struct {
		writtenAt   int
		interrupted bool
		want        RotationState
	}{
		"KICK was down":              {0, true, VersionsUnread},
		"KICK was running":           {0, false, Replaced},
		"the change has a timestamp": {10, true, Replaced},
	} {
		first := recordAfter("A", false)
		state := SourceState{ResourceVersion: "1", LastWrite: rotationSecond(tc.writtenAt), Fingerprint: []byte("B")}
		record, _ := Observe(&first, state, rotationSecond(20))
		if got := record.CheckRotation(Rotation{Since: rotationSecond(5), Interrupted: tc.interrupted}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

func TestARotationThatRecreatesTheSourceNeedsTheLastVersionOfTheDeletedObject(t *testing.T) {
	deleted := func(lastWrite int) Deletion {
		return Deletion{At: rotationSecond(10), ResourceVersion: "5", LastWrite: rotationSecond(lastWrite)}
	}
	for name, tc := range map[string]struct {
		deletion Deletion
		want     RotationState
	}{
		"it is the recorded one":     {deleted(0), Replaced},
		"it was written since":       {deleted(3), VersionsUnread},
		"the watch has not shown it": {Deletion{}, VersionsUnread},
	} {
		first, _ := Observe(nil, SourceState{ResourceVersion: "1", LastWrite: rotationSecond(0), Fingerprint: []byte("A")}, rotationSecond(0))
		recreated := SourceState{
			ResourceVersion: "6", CreatedAt: rotationSecond(10), LastWrite: rotationSecond(10), Fingerprint: []byte("B"), LastDeletion: tc.deletion,
		}
		record, _ := Observe(&first, recreated, rotationSecond(11))
		if got := record.CheckRotation(Rotation{Since: rotationSecond(5)}).State; got != tc.want {
			t.Errorf("%s: state %d, want %d", name, got, tc.want)
		}
	}
}

func TestWhichStatesDifferFromTheirRecord(t *testing.T) {
	record := recordAfter("A", false)
	for name, tc := range map[string]struct {
		state SourceState
		want  bool
	}{
		"a heartbeat":       {SourceState{LastWrite: rotationSecond(0), Fingerprint: []byte("A")}, false},
		"a later timestamp": {SourceState{LastWrite: rotationSecond(1), Fingerprint: []byte("A")}, true},
		"other content":     {SourceState{LastWrite: rotationSecond(0), Fingerprint: []byte("B")}, true},
		"another hash key":  {SourceState{LastWrite: rotationSecond(0), Fingerprint: []byte("B"), KeyID: "new"}, false},
	} {
		if got := tc.state.Differs(&record); got != tc.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestARecordThatBeginsWithAWriteMayBeginWithTheWrongValue(t *testing.T) {
	record := recordAfter("By Ay", true)
	record.CreatedAt = rotationSecond(-60)
	for _, keys := range [][]string{nil, {"password"}} {
		if got := record.CheckRotation(Rotation{Keys: keys}); got.State != FirstReadTooLate {
			t.Errorf("keys %v: got %+v", keys, got)
		}
	}
}

func TestWhichKeysCountTogether(t *testing.T) {
	for contents, want := range map[string][]string{
		"Ax By": {"user"}, "Ax By Cy": {"user"}, "Ax": {"user"}, "Ax Bx": nil, "Ax Ay By": nil, "Ax Bx By": nil,
	} {
		if got := recordAfter(contents, true).KeysChangedWith(Rotation{Keys: []string{"password"}}); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", contents, got, want)
		}
	}
}
