package main

import (
	"errors"
	"log"
	"strings"
	"testing"
)

func TestASoakGoesOnAfterAFailureAndListsTheSeedsByPromise(t *testing.T) {
	outputs := map[uint64]string{1: "  broken promise: Limits: web\n  broken promise: Limits: api", 3: "panic: no"}
	run := func(h history) ([]byte, error) {
		if output, fails := outputs[h.seed]; fails {
			return []byte(output), errors.New("exit status 2")
		}
		return nil, nil
	}
	var out strings.Builder
	failed := soak([]history{{"Clean", 1, 9}, {"Clean", 2, 9}, {"Hostile", 3, 9}}, run, log.New(&out, "", 0))
	const want = `
Limits:
  go test ./test/histories -test.run=TestPromisesInClean -rapid.checks=1 -rapid.shrinktime=0s -rapid.steps=9 -rapid.seed=1

Outside the judge (exit status 2):
  go test ./test/histories -test.run=TestPromisesInHostile -rapid.checks=1 -rapid.shrinktime=0s -rapid.steps=9 -rapid.seed=3

1 passed, 2 failed
`
	if failed != 2 || !strings.HasSuffix(out.String(), want) {
		t.Errorf("%d have failed:\n%s", failed, &out)
	}
}
