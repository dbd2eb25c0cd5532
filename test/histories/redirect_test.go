package histories

import (
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/test/histories/judge"
)

// redirect is kubectl rollout restart under guard: Redirect. The webhook refuses it until a manager has the key.
func (c *kickCluster) redirect(w *workload) {
	if len(c.managers) == 0 || len(c.managers[0].ledger.Key().Secret) == 0 {
		return
	}
	c.logf("a restart of %s is redirected", w.key)
	c.trace.act(w, judge.AskedForRestart)
	manual := restartannotation.NewRedirect("bob", c.second().Format(time.RFC3339), c.now)
	w.setRedirected(must(manual.Sign(c.managers[0].ledger.Key().Secret, w.uid)))
}

// moveRedirect stores one of the two patches by which a manager moves a redirected restart from a workload to its request.
func (w writer) moveRedirect(object, patched client.Object) {
	c := w.m.c
	if r, is := patched.(*v1alpha1.KickRequest); is {
		r.Generation++
		w.save(r)
	} else {
		annotated, _ := workloads.Of(patched)
		c.workloads[keyOf(annotated.Key)].setRedirected("")
	}
	copyInto(object, c.objects[addressOf(object)])
}
