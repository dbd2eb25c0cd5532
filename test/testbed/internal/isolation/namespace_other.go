//go:build !linux

package isolation

import (
	"context"
	"errors"
)

// Run fails, because only Linux has network namespaces.
func Run(context.Context, []string) error { return errors.New("a network namespace needs Linux") }

// PlayRole does nothing.
func PlayRole() {}
