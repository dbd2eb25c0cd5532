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
	wishes "github.com/kick-dev/kick/internal/core/wish"
)

// rolloutRestart writes a foreign stamp through the real rules of the guard, and notes in met what became of it.
func (m *machine) rolloutRestart(t *rapid.T, met map[string]bool) func() {
	c, w, by := m.c, m.workload(t), oneOf(t, "by", "alice", "bob")
	return func() {
		policies := must((&facts.Scopes{Cache: c.objects}).Policies(silent, namespace))
		described := policy.Workload{Kind: v1alpha1.Deployment, Labels: w.labels}
		deciding, guarded := policy.Strictest(policy.Guards(policies, described, described, c.now))
		stamp, freeze := c.second().Format(time.RFC3339), c.guardingFreeze(w)
		switch {
		case guarded && deciding.Guard == v1alpha1.GuardRedirect:
			met["redirect"] = w.redirect(wishes.New(by, stamp, c.now)) || met["redirect"]
		case guarded && deciding.Guard != v1alpha1.GuardWarn && deciding.Guard != v1alpha1.GuardOff:
			met["refusal in a freeze"] = met["refusal in a freeze"] || freeze != ""
		case freeze != "":
			c.judge.fail("I9: the guard lets a restart of %s pass the cluster policy %s", w.key, freeze)
		default:
			w.bornFresh = false
			w.respec(func(s *workloadSpec) { s.id.stamp = stamp })
		}
	}
}

// guardingFreeze names a cluster policy that holds a managed workload and lets no foreign stamp pass, empty for none.
func (c *cluster) guardingFreeze(w *workload) string {
	for _, p := range clusterRules(c.objects, w.labels) {
		strict := p.Spec.Guard == v1alpha1.GuardEnforce || p.Spec.Guard == v1alpha1.GuardRedirect
		if strict && !p.Spec.DryRun && frozenBy(p, c.now) && len(managersOf(c.objects, w.key, w.labels)) > 0 {
			return p.Name
		}
	}
	return ""
}

// redirect puts a signed wish on the workload. It reports false if no manager has the key yet.
func (w *workload) redirect(asked wishes.Wish) bool {
	c := w.c
	if len(c.managers) == 0 || len(c.managers[0].ledger.Key().Secret) == 0 {
		return false
	}
	c.judge.tell("the restart of %s by %s is redirected", w.key, asked.By)
	w.bornFresh, w.redirected = false, must(asked.Sign(c.managers[0].ledger.Key().Secret, w.uid))
	c.disturb(0)
	w.moved()
	return true
}

// moveWish stores one of the two patches by which a manager moves a wish from a workload to its request.
func (w writer) moveWish(object, patched client.Object) {
	c := w.m.c
	if r, is := patched.(*v1alpha1.KickRequest); is {
		former := c.objects[addressOf(r)].(*v1alpha1.KickRequest).Spec.Manual
		r.Generation++
		w.save(r)
		c.wishTaken(r, former)
	} else {
		carrier, _ := workloads.Of(patched)
		target := c.workloads[keyOf(carrier.Key)]
		target.redirected = ""
		c.disturb(0)
		target.moved()
	}
	copyInto(object, c.objects[addressOf(object)])
}

// wishTaken tells the judge that a request holds a redirected restart. The guard grants no override, but the former wish of
// the request may stay with its own.
func (c *cluster) wishTaken(r *v1alpha1.KickRequest, former *v1alpha1.ManualRestart) {
	w, manual := c.workloads[workloadKey{r.Spec.TargetRef.Kind, r.Spec.TargetRef.Name}], *r.Spec.Manual
	if w.wish != nil && w.wish.RequestedBy == manual.RequestedBy && w.wish.RequestedAt.Equal(&manual.RequestedAt) {
		w.wish = &wish{manual, w.wish.madeAt, r.UID}
		return
	}
	if manual.Override && !equality.Semantic.DeepEqual(&manual, former) {
		c.judge.fail("I9: the redirected restart of %s has an override", w.key)
	}
	c.disturb(0)
	w.wish = &wish{manual, manual.RequestedAt.Time, r.UID}
}
