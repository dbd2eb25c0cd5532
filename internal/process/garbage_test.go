package process

import (
	"runtime/debug"
	"testing"
)

func TestGOGCHasTheLastWord(t *testing.T) {
	const given = 200
	defer debug.SetGCPercent(debug.SetGCPercent(given))
	for variable, want := range map[string]int{"": heapGrowth, "200": given} {
		t.Setenv("GOGC", variable)
		SaveMemory(true)
		if got := debug.SetGCPercent(given); got != want {
			t.Errorf("with GOGC=%s the heap grows by %d %%, want %d", variable, got, want)
		}
	}
}
