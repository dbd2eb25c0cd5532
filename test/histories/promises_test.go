package histories

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// The judge checks each history after its end, from the trace alone. A clean history has no hazard, and so no excuse.
func TestPromisesInCleanHistories(t *testing.T) { checkPromises(t, false) }

func TestPromisesInHostileHistories(t *testing.T) { checkPromises(t, true) }

func checkPromises(t *testing.T, hostile bool) {
	var histories, restarts, revocations, hazards int
	excused := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t, hostile)
		t.Repeat(map[string]func(*rapid.T){"step": func(t *rapid.T) {
			oneOf(t, "action", g.actions...)(t)()
			g.c.advance(millis(t, "pause", 1, 7, 90, 450, 1300, 2500, 7000, 20000, 45000))
		}})
		g.end()
		g.c.askJudge()
		histories++
		restarts += len(g.trace.Patches)
		revocations += len(g.trace.Revocations)
		hazards += len(g.trace.Hazards)
		g.trace.Hazards = nil
		for _, broken := range g.trace.Broken() {
			promise, _, _ := strings.Cut(broken, ":")
			excused[promise]++
		}
	})
	t.Logf("%d histories, %d restarts, %d revocations, %d hazards, which excuse: %v", histories, restarts, revocations, hazards, excused)
	if tried := restarts > 0 && revocations > 0 && hostile == (hazards > 0); usesDefaults() && !tried {
		t.Error("the histories have not tried what they are for")
	}
}
