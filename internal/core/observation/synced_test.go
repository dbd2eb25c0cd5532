package observation_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/core/observation"
)

func TestASyncedSecretIsDatedByItsCreationAndThenByItsChanges(t *testing.T) {
	created := time.Date(2026, 8, 6, 8, 0, 0, 0, time.UTC)
	sight := observation.Sight{Synced: true, CreatedAt: created, LastWrite: created.Add(time.Hour), Fingerprint: []byte("A")}
	record, _ := observation.Observe(nil, sight, sight.LastWrite)
	if !record.ChangedAt.Equal(created) || !record.LastWrite.Equal(sight.LastWrite) {
		t.Errorf("the first sight is %+v", record)
	}
	for i, step := range []struct {
		content   string
		regressed bool
	}{{"B", false}, {"A", true}, {"B", false}, {"A", true}, {"C", false}} {
		sight.Fingerprint, sight.LastWrite = []byte(step.content), sight.LastWrite.Add(time.Minute)
		if record, _ = observation.Observe(&record, sight, sight.LastWrite); record.ChangedAt.Before(sight.LastWrite) ||
			record.Regressed() != step.regressed {
			t.Errorf("change %d is dated %s, regressed: %t", i, record.ChangedAt, record.Regressed())
		}
	}
}
