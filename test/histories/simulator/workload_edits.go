package simulator

import (
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// This file has what users do to workloads.

// ScaleTo sets the replicas.
func (w *Workload) ScaleTo(replicas int32) {
	w.UpdateSpec(func(s *WorkloadSpec) { s.Replicas = replicas })
}

// ScaleToZero stops all Pods.
func (w *Workload) ScaleToZero() { w.UpdateSpec(func(spec *WorkloadSpec) { spec.Replicas = 0 }) }

// DeployNextImage deploys an image that works.
func (w *Workload) DeployNextImage() { w.UpdateSpec(func(spec *WorkloadSpec) { spec.ID.Image++ }) }

// LabelAsCanary sets the label with which a workload goes first.
func (w *Workload) LabelAsCanary() {
	w.Labels = labels.Merge(w.Labels, labels.Set{v1alpha1.CanaryLabel: "true"})
	w.Store()
}

// PauseRollouts is kubectl rollout pause.
func (w *Workload) PauseRollouts() { w.UpdateSpec(func(spec *WorkloadSpec) { spec.Paused = true }) }

// DeployUnready deploys an image whose Pods never become ready. With a rolling update, old Pods keep serving.
func (w *Workload) DeployUnready() {
	w.Timing.Stuck = true
	w.UpdateSpec(func(spec *WorkloadSpec) { spec.ID.Image += 2 })
}

// TakeDown replaces all Pods by Pods that never become ready.
func (w *Workload) TakeDown() {
	w.Timing.Stuck = true
	for _, p := range w.Live() {
		p.Evict()
	}
}

// DeployAndGoDown deploys an image that never becomes ready, and then loses the old Pods too.
func (w *Workload) DeployAndGoDown() {
	w.DeployUnready()
	w.Cluster.Advance(time.Second)
	w.TakeDown()
}

// Unblock takes back what users have done to keep a rollout from completing.
func (w *Workload) Unblock() {
	w.UpdateSpec(func(s *WorkloadSpec) {
		s.Paused = false
		s.ID.ImageMissing = false
	})
	for _, p := range w.Live() {
		if !w.Parallel && p.Revision.ID.ImageMissing { // Its controller never replaces such a Pod.
			p.Evict()
		}
	}
}
