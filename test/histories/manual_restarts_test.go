package histories

import (
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/test/histories/judge"
)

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

// redirect is kubectl rollout restart under guard: Redirect. The webhook refuses it until a manager has the key.
func (w *workload) redirect() {
	c := w.c
	if len(c.managers) == 0 || len(c.managers[0].ledger.Key().Secret) == 0 {
		return
	}
	c.logf("a restart of %s is redirected", w.key)
	c.trace.act(w, judge.AskedForRestart)
	manual := restartannotation.NewRedirect("bob", c.second().Format(time.RFC3339), c.now)
	w.redirected = must(manual.Sign(c.managers[0].ledger.Key().Secret, w.uid))
	w.store()
}

// moveRedirect stores one of the two patches by which a manager moves a redirected restart from a workload to its request.
func (w writer) moveRedirect(object, patched client.Object) {
	c := w.m.c
	if r, is := patched.(*v1alpha1.KickRequest); is {
		r.Generation++
		w.save(r)
	} else {
		annotated, _ := workloads.Of(patched)
		target := c.workloads[keyOf(annotated.Key)]
		target.redirected = ""
		target.store()
	}
	copyInto(object, c.objects[addressOf(object)])
}
