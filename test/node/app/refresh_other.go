//go:build !linux

package main

import "errors"

func reportRefresh() error { return errors.ErrUnsupported }
