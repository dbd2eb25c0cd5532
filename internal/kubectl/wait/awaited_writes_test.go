package wait

import (
	"strconv"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/kubectl/scan"
)

var (
	podsPending = sourceProgress{pending: []string{"a Pod"}}
	onlyUnread  = sourceProgress{unread: []string{"a write"}}
	nothingLeft = sourceProgress{}
)

// None of these writes has a new timestamp, so each may be a heartbeat or a revert.
func TestAWriteBeforeTheEndOfAWaitCountsAndALaterOneDoesNot(t *testing.T) {
	var awaited awaitedWrites
	for i, step := range []struct {
		version  string
		progress sourceProgress
		repeat   bool
	}{
		{"1", podsPending, false}, {"2", podsPending, false}, {"3", nothingLeft, true}, {"4", onlyUnread, false},
		{"5", podsPending, false}, {"6", nothingLeft, true}, {"7", onlyUnread, false}, {"8", nothingLeft, false},
	} {
		report := reportOf(scan.Source{Version: step.version})
		if repeat := awaited.update(report, &step.progress); repeat != step.repeat {
			t.Errorf("scan %d: repeat %t", i, repeat)
		}
		if got := awaited.versions[report.Sources[0].Key()]; step.repeat && got != step.version {
			t.Errorf("scan %d: version %s is awaited", i, got)
		}
	}
}

func TestAWriteToTheContentProlongsTheWaitForKICKButNotForEver(t *testing.T) {
	var awaited awaitedWrites
	for i := range maxExtensions + 2 {
		written := scan.Source{Version: strconv.Itoa(i), Rotation: scan.Rotation{LastWrite: time.Unix(int64(i), 0)}}
		want := i > 0 && i <= maxExtensions
		if repeat := awaited.update(reportOf(written), &onlyUnread); repeat != want {
			t.Errorf("write %d: repeat %t", i, repeat)
		}
	}
}
