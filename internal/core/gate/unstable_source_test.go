package gate

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestARevertedSyncedSecretBlocksOnlyItsOwnChangeForALimitedTime(t *testing.T) {
	changed := time.Date(2026, 8, 6, 8, 0, 0, 0, time.UTC)
	synced := sourceref.Source{Kind: v1alpha1.Secret, Name: "synced"}
	other := sourceref.Source{Kind: v1alpha1.Secret, Name: "other"}
	class := sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: "vault"}
	for name, tc := range map[string]struct {
		input   Input
		blocked bool
	}{
		"alone":                 {Input{ChangesToDeliver: freshness.Changes{synced: changed}, Now: changed.Add(5 * time.Minute)}, true},
		"after every resync":    {Input{ChangesToDeliver: freshness.Changes{synced: changed}, Now: changed.Add(sourcerecord.CSIResyncPeriod)}, false},
		"with another change":   {Input{ChangesToDeliver: freshness.Changes{synced: changed, other: changed}, Now: changed}, false},
		"with a manual restart": {Input{ChangesToDeliver: freshness.Changes{synced: changed}, Now: changed, Manual: true}, false},
		"with failing Pods":     {Input{ChangesToDeliver: freshness.Changes{synced: changed}, Now: changed, Urgent: true}, false},
		"with its class":        {Input{ChangesToDeliver: freshness.Changes{synced: changed, class: changed}, Now: changed}, true},
		"only its class":        {Input{ChangesToDeliver: freshness.Changes{class: changed}, Now: changed}, true},
		"its class, later":      {Input{ChangesToDeliver: freshness.Changes{class: changed}, Now: changed.Add(sourcerecord.CSIResyncPeriod)}, false},
	} {
		tc.input.Reverts = map[sourceref.Source]sourcerecord.Revert{synced: {At: changed, ToOlderContent: true}}
		if block := checkQuietPeriod(tc.input); (block != nil) != tc.blocked {
			t.Errorf("%s: got %+v", name, block)
		}
	}
}

func TestTheBlockThatEndsFirstIsReported(t *testing.T) {
	now := time.Date(2026, 8, 6, 8, 0, 0, 0, time.UTC)
	soon := &Block{RecheckAt: now}
	late := &Block{RecheckAt: now.Add(time.Hour)}
	endless := &Block{}
	if !soon.endsBefore(late) || !late.endsBefore(endless) || late.endsBefore(soon) || endless.endsBefore(soon) {
		t.Error("blocks are ordered wrongly")
	}
}
