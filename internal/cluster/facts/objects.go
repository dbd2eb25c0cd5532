package facts

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
)

// SetWorkload sets the facts that the object of a workload holds. A scan, which lists each kind once, calls it without a Gathering.
func SetWorkload(facts *assess.Facts, w *workload.Workload) {
	facts.Kind = w.Key.Kind
	facts.Namespace = w.Key.Namespace
	facts.Name = w.Key.Name
	facts.Target = w.Key.ID().String()
	facts.Stamp = w.Stamp()
	facts.Generation = w.Generation()
	facts.Owner = w.Owner()
	facts.CreatedAt = w.Object().GetCreationTimestamp().Time
	facts.Rollout = w.RolloutState()
	facts.HasCanaryLabel = w.HasCanaryLabel()
}

// SetRequest sets the facts that the spec of a request holds. The request is nil if the workload has none.
func SetRequest(facts *assess.Facts, kickRequest *v1alpha1.KickRequest) {
	if kickRequest == nil {
		return
	}
	facts.RequestGeneration = kickRequest.Generation
	facts.Manual = kickRequest.Spec.Manual
	facts.Proceed = kickRequest.Spec.Proceed
}

// setWriters sets the facts that come from the managedFields of a workload. The cache does not keep those.
func setWriters(facts *assess.Facts, live *workload.Workload) {
	facts.Writes = live.Writes()
	facts.ManifestConflict = live.Manifest().Conflict()
}
