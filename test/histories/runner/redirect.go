package runner

import (
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// Redirect is kubectl rollout restart under guard: Redirect. The webhook refuses it until a manager has the key.
func (c *Cluster) Redirect(w *simulator.Workload) {
	if len(c.Managers) == 0 || len(c.Managers[0].Ledger.Key().Secret) == 0 {
		return
	}
	c.Logf("a restart of %s is redirected", w.Key)
	c.Trace.Act(w, judge.AskedForRestart)
	manual := restartannotation.NewRedirect("bob", c.Second().Format(time.RFC3339), c.Now)
	w.SetRedirected(must.Value(manual.Sign(c.Managers[0].Ledger.Key().Secret, w.UID)))
}

// moveRedirect stores one of the two patches by which a manager moves a redirected restart from a workload to its request.
func (w writer) moveRedirect(object, patched client.Object) {
	c := w.m.c
	if r, is := patched.(*v1alpha1.KickRequest); is {
		r.Generation++
		w.save(r)
	} else {
		annotated, _ := workloads.Of(patched)
		c.Workloads[keyOf(annotated.Key)].SetRedirected("")
	}
	simulator.CopyInto(object, c.Objects[simulator.AddressOf(object)])
}
