package generator

import (
	"math/rand/v2"
	"time"

	"pgregory.net/rapid"
)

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
