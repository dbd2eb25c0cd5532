//go:build !wrongclock

package process

import "k8s.io/utils/clock"

// LocalClock is the clock of the node.
func LocalClock() clock.PassiveClock { return clock.RealClock{} }
