package histories

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/judge"
)

// This file has what users read in a KickRequest, and what they do to it.

// requestManualRestart writes a manual restart into the request of the workload, as kubectl kick restart does.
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
	c.logf("%s requests a restart of %s, override %v", manual.RequestedBy, w.key, manual.Override)
	c.trace.act(w, judge.AskedForRestart)
	r.Generation++
	r.Spec.Manual = &manual
	c.put(r)
}

// deleteRequest deletes the request of the workload, as a user does.
func (w *workload) deleteRequest() {
	w.c.logf("the request of %s is deleted", w.key)
	w.c.trace.act(w, judge.DeletedRequest)
	w.c.deleteObject(requestAddress(w.key))
}

// proceedAsFollower does what an administrator's kubectl kick proceed --override writes to a workload that waits for a trial.
func (w *workload) proceedAsFollower() {
	w.proceedWith(v1alpha1.Proceed{Override: true, ClusterOverride: true, AllNamespaces: true})
}

// proceedWith writes a decision to a workload that waits for a trial.
func (w *workload) proceedWith(decision v1alpha1.Proceed) {
	r := w.c.objects.request(w.key).DeepCopy()
	r.Generation++
	decision.Stamp = r.Status.Gate.Trial
	decision.RequestedBy = "alice"
	r.Spec.Proceed = &decision
	w.c.put(r)
}

func (w *workload) proceed() {
	r := w.c.objects.request(w.key).DeepCopy()
	r.Generation++
	r.Spec.Proceed = &v1alpha1.Proceed{Stamp: r.Status.CurrentRollout.ID(), RequestedBy: "alice"}
	r.Spec.Proceed.RequestedAt = new(metav1.NewMicroTime(w.c.now))
	w.c.put(r)
}

// followAdvice deletes the Pods that the request asks a user to delete: all Pods under OnDelete, and a Pod that blocks the rollout.
func (w *workload) followAdvice() {
	r := w.c.objects.request(w.key)
	if r == nil || r.Status.Phase == v1alpha1.PhaseSucceeded {
		return
	}
	for _, p := range w.live() {
		awaited := reasonOf(&r.Status) == v1alpha1.ReasonAwaitingManualReplacement
		message := r.Status.Ready().Message
		anyUnready := r.Status.Phase == v1alpha1.PhaseFailed && strings.Contains(message, "until you delete it")
		named := anyUnready || strings.Contains(message, p.name)
		blocks := !p.ready && named
		if awaited || blocks {
			p.evict()
		}
	}
}

func (c *cluster) describeRequest(w *workload) string {
	r := c.objects.request(w.key)
	if r == nil {
		return "missing"
	}
	return fmt.Sprintf("%s/%s: %s", r.Status.Phase, reasonOf(&r.Status), r.Status.Ready().Message)
}

func reasonOf(s *v1alpha1.KickRequestStatus) string { return s.Ready().Reason }
