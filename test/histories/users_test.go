package histories

import (
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// This file has what users do to workloads.

func (w *workload) scaleTo(replicas int32) {
	w.updateSpec(func(s *workloadSpec) { s.replicas = replicas })
}

func (w *workload) scaleToZero() { w.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 }) }

func (w *workload) deployNextImage() { w.updateSpec(func(spec *workloadSpec) { spec.id.image++ }) }

func (w *workload) labelAsCanary() {
	w.labels = labels.Merge(w.labels, labels.Set{v1alpha1.CanaryLabel: "true"})
	w.store()
}

func (w *workload) pauseRollouts() { w.updateSpec(func(spec *workloadSpec) { spec.paused = true }) }

// deployUnready deploys an image whose Pods never become ready. With a rolling update, old Pods keep serving.
func (w *workload) deployUnready() {
	w.timing.stuck = true
	w.updateSpec(func(spec *workloadSpec) { spec.id.image += 2 })
}

// takeDown replaces all Pods by Pods that never become ready.
func (w *workload) takeDown() {
	w.timing.stuck = true
	for _, p := range w.live() {
		p.evict()
	}
}

func (w *workload) deployAndGoDown() {
	w.deployUnready()
	w.c.advance(time.Second)
	w.takeDown()
}

// unblock takes back what users have done to keep a rollout from completing.
func (w *workload) unblock() {
	w.updateSpec(func(s *workloadSpec) {
		s.paused = false
		s.id.imageMissing = false
	})
	for _, p := range w.live() {
		if !w.parallel && p.revision.id.imageMissing { // Its controller never replaces such a Pod.
			p.evict()
		}
	}
}
