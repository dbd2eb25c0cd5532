package csi

import (
	"slices"
	"time"
)

// maxPropagationTime is how long KICK expects a rotation to take until it reaches all Pods. The driver polls every two minutes by default,
// and the kubelet adds up to a minute and a half.
const maxPropagationTime = 5 * time.Minute

// PeerRotation says how the rotation of one workload affects another workload, the peer. Canaries need this, because each workload has its
// own change time for a rotation.
type PeerRotation struct {
	// RotatedAt is the peer's own change time for the rotation, zero if the rotation does not affect the peer.
	RotatedAt time.Time
	// NeedsRestart is true if the peer has stale Pods, or is about to. ExpectedUntil is when KICK stops expecting stale Pods, zero if the
	// peer has some already.
	NeedsRestart  bool
	ExpectedUntil time.Time
}

// PeerRotation returns how the rotation that has made this workload stale affects a peer.
func (r Result) PeerRotation(peer Result, now time.Time) PeerRotation {
	reached := slices.ContainsFunc(peer.podVersions, func(versions uint64) bool { return slices.Contains(r.rotatedVersions, versions) })
	peerLooksFresh := len(peer.podVersions) > 0 && len(peer.Stale) == 0 && peer.Unverifiable == ""
	notReachedYet := len(r.rotatedVersions) > 0 && !reached
	switch until := r.ChangedAt.Add(maxPropagationTime); {
	case peerLooksFresh && notReachedYet && now.Before(until):
		return PeerRotation{RotatedAt: now, NeedsRestart: true, ExpectedUntil: until}
	case len(peer.Stale) > 0:
		return PeerRotation{RotatedAt: peer.ChangedAt, NeedsRestart: true}
	case peer.ChangedAt.After(r.oldestStaleScheduledAt):
		return PeerRotation{RotatedAt: peer.ChangedAt}
	default:
		return PeerRotation{} // The stale Pods were scheduled after the peer's last rotation.
	}
}
