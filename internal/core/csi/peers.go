package csi

import (
	"slices"
	"time"
)

// spread is how long KICK expects a rotation to take to all Pods. The driver polls every two minutes by default, and the kubelet adds
// up to a minute and a half.
const spread = 5 * time.Minute

// Part is what one workload has to do with the rotation of another. Canaries need that, because each workload dates a rotation itself.
type Part struct {
	// Date is the workload's own date of the rotation, zero if the rotation does not concern it.
	Date time.Time
	// Due is true if it has stale Pods, or is about to. Until is when KICK stops expecting them, zero if they are there.
	Due   bool
	Until time.Time
}

// PartOf returns the part of a peer in the rotation that has made this workload stale.
func (f Finding) PartOf(peer Finding, now time.Time) Part {
	reached := slices.ContainsFunc(peer.held, func(versions uint64) bool { return slices.Contains(f.rotated, versions) })
	switch until := f.ChangedAt.Add(spread); {
	case !reached && len(peer.held) > 0 && len(peer.Stale) == 0 && len(f.rotated) > 0 && peer.Doubt == "" && now.Before(until):
		return Part{Date: now, Due: true, Until: until}
	case len(peer.Stale) > 0:
		return Part{Date: peer.ChangedAt, Due: true}
	case peer.ChangedAt.After(f.arrivedAt):
		return Part{Date: peer.ChangedAt}
	default:
		return Part{} // The stale Pods came after its last rotation.
	}
}
