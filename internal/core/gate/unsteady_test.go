package gate

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
)

func TestOlderContentOfASyncedSecretWaitsOnlyByItselfAndForAWhile(t *testing.T) {
	changed := time.Date(2026, 8, 6, 8, 0, 0, 0, time.UTC)
	synced, other := deps.Source{Kind: v1alpha1.Secret, Name: "synced"}, deps.Source{Kind: v1alpha1.Secret, Name: "other"}
	for name, tc := range map[string]struct {
		input Input
		held  bool
	}{
		"alone":               {Input{Brings: freshness.Changes{synced: changed}, Now: changed.Add(5 * time.Minute)}, true},
		"after every resync":  {Input{Brings: freshness.Changes{synced: changed}, Now: changed.Add(resync)}, false},
		"with another change": {Input{Brings: freshness.Changes{synced: changed, other: changed}, Now: changed}, false},
		"with a person":       {Input{Brings: freshness.Changes{synced: changed}, Now: changed, Manual: true}, false},
	} {
		tc.input.Regressed = map[deps.Source]bool{synced: true}
		if block := quiet(tc.input); (block != nil) != tc.held {
			t.Errorf("%s: got %+v", name, block)
		}
	}
}
