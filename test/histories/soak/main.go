// Command soak runs random histories with new seeds on all cores, and lists the seeds that fail. Each history has a process of its own, so
// that a panic or an endless loop costs only that history.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"k8s.io/client-go/util/workqueue"
)

// history identifies one random history.
type history struct {
	// profile is Clean or Hostile.
	profile string
	seed    uint64
	steps   int
}

// flags are those of `go test` and of the test binary that replay the history.
func (h history) flags() []string {
	return []string{
		"-test.run=TestPromisesIn" + h.profile, "-rapid.checks=1", "-rapid.shrinktime=0s",
		fmt.Sprint("-rapid.steps=", h.steps), fmt.Sprint("-rapid.seed=", h.seed),
	}
}

func main() {
	binary := flag.String("binary", "bin/histories.test", "the compiled tests of test/histories")
	checks := flag.Uint("checks", 300, "how many clean histories to run, and how many hostile ones")
	steps := flag.Int("steps", 300, "the average number of steps in a history")
	flag.Parse()
	var histories []history
	for range *checks {
		histories = append(histories, history{"Clean", rand.Uint64(), *steps}, history{"Hostile", rand.Uint64(), *steps})
	}
	run := func(h history) ([]byte, error) {
		command := exec.Command(*binary, append(h.flags(), "-test.timeout=10m", "-story=0")...)
		command.Env = append(os.Environ(), "GOMAXPROCS=1")
		return command.CombinedOutput()
	}
	if failed := soak(histories, run, log.New(os.Stdout, "", 0)); failed > 0 {
		os.Exit(1)
	}
}

// soak runs all histories, and counts those that fail.
func soak(histories []history, run func(history) ([]byte, error), out *log.Logger) (failed int) {
	var mu sync.Mutex
	byPromise := map[string][]history{}
	done := 0
	workqueue.ParallelizeUntil(context.Background(), runtime.GOMAXPROCS(0), len(histories), func(i int) {
		h := histories[i]
		output, err := run(h)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			failed++
			for _, promise := range brokenPromises(output, err) {
				out.Printf("%s history %d fails: %s", h.profile, h.seed, promise)
				byPromise[promise] = append(byPromise[promise], h)
			}
		}
		if done++; done%50 == 0 {
			out.Printf("%d of %d histories done", done, len(histories))
		}
	})
	for _, promise := range slices.Sorted(maps.Keys(byPromise)) {
		out.Printf("\n%s:", promise)
		for _, h := range byPromise[promise] {
			out.Print("  go test ./test/histories ", strings.Join(h.flags(), " "))
		}
	}
	out.Printf("\n%d passed, %d failed", done-failed, failed)
	return failed
}

var brokenPromise = regexp.MustCompile(`(?m)^\s*broken promise: ([^:]+):`)

// brokenPromises names the promises in the output of a failed history.
func brokenPromises(output []byte, err error) (promises []string) {
	for _, match := range brokenPromise.FindAllSubmatch(output, -1) {
		promises = append(promises, string(match[1]))
	}
	if len(promises) == 0 {
		return []string{fmt.Sprintf("Outside the judge (%v)", err)}
	}
	slices.Sort(promises)
	return slices.Compact(promises)
}
