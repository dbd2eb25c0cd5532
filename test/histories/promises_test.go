package histories

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/generator"
)

// The judge checks each history after its end, from the trace alone. A clean history has no hazard, and so no excuse.
func TestPromisesInCleanHistories(t *testing.T) { checkPromises(t, false) }

func TestPromisesInHostileHistories(t *testing.T) { checkPromises(t, true) }

func checkPromises(t *testing.T, hostile bool) {
	t.Parallel()
	var histories, restarts, due, hazards, limited, proceeds, wrecks, questions, warnings, outages, starts int
	waits := map[wait.Result]int{}
	excused := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		g := generator.New(t, hostile)
		trace, results := g.Play(t)
		histories++
		limited += min(trace.Limit, 1)
		proceeds += len(trace.Proceeds)
		wrecks += len(trace.GoodChanges)
		questions += len(trace.Questions)
		warnings += trace.Warnings()
		down, starting := trace.Outages()
		outages += down
		starts += starting
		restarts += len(trace.Patches)
		for result, n := range results {
			waits[result] += n
		}
		due += len(trace.DueAttempts())
		hazards += len(trace.Hazards)
		unexcused := trace
		unexcused.Hazards = nil
		for _, broken := range unexcused.Broken() {
			promise, _, _ := strings.Cut(broken, ":")
			excused[promise]++
		}
		g.PlayAftermath(t)
	})
	if histories == 0 {
		t.Fatal("no history was played: with -short, set -rapid.checks to at least 5")
	}
	t.Logf("%d histories, %d restarts, %d pipelines that had to succeed, waits: %v", histories, restarts, due, waits)
	t.Logf("%d hazards, which excuse: %v", hazards, excused)
	t.Logf("%d histories with a limit that is judged, %d with a proceed, %d with a wreck", limited, proceeds, wrecks)
	t.Logf("%d questions to the plugin, %d answers that had to warn, %d outages, %d healthy starts", questions, warnings, outages, starts)
	mostly := 2*min(limited, proceeds) > histories
	waitsEnd := waits[wait.Verified] > waits[wait.Interrupted]
	if tried := min(restarts, due, wrecks, warnings, outages) > 0 && waitsEnd && mostly && hostile == (hazards > 0); usesDefaults() && !tried {
		t.Error("the histories have not tried what they are for")
	}
}
