// Package rollout measures the progress of a Deployment, StatefulSet or DaemonSet, by the rules of `kubectl rollout status`.
package rollout

import (
	"time"

	"k8s.io/apimachinery/pkg/util/intstr"
)

// State is the progress of a workload's current rollout.
type State struct {
	Traits
	// Complete: the controller has seen the present template and every Pod that should run runs it.
	Complete bool
	// Failed: the controller itself gave up on a template (a Deployment's progress deadline). See Concerning.
	Failed bool
	// FailedAt and FailedRevision say when, in whole seconds, and on which revision the controller gave up, if known.
	FailedAt       time.Time
	FailedRevision string
	// Paused: the template may change but nothing is rolled out (Deployment).
	Paused bool
	// OnDelete: Pods take a new template only when somebody deletes them.
	OnDelete bool
	// EvictsBefore is the time before which a Pod was created if a restart by eviction replaces it, zero for none.
	EvictsBefore time.Time
	// ReleaseInProgress is true while the controller works on the spec, although it may replace no Pod just now.
	ReleaseInProgress bool
	// Partitioned: a complete rollout still leaves Pods of an older template running (a StatefulSet's partition).
	Partitioned bool
	// Progress counts the work of an incomplete rollout. Missing counts the Pods that are not yet updated and available.
	Progress Progress
	Missing  int32
	// Replicas is how many Pods should run. Surges is true if old Pods keep serving until new Pods are ready.
	Replicas int32
	Surges   bool
	// MinAvailable is how many ready Pods a rollout leaves alone. It takes a ready Pod only from those above this number.
	MinAvailable int32
	// OnlyMissingPods is true if an incomplete workload serves and replaces no Pod. It only lacks some, as after scaling up.
	OnlyMissingPods bool
	// ParallelPods is true if a rollout takes the last Pod even while earlier ones are down (a StatefulSet with parallel Pods).
	ParallelPods bool
	// OrderedReady is true if a rollout replaces no Pod while one is not ready, not even that Pod (any other StatefulSet).
	OrderedReady bool
	// Available: some Pod is available, so all its containers run.
	Available bool
	// Message says in words what an incomplete rollout waits for.
	Message string
}

// Revision is the ReplicaSet or ControllerRevision that holds the present template.
type Revision struct {
	Name string
	// CreatedAt bounds the start of the Pods of this revision from below, in whole seconds. After a rollback it is
	// old: a weaker bound, and still a true one.
	CreatedAt time.Time
	// ByEviction is true if the revision is no object. It then stands for all Pods that are no older than CreatedAt.
	ByEviction bool
}

// ForRevision returns the state as far as it concerns the present revision, nil for none yet. A Deployment shows the failure of a former
// template until the ReplicaSet of the present one is made or, where an old one is taken up again, has made progress.
func (s State) ForRevision(current *Revision) State {
	outdated := current == nil || s.FailedRevision != "" && s.FailedRevision != current.Name ||
		!s.FailedAt.IsZero() && s.FailedAt.Before(current.CreatedAt)
	if outdated {
		s.Failed = false
		s.FailedAt = time.Time{}
		s.FailedRevision = ""
	}
	return s
}

// Degraded reports whether Pods are missing although none is left to replace.
func (s State) Degraded() bool {
	return s.Missing > 0 && s.Progress.Remaining == 0 && s.Progress.Updated > 0
}

// scaledValue resolves a number or percentage of Pods. The API server has validated it, and absent means the fallback.
func scaledValue(value *intstr.IntOrString, fallback intstr.IntOrString, total int32, roundUp bool) int32 {
	pods, _ := intstr.GetScaledValueFromIntOrPercent(intstr.ValueOrDefault(value, fallback), int(total), roundUp)
	return int32(pods)
}

// ManagerWrite is the last write of a field manager to a workload.
type ManagerWrite struct {
	Manager string
	// At is in whole seconds. The API server does not move it for a write that only removes fields.
	At time.Time
	// OwnsTemplate is true where the manager owns fields of the Pod template.
	OwnsTemplate bool
}
