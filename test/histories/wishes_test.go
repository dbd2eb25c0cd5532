package histories

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/stored"
)

// forgetRequest deletes a request.
func (m *machine) forgetRequest(t *rapid.T) func() {
	key := m.workload(t).key
	return func() {
		m.judge.tell("the request of %s is deleted", key)
		m.c.disturb(0)
		m.c.drop(requestAddress(key))
		m.c.workloads[key].rescopedAt = m.c.now
	}
}

// ask requests a restart by hand.
func (m *machine) ask(t *rapid.T) func() {
	w, override := m.workload(t), rapid.Bool().Draw(t, "override")
	by := oneOf(t, "by", "alice", "alice", "bob")
	ahead := millis(t, "ahead", 0, 0, 0, 1300, -1300, 1900)
	return func() {
		w.ask(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(m.c.now.Add(ahead)), RequestedBy: by, Override: override})
	}
}

// ask puts a wish into the request of the workload. The wish is dated by the person's clock.
func (w *workload) ask(manual v1alpha1.ManualRestart) {
	c, r := w.c, &v1alpha1.KickRequest{}
	if present := c.objects.request(w.key); present != nil {
		r = present.DeepCopy()
	} else {
		r.Namespace, r.Name = namespace, requestAddress(w.key).name
		r.Spec.TargetRef = v1alpha1.TargetRef{APIVersion: w.key.kind.GroupVersion().String(), Kind: w.key.kind, Name: w.key.name, UID: w.uid}
	}
	if last := r.Spec.Manual; last != nil && manual.RequestedAt.Before(&last.RequestedAt) {
		return // The webhook refuses that.
	}
	c.judge.tell("%s asks for a restart of %s, as of %s, override %v", manual.RequestedBy, w.key, manual.RequestedAt.Format(clockFormat), manual.Override)
	r.Generation++
	r.Spec.Manual = &manual
	c.disturb(0)
	c.put(r)
	w.bornFresh, w.wish = false, &wish{manual, c.now, r.UID}
}

// withdraw takes back every restart by hand that has not begun.
func (m *machine) withdraw(*rapid.T) func() {
	return func() {
		for _, w := range m.c.sortedWorkloads() {
			if r := m.c.objects.request(w.key).DeepCopy(); r != nil && stored.WishWaits(r) {
				m.judge.tell("the restart of %s is withdrawn", w.key)
				r.Generation++
				r.Spec.Manual = nil
				m.c.disturb(0)
				m.c.put(r)
			}
		}
	}
}
