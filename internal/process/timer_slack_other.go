//go:build !linux

package process

// RelaxTimers does nothing, because only Linux has a setting for timer slack.
func RelaxTimers() {}
