package observation

import (
	"slices"
	"time"
)

// Resync is the time within which every node of the Secrets Store CSI driver rewrites a synced Secret. Each does so every five minutes.
const Resync = 6 * time.Minute

// Synced reports whether the labels are those of a Secret that the Secrets Store CSI driver fills from the files of Pods. Each node writes
// the files of its own Pods.
func Synced(labels map[string]string) bool {
	return labels["secrets-store.csi.k8s.io/managed"] == "true"
}

// Revert is a change that brought back earlier content.
type Revert struct {
	At time.Time
	// Older is true if KICK knew that content before the content that it replaced.
	Older bool
	// Alternating is true if content has come back three times, and none of the last contents has lasted for Resync.
	Alternating bool
}

// Revert describes the last change. It returns false if that change brought new content.
func (r Record) Revert() (Revert, bool) {
	present := r.Earlier.first(r.Fingerprint)
	if present < 0 {
		return Revert{}, false
	}
	returns := 1
	for i, stint := range r.Earlier {
		if r.Earlier.first(stint.Digest) < i {
			returns++
		}
	}
	lasted := slices.ContainsFunc(r.Earlier.newest(), func(stint Stint) bool { return stint.Until.Sub(stint.Since) >= Resync })
	replaced := r.Earlier.first(r.Earlier[len(r.Earlier)-1].Digest)
	return Revert{At: r.ChangedAt, Older: present < replaced, Alternating: returns >= 3 && !lasted}, true
}
