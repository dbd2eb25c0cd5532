package process

import (
	"runtime/debug"
	"testing"
)

func TestGOGCOverridesTheDefault(t *testing.T) {
	const given = 200
	defer debug.SetGCPercent(debug.SetGCPercent(given))
	for variable, want := range map[string]int{"": gcPercent, "200": given} {
		t.Setenv("GOGC", variable)
		TuneGC(true)
		if got := debug.SetGCPercent(given); got != want {
			t.Errorf("with GOGC=%s the heap grows by %d %%, want %d", variable, got, want)
		}
	}
}
