package histories

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The namespace writes policies, guards, overrides and stamps at random. No restart passes that a cluster policy alone would hold.
func TestRandomHistoriesUnderClusterPolicies(t *testing.T) {
	met := map[string]bool{}
	rapid.Check(t, func(t *rapid.T) {
		m := newMachine(t)
		m.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
		m.impose(t)()
		restart := func(t *rapid.T) func() { return m.rolloutRestart(t, met) }
		actions := []action{
			m.impose, m.impose, m.guardedPolicy, m.guardedPolicy, m.guardedPolicy, m.removePolicy, m.relabelWorkload, m.forgetRequest,
			restart, restart, restart, m.ask, m.ask, m.askAsAdministrator, m.askDespiteSuspension, m.withdraw,
			m.edit, m.edit, m.edit, m.wait, m.wait, m.kill,
		}
		for range 40 {
			oneOf(t, "action", actions...)(t)()
			m.c.pass(millis(t, "pause", 0, 90, 1300, 7000, 45000))
			m.judge.report()
			for _, object := range m.c.objects.all("KickRequest") {
				r := object.(*v1alpha1.KickRequest)
				if history := r.Status.History; len(history) > 0 && history[0].Manual != nil && history[0].Waited != nil {
					wasSuspended := slices.Contains(history[0].Waited.Reasons, v1alpha1.ReasonPolicySuspended)
					met["overridden suspension"] = met["overridden suspension"] || wasSuspended && len(history[0].Manual.OverrideSuspend) > 0
				}
				if r.Spec.Manual != nil && r.Spec.Manual.Override && r.Status.Gate != nil {
					met["held override"] = met["held override"] || r.Status.Gate.Reason == v1alpha1.ReasonOutsideSchedule
				}
			}
		}
		m.settle()
	})
	for _, event := range []string{"held override", "overridden suspension", "redirect", "refusal in a freeze"} {
		if !met[event] {
			t.Errorf("no history had a %s", event)
		}
	}
}

func drawGuard(t *rapid.T) v1alpha1.GuardMode {
	return oneOf(t, "guard", v1alpha1.GuardEnforce, v1alpha1.GuardRedirect, v1alpha1.GuardRedirect, v1alpha1.GuardWarn, v1alpha1.GuardOff)
}

func (m *machine) guardedPolicy(t *rapid.T) func() {
	name, spec := oneOf(t, "name", "first", "first", "second"), drawPolicy(t)
	spec.Guard, spec.DryRun = drawGuard(t), oneIn(t, "dry run", 4)
	return func() { m.c.editPolicy(name, func(p *v1alpha1.KickPolicySpec) { *p = spec }) }
}

// impose writes one of two cluster policies.
func (m *machine) impose(t *rapid.T) func() {
	name, terms := oneOf(t, "name", "ice", "ice", "rule"), drawPolicy(t)
	spec := v1alpha1.ClusterKickPolicySpec{
		Suspend: terms.Suspend, DryRun: terms.DryRun, Schedule: terms.Schedule, Restart: terms.Restart, Guard: drawGuard(t),
		OverrideRight: oneOf(t, "right", "", v1alpha1.OverrideInCluster),
	}
	switch oneOf(t, "reach", "manages", "restrains", "freezes") {
	case "manages":
		spec.Discovery, spec.GitOps, spec.Adoption = &terms.Discovery, terms.GitOps, terms.Adoption
	case "freezes":
		spec.ScheduleOnly, spec.Restart.Canary, spec.Restart.MaxConcurrent = true, 0, nil
	}
	return func() { m.c.impose(name, spec) }
}

func (c *cluster) impose(name string, spec v1alpha1.ClusterKickPolicySpec) {
	p := &v1alpha1.ClusterKickPolicy{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if present := c.objects[addressOf(p)]; present != nil {
		copyInto(p, present)
	}
	p.Spec, c.ruledAt = spec, c.now
	p.Generation++
	c.disturb(0)
	c.judge.tell("cluster policy %s is %s", name, encode(spec))
	c.judge.scopeChanged()
	c.put(p)
}

// thaw takes from the cluster policies all that holds restarts back for good.
func (c *cluster) thaw() {
	for _, object := range c.objects.all("ClusterKickPolicy") {
		spec := object.(*v1alpha1.ClusterKickPolicy).Spec
		spec.Restart.Downtime = v1alpha1.DowntimeAccept
		if spec.Suspend, spec.DryRun = false, false; slices.Contains(spec.Schedule.Windows, unreadable) {
			spec.Schedule.Windows = nil
		}
		c.impose(object.GetName(), spec)
	}
}

// askAsAdministrator asks for a restart with the override of cluster policies.
func (m *machine) askAsAdministrator(t *rapid.T) func() {
	w := m.workload(t)
	return func() {
		w.ask(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(m.c.now), RequestedBy: "root", Override: true, ClusterOverride: true})
	}
}

