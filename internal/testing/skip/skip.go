// Package skip ends a test for which the machine lacks something, or the user lacks the time.
package skip

import (
	"os"
	"testing"
)

// OutsideCI skips the test. In KICK's own CI, where nobody reads the log of a green run, it fails the test. Other people's pipelines set
// CI too, so that variable does not count.
func OutsideCI(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv("KICK_CI") != "" {
		t.Fatal(reason)
	}
	t.Skip(reason)
}

// IfShort leaves a test that takes seconds out of go test -short.
func IfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}
