package revocation

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Unavailable is a workload for which NoPodAvailable is true. Nothing shows that the values which it reads work.
type Unavailable struct {
	Namespace, Owner string
	// References are those of its template and of its Pods.
	References []sourceref.Reference
}

// NoPodAvailable reports whether a workload wants Pods, and none of them has been ready for minReadySeconds. It goes by the Pods, because
// the workload's status can still count a Pod that is gone. A DaemonSet keeps its Pod on a node that is down, and does not count that node.
func NoPodAvailable(state rollout.State, pods []freshness.Pod, now time.Time) bool {
	wantsPods := state.Replicas > 0
	minReady := time.Duration(state.MinReadySeconds) * time.Second
	for _, pod := range pods {
		if pod.Terminating() {
			continue
		}
		wantsPods = true
		if lasted := minReady == 0 || now.Sub(pod.StableSince) >= minReady; lasted && !pod.NotReady {
			return false
		}
	}
	return wantsPods
}

// checkAvailability notes the unavailable workloads that depend on the new value, whoever has replaced their Pods.
func (c *check) checkAvailability(snapshot Snapshot) {
	kind := UnavailableNotAwaited
	if c.goal.Strict {
		kind = ReaderUnavailable
	}
	for _, workload := range slices.Concat(snapshot.Search.Unavailable, snapshot.Copies.Unavailable) {
		if c.needsNewValue(workload, snapshot.Copies.Sources) {
			c.note(Finding{Kind: kind, Source: Key{Namespace: workload.Namespace}, Owner: workload.Owner})
		}
	}
}

// needsNewValue reports whether a workload reads a rotated key, or a key that had the old value. A workload that was seen with the old
// value counts too, because it may have the new one as a literal, or from a source with a new name.
func (c *check) needsNewValue(workload Unavailable, copies []Source) bool {
	for _, reference := range workload.References {
		key := Key{Namespace: workload.Namespace, Source: reference.Source}
		isRotated := func(source Source) bool {
			reads := len(source.RotatedKeys) == 0 || slices.ContainsFunc(source.RotatedKeys, reference.Reads)
			return source.Key == key && reads
		}
		if slices.ContainsFunc(copies, isRotated) || slices.ContainsFunc(c.Memory.Places[key].Keys, reference.Reads) {
			return true
		}
	}
	_, hadOldValue := c.Memory.Owners[ownerKey(workload.Namespace, workload.Owner)]
	return hadOldValue
}
