package histories

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// deleteRequest deletes the KickRequest of a workload.
func (a *actor) deleteRequest(t *rapid.T) func() {
	key := a.workload(t).key
	return func() {
		a.oracle.logf("the request of %s is deleted", key)
		a.c.noteEvent(0)
		a.c.deleteObject(requestAddress(key))
		a.c.workloads[key].scopeChangedAt = a.c.now
	}
}

// manualRestart requests a manual restart, sometimes from a client whose clock is wrong.
func (a *actor) manualRestart(t *rapid.T) func() {
	w := a.workload(t)
	override := rapid.Bool().Draw(t, "override")
	by := oneOf(t, "by", "alice", "alice", "bob")
	ahead := millis(t, "ahead", 0, 0, 0, 1300, -1300, 1900)
	return func() {
		w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(a.c.now.Add(ahead)), RequestedBy: by, Override: override})
	}
}

// requestManualRestart writes a manual restart into the request of the workload. Its timestamp comes from the user's clock.
func (w *workload) requestManualRestart(manual v1alpha1.ManualRestart) {
	c := w.c
	r := &v1alpha1.KickRequest{}
	if current := c.objects.request(w.key); current != nil {
		r = current.DeepCopy()
	} else {
		r.Namespace = w.key.namespace()
		r.Name = requestAddress(w.key).name
		r.Spec.TargetRef = v1alpha1.TargetRef{APIVersion: w.key.kind.GroupVersion().String(), Kind: w.key.kind, Name: w.key.name, UID: w.uid}
	}
	if last := r.Spec.Manual; last != nil && manual.RequestedAt.Before(&last.RequestedAt) {
		return // The webhook refuses that.
	}
	if done := w.lastRestart.manual; done != nil && done.RequestedAt.Equal(&manual.RequestedAt) && c.now.After(w.lastRestart.decidedAt) {
		// The model's few delays can add up to the time of an earlier request. Real clocks do not meet to the microsecond.
		manual.RequestedAt.Time = manual.RequestedAt.Add(time.Microsecond)
	}
	c.oracle.logf("%s requests a restart of %s, as of %s, override %v",
		manual.RequestedBy, w.key, manual.RequestedAt.Format(clockFormat), manual.Override)
	r.Generation++
	r.Spec.Manual = &manual
	c.noteEvent(0)
	c.put(r)
	w.expectNoRequest = false
	w.manual = &manualRestart{manual, c.now, r.UID}
}

// withdrawManualRestarts withdraws every manual restart that has not started.
func (a *actor) withdrawManualRestarts(*rapid.T) func() {
	return func() {
		for _, w := range a.c.sortedWorkloads() {
			if r := a.c.objects.request(w.key).DeepCopy(); r != nil && requeststatus.ManualRestartPending(r) {
				a.oracle.logf("the restart of %s is withdrawn", w.key)
				r.Generation++
				r.Spec.Manual = nil
				a.c.noteEvent(0)
				a.c.put(r)
			}
		}
	}
}
