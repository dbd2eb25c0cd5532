//go:build !linux

package enclosure

import "errors"

type cgroup struct{}

// Missing names what this machine lacks for an enclosure in a folder.
func Missing(string) []string { return []string{"Linux"} }

func keep(roleArguments) error { return errors.ErrUnsupported }

func runInit(roleArguments) error { return errors.ErrUnsupported }
