package histories

import (
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"pgregory.net/rapid"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// rolloutRestart simulates kubectl rollout restart under the webhook's real rules, and records the outcome in seen.
func (a *actor) rolloutRestart(t *rapid.T, seen map[string]bool) func() {
	c := a.c
	w := a.workload(t)
	by := oneOf(t, "by", "alice", "bob")
	return func() {
		policies := must((&facts.Resolver{Cache: c.objects}).Policies(quietCtx, namespace))
		described := policy.Workload{Kind: v1alpha1.Deployment, Labels: w.labels}
		deciding, guarded := policy.StrictestGuard(policy.GuardPolicies(policies, described, described, c.now))
		stamp := c.second().Format(time.RFC3339)
		freeze := c.enforcedFreeze(w)
		switch {
		case guarded && deciding.Guard == v1alpha1.GuardRedirect:
			seen["redirect"] = w.redirect(restartannotation.NewRedirect(by, stamp, c.now)) || seen["redirect"]
		case guarded && deciding.Guard != v1alpha1.GuardWarn && deciding.Guard != v1alpha1.GuardOff:
			seen["refusal in a freeze"] = seen["refusal in a freeze"] || freeze != ""
		case freeze != "":
			c.oracle.fail("I9: the webhook lets a restart of %s bypass the cluster policy %s", w.key, freeze)
		default:
			w.expectNoRequest = false
			w.updateSpec(func(s *workloadSpec) { s.id.stamp = stamp })
		}
	}
}

// enforcedFreeze names a cluster policy that blocks the restarts of a managed workload, including kubectl rollout restart. It returns "" if
// there is none.
func (c *cluster) enforcedFreeze(w *workload) string {
	for _, p := range clusterPoliciesFor(c.objects, w.labels) {
		strict := p.Spec.Guard == v1alpha1.GuardEnforce || p.Spec.Guard == v1alpha1.GuardRedirect
		if strict && !p.Spec.DryRun && frozenBy(p, c.now) && len(managingPolicies(c.objects, w.key, w.labels)) > 0 {
			return p.Name
		}
	}
	return ""
}

// redirect puts the signed annotation of a redirected restart on the workload. It returns false if no manager has the key yet.
func (w *workload) redirect(manual restartannotation.Redirect) bool {
	c := w.c
	if len(c.managers) == 0 || len(c.managers[0].ledger.Key().Secret) == 0 {
		return false
	}
	c.oracle.logf("the restart of %s by %s is redirected", w.key, manual.By)
	w.expectNoRequest = false
	w.redirected = must(manual.Sign(c.managers[0].ledger.Key().Secret, w.uid))
	c.noteEvent(0)
	w.store()
	return true
}

// moveRedirect stores one of the two patches by which a manager moves a redirected restart from a workload to its request.
func (w writer) moveRedirect(object, patched client.Object) {
	c := w.m.c
	if r, is := patched.(*v1alpha1.KickRequest); is {
		previous := c.objects[addressOf(r)].(*v1alpha1.KickRequest).Spec.Manual
		r.Generation++
		w.save(r)
		c.noteRedirectAccepted(r, previous)
	} else {
		annotated, _ := workloads.Of(patched)
		target := c.workloads[keyOf(annotated.Key)]
		target.redirected = ""
		c.noteEvent(0)
		target.store()
	}
	copyInto(object, c.objects[addressOf(object)])
}

// noteRedirectAccepted tells the oracle that a request contains a redirected restart. A redirect grants no override, but the request may
// keep its previous manual restart with that restart's override.
func (c *cluster) noteRedirectAccepted(r *v1alpha1.KickRequest, previous *v1alpha1.ManualRestart) {
	w := c.workloads[workloadKey{r.Spec.TargetRef.Kind, r.Spec.TargetRef.Name}]
	manual := *r.Spec.Manual
	if w.manual != nil && w.manual.RequestedBy == manual.RequestedBy && w.manual.RequestedAt.Equal(&manual.RequestedAt) {
		w.manual = &manualRestart{manual, w.manual.createdAt, r.UID}
		return
	}
	if manual.Override && !equality.Semantic.DeepEqual(&manual, previous) {
		c.oracle.fail("I9: the redirected restart of %s has an override", w.key)
	}
	c.noteEvent(0)
	w.manual = &manualRestart{manual, manual.RequestedAt.Time, r.UID}
}
