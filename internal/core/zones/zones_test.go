package zones

import (
	"archive/zip"
	"strings"
	"testing"
	"time"
)

func TestEveryZoneIsFoundInAnyLetterCase(t *testing.T) {
	database := must(zip.NewReader(strings.NewReader(packed), int64(len(packed))))
	if len(database.File) < 590 || database.Comment < "2026c" {
		t.Errorf("the archive has %d zones of version %s", len(database.File), database.Comment)
	}
	for _, file := range database.File {
		for _, typed := range []string{strings.ToLower(file.Name), strings.ToUpper(file.Name), file.Name} {
			if zone := Find(typed); zone == nil || zone.String() != file.Name {
				t.Errorf("%s is read as %v", typed, zone)
			}
		}
	}
}

func TestTheZonesThatChangedIn2026HaveTheirNewOffsets(t *testing.T) {
	winter := time.Date(2027, time.January, 5, 12, 0, 0, 0, time.UTC)
	for name, want := range map[string]string{"America/Vancouver": "-07:00", "America/Edmonton": "-06:00", "Africa/Casablanca": "+00:00"} {
		if got := winter.In(Find(name)).Format("-07:00"); got != want {
			t.Errorf("%s is at %s, want %s", name, got, want)
		}
	}
}
