package skip

import "testing"

// recorder notes a failure, and ends no test.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Fatal(...any) { r.failed = true }
func (r *recorder) Skip(...any)  {}

func TestOnlyTheProjectsOwnCITurnsASkipIntoAFailure(t *testing.T) {
	t.Setenv("CI", "true")
	for value, fails := range map[string]bool{"": false, "true": true} {
		t.Setenv("KICK_CI", value)
		r := &recorder{TB: t}
		if OutsideCI(r, "a tool is missing"); r.failed != fails {
			t.Errorf("with KICK_CI=%q, failed is %t", value, r.failed)
		}
	}
}
