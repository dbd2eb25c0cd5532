package revocation

import (
	"strconv"
	"testing"
	"time"
)

var (
	podsPending = Findings{{Kind: StalePods}}
	onlyUnread  = Findings{{Kind: Unread}}
	nothingLeft = Findings{}
)

// None of these writes has a new timestamp, so each may be a heartbeat or a revert.
func TestAWriteBeforeTheEndOfAWaitCountsAndALaterOneDoesNot(t *testing.T) {
	var awaited awaitedWrites
	for i, step := range []struct {
		version  string
		findings Findings
		repeat   bool
	}{
		{"1", podsPending, false}, {"2", podsPending, false}, {"3", nothingLeft, true}, {"4", onlyUnread, false},
		{"5", podsPending, false}, {"6", nothingLeft, true}, {"7", onlyUnread, false}, {"8", nothingLeft, false},
	} {
		if repeat := awaited.update([]Source{{Version: step.version}}, step.findings); repeat != step.repeat {
			t.Errorf("scan %d: repeat %t", i, repeat)
		}
		if got := awaited.versions[Key{}]; step.repeat && got != step.version {
			t.Errorf("scan %d: version %s is awaited", i, got)
		}
	}
}

func TestAWriteToTheContentProlongsTheWaitForKICKButNotForEver(t *testing.T) {
	var awaited awaitedWrites
	for i := range maxExtensions + 2 {
		written := Source{Version: strconv.Itoa(i), Timestamps: Timestamps{LastWrite: time.Unix(int64(i), 0)}}
		want := i > 0 && i <= maxExtensions
		if repeat := awaited.update([]Source{written}, onlyUnread); repeat != want {
			t.Errorf("write %d: repeat %t", i, repeat)
		}
	}
}
