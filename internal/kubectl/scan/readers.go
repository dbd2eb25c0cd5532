package scan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
)

// noteReader notes an owner that reads the old value, if replacing that value is not going to replace its Pods.
func (c *checker) noteReader(u *sourceUse) {
	if !slices.ContainsFunc(u.history.Facts.Values.WithOldValue, u.reference.Reads) {
		return
	}
	if restart := c.afterNextChange(u); restart.Summary != "" {
		c.manualReaders = append(c.manualReaders,
			fmt.Sprintf("%s in %s: %s; after the change: %s", u.owner, u.owner.namespace, restart.Summary, restart.Remedy))
	}
}

// afterNextChange says why a change of the source will leave Pods stale. It is empty if KICK will restart them once its gate opens.
func (c *checker) afterNextChange(u *sourceUse) Restart {
	o := u.owner
	if o.workload == nil {
		return o.otherRestart()
	}
	switch outside := c.outsidePolicies(u); {
	case outside.Summary != "":
		return outside
	case c.kickDown():
		return Restart{Summary: "KICK is not running", Remedy: o.run(advice.Doctor)}
	case o.effective.Suspended():
		return Restart{Summary: "its policy is suspended", Remedy: o.run(advice.Explain)}
	case o.effective.DryRun():
		return c.replacedBy(o, replacement.RestartDirectly).because("its policy is in dry-run mode")
	case o.workload.RolloutState().Paused:
		return c.paused(o)
	case o.workload.RolloutState().Partitioned:
		return c.partitioned(o)
	default:
		return Restart{}
	}
}

// HasManualReaders reports whether a search has found readers of the old value that KICK will not restart.
func (r *Report) HasManualReaders() bool { return len(r.manualReaders) > 0 }

// unavailableReaders describes the readers of the old value that have no available Pod.
func (r *Report) unavailableReaders() (lines []string) {
	for _, w := range r.unhealthy {
		reads := func(place Place) bool {
			named := place.Object == w.Owner || slices.Contains(place.Consumers, w.Owner)
			return named && place.Namespace == w.Namespace
		}
		if !w.Unavailable || !slices.ContainsFunc(r.OldValue, reads) {
			continue
		}
		line := fmt.Sprintf("%s in %s: fix it, or %s", w.Owner, w.Namespace, HowToGoOnWithout(w.Owner))
		if w.Crashes.Any() {
			line += " (" + AvailableAfterCrash + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// AvailableAfterCrash explains why a ready Pod may not be available yet.
const AvailableAfterCrash = "after a crash, a Pod counts once it has been ready for a minute"

// HowToGoOnWithout says how a user keeps a workload without an available Pod from blocking a wait. The owner is KIND/NAME.
func HowToGoOnWithout(owner string) string {
	if strings.HasPrefix(owner, "daemonset/") {
		return "give it a nodeSelector that matches no node to go on without it"
	}
	return "scale it to zero to go on without it"
}
