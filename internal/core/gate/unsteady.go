package gate

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/stored"
)

// resync is how long a synced Secret has to keep older content. Each node of the driver rewrites the Secret every five minutes.
const resync = 6 * time.Minute

// unsteady blocks a restart that only brings changes of the Secrets Store CSI driver which are unlikely to last. It is a quiet period
// without a longest wait. Another change, or a person, takes the restart through.
func unsteady(input Input) *Block {
	var first *Block
	for _, source := range input.Brings.Newest() {
		block := unsteadySource(source, input)
		if block == nil || !input.Now.Before(block.RecheckAt) {
			return nil
		}
		if first == nil || block.RecheckAt.Before(first.RecheckAt) {
			first = block
		}
	}
	return first
}

func unsteadySource(source deps.Source, input Input) *Block {
	switch at := input.Brings[source]; {
	case input.Regressed[source]:
		return timed(stored.QuietPeriod, at.Add(resync), fmt.Sprintf("the Secret %s has its former content again, which a node "+
			"of the Secrets Store CSI driver may have written before its own Pod rotated; the restart follows if it stays for %s",
			source.Name, resync))
	case csi.Restless(source, input.History, input.Since):
		return timed(stored.VersionsKeepChanging, at.Add(csi.Calm), fmt.Sprintf("the versions of the SecretProviderClass %s "+
			"changed again right after two restarts, so restarts stop until they have held for %s; if they change at every poll (dynamic "+
			"secrets, or Vault objects without secretKey), mend the class or take secretsStoreCSI: Follow from the workload; "+
			"kubectl kick restart still works", source.Name, csi.Calm))
	default:
		return nil
	}
}