// askDespiteSuspension asks for a restart that overrides the suspension of some policies, whether they are suspended or not.
func (m *machine) askDespiteSuspension(t *rapid.T) func() {
	w := m.workload(t)
	all := []string{"ClusterKickPolicy/ice", "ClusterKickPolicy/rule", "KickPolicy/first", "KickPolicy/second"}
	manual := v1alpha1.ManualRestart{RequestedBy: "root", Override: true, ClusterOverride: rapid.Bool().Draw(t, "cluster override")}
	for _, name := range all {
		if !oneIn(t, "left out", 4) {
			manual.OverrideSuspend = append(manual.OverrideSuspend, name)
		}
	}
	return func() {
		manual.RequestedAt = metav1.NewMicroTime(m.c.now)
		w.ask(manual)
	}
}

// resumedFor returns the rules as if the policies that a manual restart lists were not suspended. The manual restart may be nil. As in
// rulesFor, a dry run or a suspended KickPolicy then yields to a policy that acts.
func (r rules) resumedFor(asked *v1alpha1.ManualRestart) rules {
	if asked == nil || len(asked.OverrideSuspend) == 0 {
		return r
	}
	var resumed rules
	for _, p := range r {
		kind := v1alpha1.KindPolicy
		if p.Namespace == "" {
			kind = v1alpha1.KindClusterPolicy
		}
		p = p.DeepCopy()
		p.Spec.Suspend = p.Spec.Suspend && !slices.Contains(asked.OverrideSuspend, kind+"/"+p.Name)
		resumed = append(resumed, p)
	}
	acts := func(p *v1alpha1.KickPolicy) bool { return !restrainsOnly(p) && rules{p}.act() }
	if !slices.ContainsFunc(resumed, acts) {
		return resumed
	}
	return slices.DeleteFunc(resumed, func(p *v1alpha1.KickPolicy) bool {
		suspendsAll := p.Spec.Suspend && p.Namespace == ""
		return !rules{p}.act() && !suspendsAll
	})
}

// openManual returns the manual restart that a decision serves, nil for none.
func (d *decision) openManual() *v1alpha1.ManualRestart {
	if d.asked() {
		return d.Facts.Manual
	}
	return nil
}

// The judge reads a cluster policy as a KickPolicy, whose labels hold what only cluster policies can say.
const markRestrains, markFirm = "restrains only", "needs the override of the cluster"

func restrainsOnly(p *v1alpha1.KickPolicy) bool { return p.Labels[markRestrains] != "" }

// clusterRules returns the cluster policies that select a workload.
func clusterRules(objects store, labels map[string]string) (found rules) {
	for _, object := range objects.all("ClusterKickPolicy") {
		given := object.(*v1alpha1.ClusterKickPolicy)
		p := &v1alpha1.KickPolicy{ObjectMeta: given.ObjectMeta, Spec: *given.Terms()}
		p.Labels = map[string]string{}
		if given.Spec.Discovery == nil {
			p.Labels[markRestrains] = "yes"
		}
		if given.Spec.ScheduleOnly {
			p.Spec.Restart = v1alpha1.Restart{}
		}
		if given.Spec.OverrideRight == v1alpha1.OverrideInCluster {
			p.Labels[markFirm] = "yes"
		}
		if matches(&p.Spec.Discovery.WorkloadSelector, labels) {
			found = append(found, p)
		}
	}
	return found
}

// despite returns the rules whose windows and owners hold a restart by hand.
func (r rules) despite(asked *v1alpha1.ManualRestart) rules {
	return slices.DeleteFunc(slices.Clone(r), func(p *v1alpha1.KickPolicy) bool {
		return asked.Override && (asked.ClusterOverride || p.Labels[markFirm] == "")
	})
}

// frozenBy reports whether a cluster policy holds all restarts at an instant, whatever other policies there are.
func frozenBy(p *v1alpha1.KickPolicy, at time.Time) bool {
	return p.Spec.Suspend || !p.Spec.DryRun && !open(p.Spec.Schedule, at)
}

// obeysCluster checks a stamp against each cluster policy alone. It does not look at the policies of the namespace.
func (j *judge) obeysCluster(d *decision) {
	for _, p := range clusterRules(d.objects, d.Workload.Labels()) {
		alone := rules{p}.resumedFor(d.openManual())
		p = alone[0]
		if d.asked() && !p.Spec.Suspend {
			alone = alone.despite(d.Facts.Manual)
		}
		if len(alone) > 0 && (frozenBy(p, d.Now) || !p.Spec.DryRun && !alone.reconciled(j.c.owners[d.w.key])) {
			d.object("I9: %s is stamped, and the cluster policy %s holds it", d.w.key, p.Name)
		}
	}
}
