package gate

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/stored"
)

// unsteady blocks a restart after which the Pods would soon be stale again: each change that it brings is part of a restart loop, or is
// content of a synced Secret that is unlikely to last. Any other change takes the restart through.
func unsteady(input Input) *Block {
	var first *Block
	for _, source := range input.Brings.Newest() {
		block := loop(source, input)
		if !block.lasts(input.Now) {
			block = reverted(source, input)
		}
		if !block.lasts(input.Now) {
			return nil
		}
		if first == nil || block.endsBefore(first) {
			first = block
		}
	}
	return first
}

// lasts reports whether there is a block at an instant.
func (b *Block) lasts(now time.Time) bool {
	if b == nil {
		return false
	}
	return b.RecheckAt.IsZero() || now.Before(b.RecheckAt)
}

func (b *Block) endsBefore(other *Block) bool {
	return !b.RecheckAt.IsZero() && other.lasts(b.RecheckAt)
}

// reverted blocks the change of a synced Secret that has earlier content again. The rotation of a class waits for such a Secret too: new
// Pods would start on its older content, and need a second restart.
func reverted(source deps.Source, input Input) *Block {
	if input.Urgent { // The older content may fix the Pods.
		return nil
	}
	for _, secret := range slices.SortedFunc(maps.Keys(input.Reverts), deps.Source.Compare) {
		revert := input.Reverts[secret]
		awaited := source.Kind == v1alpha1.SecretProviderClass && revert.Older
		concerned := secret == source || awaited
		if block := Reverted(secret, revert); concerned && block.lasts(input.Now) {
			return block
		}
	}
	return nil
}

// Reverted is the wait for a synced Secret that has earlier content again, nil for none.
func Reverted(secret deps.Source, revert observation.Revert) *Block {
	switch until := revert.At.Add(observation.Resync); {
	case revert.Alternating:
		return timed(stored.PodsDisagree, until, fmt.Sprintf("the Secret %s keeps alternating between values, because the Pods that mount "+
			"its SecretProviderClass have different versions and the Secrets Store CSI driver syncs the Secret from each Pod; KICK does "+
			"not restart for this Secret until one value has lasted %s; restart the workloads with the oldest of those Pods, or enable "+
			"rotation in the driver", secret.Name, observation.Resync))
	case revert.Older:
		return timed(stored.QuietPeriod, until, fmt.Sprintf("the Secret %s is back at an earlier value, which the Secrets Store CSI "+
			"driver may have synced from a Pod that has not rotated yet; KICK restarts the workload if this value lasts %s",
			secret.Name, observation.Resync))
	default:
		return nil
	}
}
