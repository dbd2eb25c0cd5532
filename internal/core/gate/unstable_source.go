package gate

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkUnstableSources blocks a restart after which the Pods would soon be stale again. That is the case if each of its changes is part
// of a restart loop, or is a revert of a synced Secret that is unlikely to last. Any other change lets the restart run.
func checkUnstableSources(input Input) *Block {
	var first *Block
	for _, source := range input.ChangesToDeliver.NewestFirst() {
		block := checkRestartLoop(source, input)
		if !block.activeAt(input.Now) {
			block = checkRevertedSource(source, input)
		}
		if !block.activeAt(input.Now) {
			return nil
		}
		if first == nil || block.endsBefore(first) {
			first = block
		}
	}
	return first
}

// activeAt reports whether the block is still in effect at the given time. A nil block never is.
func (b *Block) activeAt(now time.Time) bool {
	if b == nil {
		return false
	}
	return b.RecheckAt.IsZero() || now.Before(b.RecheckAt)
}

func (b *Block) endsBefore(other *Block) bool {
	return !b.RecheckAt.IsZero() && other.activeAt(b.RecheckAt)
}

// checkRevertedSource blocks the revert of a Secret that the CSI driver syncs. The rotation of a SecretProviderClass waits for such a
// Secret too, because new Pods would start with the older content and need a second restart.
func checkRevertedSource(source sourceref.Source, input Input) *Block {
	if input.Urgent { // The older content may fix the Pods.
		return nil
	}
	for _, secret := range slices.SortedFunc(maps.Keys(input.Reverts), sourceref.Source.Compare) {
		revert := input.Reverts[secret]
		classWaits := source.Kind == v1alpha1.SecretProviderClass && revert.ToOlderContent
		affected := secret == source || classWaits
		if block := RevertBlock(secret, revert); affected && block.activeAt(input.Now) {
			return block
		}
	}
	return nil
}

// RevertBlock returns the block for a synced Secret that has reverted to earlier content, nil for none.
func RevertBlock(secret sourceref.Source, revert sourcerecord.Revert) *Block {
	switch until := revert.At.Add(sourcerecord.CSIResyncPeriod); {
	case revert.Flapping:
		return blockUntil(requeststatus.PodsDisagree, until, textutil.JoinParts(
			secret.DisplayName()+" keeps alternating between values, because the Pods that mount its SecretProviderClass have different "+
				"versions and the Secrets Store CSI driver syncs the Secret from each Pod",
			fmt.Sprintf("KICK does not restart for this Secret until one value has lasted %s", sourcerecord.CSIResyncPeriod)))
	case revert.ToOlderContent:
		return blockUntil(requeststatus.QuietPeriod, until, textutil.JoinParts(
			secret.DisplayName()+" is back at an earlier value, which the Secrets Store CSI driver may have synced from a Pod that has "+
				"not rotated yet",
			fmt.Sprintf("KICK restarts the workload if this value lasts %s", sourcerecord.CSIResyncPeriod)))
	default:
		return nil
	}
}
