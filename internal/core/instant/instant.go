// Package instant picks the earliest or latest of several times. The zero time stands for "none".
package instant

import (
	"slices"
	"time"
)

// Latest returns the latest of one or more times.
func Latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Earliest returns the earlier of two times. If one is zero, it returns the other.
func Earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
