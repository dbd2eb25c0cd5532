package histories

import (
	"flag"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// defaults holds the defaults of rapid's flags. The seed is fixed, so only a change of the code can make a run fail.
var defaults = map[string]string{"rapid.checks": "70", "rapid.steps": "180", "rapid.seed": "1", "rapid.nofailfile": "true"}

var allHistories = flag.Bool("all-histories", false, "play all random histories of the fixed seed, instead of the first fifth")

func usesDefaults() bool {
	for name, value := range defaults {
		if flag.Lookup(name).Value.String() != value {
			return false
		}
	}
	return true
}

func TestMain(m *testing.M) {
	for name, value := range defaults {
		must(name, flag.Set(name, value))
	}
	flag.Parse()
	switch {
	case *allHistories, !usesDefaults():
	case testing.Short():
		must("rapid.checks", flag.Set("rapid.checks", "3"))
	default:
		must("rapid.checks", flag.Set("rapid.checks", "14"))
	}
	debug.SetGCPercent(800) // The heap is small, so the default collects all the time.
	os.Exit(m.Run())
}

// oneOf draws each choice about equally often. On its own, rapid favours the first choices.
func oneOf[T any](t *rapid.T, label string, choices ...T) T {
	return choices[drawIndex(t, label, len(choices))]
}

// oneIn is true about once in n draws.
func oneIn(t *rapid.T, label string, n int) bool { return drawIndex(t, label, n) == 0 }

func drawIndex(t *rapid.T, label string, n int) int {
	return rand.New(rand.NewPCG(rapid.Uint64().Draw(t, label), rapid.Uint64().Draw(t, label))).IntN(n)
}

func millis(t *rapid.T, label string, choices ...int) time.Duration {
	return time.Duration(oneOf(t, label, choices...)) * time.Millisecond
}
