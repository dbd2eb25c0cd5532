package csi

import (
	"slices"
	"time"
)

// maxPropagationTime is how long KICK expects a rotation to take to all Pods. The driver polls every two minutes by default, and the kubelet adds
// up to a minute and a half.
const maxPropagationTime = 5 * time.Minute

// PeerRotation is what one workload has to do with the rotation of another. Canaries need that, because each workload dates a rotation itself.
type PeerRotation struct {
	// RotatedAt is the workload's own date of the rotation, zero if the rotation does not concern it.
	RotatedAt time.Time
	// NeedsRestart is true if it has stale Pods, or is about to. Until is when KICK stops expecting them, zero if they are there.
	NeedsRestart  bool
	ExpectedUntil time.Time
}

// PeerRotation returns the part of a peer in the rotation that has made this workload stale.
func (f Result) PeerRotation(peer Result, now time.Time) PeerRotation {
	reached := slices.ContainsFunc(peer.podVersions, func(versions uint64) bool { return slices.Contains(f.rotatedVersions, versions) })
	switch until := f.ChangedAt.Add(maxPropagationTime); {
	case !reached && len(peer.podVersions) > 0 && len(peer.Stale) == 0 && len(f.rotatedVersions) > 0 && peer.Unverifiable == "" && now.Before(until):
		return PeerRotation{RotatedAt: now, NeedsRestart: true, ExpectedUntil: until}
	case len(peer.Stale) > 0:
		return PeerRotation{RotatedAt: peer.ChangedAt, NeedsRestart: true}
	case peer.ChangedAt.After(f.oldestStaleScheduledAt):
		return PeerRotation{RotatedAt: peer.ChangedAt}
	default:
		return PeerRotation{} // The stale Pods came after its last rotation.
	}
}
