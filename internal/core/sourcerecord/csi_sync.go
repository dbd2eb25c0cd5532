package sourcerecord

import (
	"slices"
	"time"
)

// CSIResyncPeriod is the time within which every node of the Secrets Store CSI driver rewrites a synced Secret. Each node does so every
// five minutes.
const CSIResyncPeriod = 6 * time.Minute

// IsSyncedByCSI reports whether the labels are those of a Secret that the Secrets Store CSI driver fills from the files of Pods. Each node
// writes the files of its own Pods.
func IsSyncedByCSI(labels map[string]string) bool {
	return labels["secrets-store.csi.k8s.io/managed"] == "true"
}

// Revert is a change that brought back earlier content.
type Revert struct {
	At time.Time
	// ToOlderContent is true if KICK had seen the restored content before it saw the replaced content.
	ToOlderContent bool
	// Flapping is true if the content was reverted three times, and none of the last versions has lasted for CSIResyncPeriod.
	Flapping bool
}

// Revert describes the last change. It returns false if that change brought new content.
func (r Record) Revert() (Revert, bool) {
	current := r.Previous.indexOf(r.Fingerprint)
	if current < 0 {
		return Revert{}, false
	}
	reverts := 1
	for i, version := range r.Previous {
		if r.Previous.indexOf(version.Digest) < i {
			reverts++
		}
	}
	stable := slices.ContainsFunc(r.Previous.newest(), func(version PreviousVersion) bool {
		return version.Until.Sub(version.Since) >= CSIResyncPeriod
	})
	replaced := r.Previous.indexOf(r.Previous[len(r.Previous)-1].Digest)
	return Revert{At: r.ChangedAt, ToOlderContent: current < replaced, Flapping: reverts >= 3 && !stable}, true
}
