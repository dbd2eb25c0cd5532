// Package timeutil picks the earliest or latest of several times. The zero time stands for "none".
package timeutil

import (
	"slices"
	"time"
)

// Latest returns the latest of one or more times.
func Latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Earliest returns the earlier of two times. If one is zero, it returns the other.
func Earliest(a, b time.Time) time.Time {
	bIsEarlier := !b.IsZero() && b.Before(a)
	if a.IsZero() || bIsEarlier {
		return b
	}
	return a
}

// maxClockSkew is by how much the clock that wrote a time may be ahead of this one.
const maxClockSkew = time.Minute

// LatestNotInFuture returns the latest of some times that are not far in the future, the zero time for none.
func LatestNotInFuture(now time.Time, times ...time.Time) (latest time.Time) {
	for _, at := range times {
		if !at.After(now.Add(maxClockSkew)) {
			latest = Latest(latest, at)
		}
	}
	return latest
}
