package scan

import (
	"fmt"
	"slices"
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
	target := fmt.Sprintf("%s -n %s", o, o.namespace)
	switch outside := c.outsidePolicies(u); {
	case outside.Summary != "":
		return outside
	case c.kick != nil && !c.kick.Ready():
		return Restart{Summary: "KICK is not running", Remedy: runDoctor}
	case o.effective.Suspended():
		return Restart{Summary: "its policy is suspended", Remedy: "kubectl kick explain " + target}
	case o.effective.DryRun():
		return Restart{Summary: "its policy is in dry-run mode", Remedy: o.directRestart()}
	case o.workload.RolloutState().Paused:
		return Restart{Summary: "it is paused", Remedy: "kubectl rollout resume " + target}
	case o.workload.RolloutState().Partitioned:
		return Restart{Summary: "its rolling update partition excludes some Pods", Remedy: "lower the partition of " + o.String()}
	default:
		return Restart{}
	}
}

// HasManualReaders reports whether a search has found readers of the old value that KICK will not restart.
func (r *Report) HasManualReaders() bool { return len(r.manualReaders) > 0 }
