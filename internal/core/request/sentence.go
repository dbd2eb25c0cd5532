package request

import (
	"fmt"
	"strings"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// ending holds the words for one way in which a request ends well.
type ending struct {
	// claim has a place for the limits of "every Pod". done says what happened and claims nothing.
	claim, done string
}

var (
	restartComplete  = ending{"the restart is complete and every Pod%s carries the change", "the restart is complete"}
	completeAfterAll = ending{"the restart is complete after all, and every Pod%s carries the change", "the restart is complete after all"}
	replacedByHand   = ending{"every Pod%s was replaced and carries the change", "the Pods were replaced"}
	noRestartNeeded  = ending{"every running Pod%s carries the latest change", "no Pod is older than the latest change"}
)

// sentence says what the Pods carry at the end of a request, and of which Pods nothing is claimed.
func (m *machine) sentence(ending ending, lost []freshness.Pod) string {
	if caveat := Caveat(m.facts.Reborn); caveat != "" {
		return ending.done + ", but " + caveat
	}
	var which string
	if m.facts.Evidence.Rollout.Partial {
		which = " above the partition"
	}
	if stragglers := m.facts.Stragglers; stragglers.OnlyDown() {
		which += " except on nodes that are not ready (" + some(stragglers.Down) + ")"
	}
	return fmt.Sprintf(ending.claim, which) + except(lost)
}

// Caveat says why no Pod provably carries the sources that replaced immutable ones, empty for no such source.
func Caveat(reborn []deps.Source) string {
	if len(reborn) == 0 {
		return ""
	}
	names := make([]string, len(reborn))
	for i, source := range reborn {
		names[i] = fmt.Sprintf("%s %s", source.Kind, source.Name)
	}
	return "Pods may have old content of the " + some(names) + ": an immutable source was recreated under that name, and a kubelet " +
		"serves its old copy while any Pod on its node uses the name; give the source a new name"
}

// except names the Pods that may or may not still run.
func except(lost []freshness.Pod) string {
	if len(lost) == 0 {
		return ""
	}
	names := make([]string, 0, len(lost))
	for _, pod := range lost {
		names = append(names, pod.Name)
	}
	return ", except for " + strings.Join(names, ", ") + ", whose time to shut down is over: its node does not confirm the end, " +
		"so it may still run with the old content"
}
