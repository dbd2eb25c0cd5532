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

// Users of the namespace write policies, guard modes, overrides and restartedAt annotations at random. No restart happens that a cluster
// policy alone would block.
func TestRandomHistoriesUnderClusterPolicies(t *testing.T) {
	seen := map[string]bool{}
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newActor(t)
		a.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
		a.writeClusterPolicy(t)()
		restart := func(t *rapid.T) func() { return a.rolloutRestart(t, seen) }
		actions := []action{
			a.writeClusterPolicy, a.writeClusterPolicy, a.writePolicyWithGuard, a.writePolicyWithGuard, a.writePolicyWithGuard,
			a.removePolicy, a.relabelWorkload, a.deleteRequest, restart, restart, restart,
			a.manualRestart, a.manualRestart, a.manualRestartAsAdmin, a.manualRestartOverrideSuspend, a.withdrawManualRestarts,
			a.edit, a.edit, a.edit, a.wait, a.wait, a.kill,
		}
		for range 40 {
			oneOf(t, "action", actions...)(t)()
			a.c.advance(millis(t, "pause", 0, 90, 1300, 7000, 45000))
			a.oracle.report()
			for _, object := range a.c.objects.all("KickRequest") {
				r := object.(*v1alpha1.KickRequest)
				if history := r.Status.History; len(history) > 0 && history[0].Manual != nil && history[0].Waited != nil {
					wasSuspended := slices.Contains(history[0].Waited.Reasons, v1alpha1.ReasonPolicySuspended)
					if wasSuspended && len(history[0].Manual.OverrideSuspend) > 0 {
						seen["overridden suspension"] = true
					}
				}
				if r.Spec.Manual != nil && r.Spec.Manual.Override && r.Status.Gate != nil {
					seen["held override"] = seen["held override"] || r.Status.Gate.Reason == v1alpha1.ReasonOutsideSchedule
				}
			}
		}
		a.converge()
		counts.add(a.oracle)
	})
	counts.check(t)
	for _, event := range []string{"held override", "overridden suspension", "redirect", "refusal in a freeze"} {
		if usesDefaults() && !seen[event] {
			t.Errorf("no history had a %s", event)
		}
	}
}

func drawGuard(t *rapid.T) v1alpha1.GuardMode {
	return oneOf(t, "guard", v1alpha1.GuardEnforce, v1alpha1.GuardRedirect, v1alpha1.GuardRedirect, v1alpha1.GuardWarn, v1alpha1.GuardOff)
}

func (a *actor) writePolicyWithGuard(t *rapid.T) func() {
	name := oneOf(t, "name", "first", "first", "second")
	spec := drawPolicy(t)
	spec.Guard = drawGuard(t)
	spec.DryRun = oneIn(t, "dry run", 4)
	return func() { a.c.editPolicy(name, func(p *v1alpha1.KickPolicySpec) { *p = spec }) }
}

// writeClusterPolicy writes one of two cluster policies.
func (a *actor) writeClusterPolicy(t *rapid.T) func() {
	name := oneOf(t, "name", "ice", "ice", "rule")
	terms := drawPolicy(t)
	spec := v1alpha1.ClusterKickPolicySpec{
		Suspend: terms.Suspend, DryRun: terms.DryRun, Schedule: terms.Schedule, Restart: terms.Restart, Guard: drawGuard(t),
		OverrideRight: oneOf(t, "right", "", v1alpha1.OverrideInCluster),
	}
	switch oneOf(t, "reach", "manages", "restrains", "freezes") {
	case "manages":
		spec.Discovery = &terms.Discovery
		spec.GitOps = terms.GitOps
		spec.Adoption = terms.Adoption
	case "freezes":
		spec.ScheduleOnly = true
		spec.Restart.Canary = 0
		spec.Restart.MaxConcurrent = nil
	}
	return func() { a.c.setClusterPolicy(name, spec) }
}

func (c *cluster) setClusterPolicy(name string, spec v1alpha1.ClusterKickPolicySpec) {
	p := &v1alpha1.ClusterKickPolicy{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if current := c.objects[addressOf(p)]; current != nil {
		copyInto(p, current)
	}
	p.Spec = spec
	c.policyChangedAt = c.now
	p.Generation++
	c.noteEvent(0)
	c.oracle.logf("cluster policy %s is %s", name, encode(spec))
	c.oracle.scopeChanged()
	c.put(p)
}

// unblockClusterPolicies removes the settings of the cluster policies that block restarts permanently.
func (c *cluster) unblockClusterPolicies() {
	for _, object := range c.objects.all("ClusterKickPolicy") {
		spec := object.(*v1alpha1.ClusterKickPolicy).Spec
		spec.Restart.Downtime = v1alpha1.DowntimeAccept
		spec.Suspend = false
		spec.DryRun = false
		if slices.Contains(spec.Schedule.Windows, invalidWindow) {
			spec.Schedule.Windows = nil
		}
		c.setClusterPolicy(object.GetName(), spec)
	}
}

// manualRestartAsAdmin requests a manual restart that also overrides cluster policies.
func (a *actor) manualRestartAsAdmin(t *rapid.T) func() {
	w := a.workload(t)
	return func() {
		w.requestManualRestart(v1alpha1.ManualRestart{
			RequestedAt: metav1.NewMicroTime(a.c.now), RequestedBy: "root", Override: true, ClusterOverride: true,
		})
	}
}

// manualRestartOverrideSuspend requests a manual restart that overrides the suspension of some policies, whether they are suspended or not.
func (a *actor) manualRestartOverrideSuspend(t *rapid.T) func() {
	w := a.workload(t)
	all := []string{"ClusterKickPolicy/ice", "ClusterKickPolicy/rule", "KickPolicy/first", "KickPolicy/second"}
	manual := v1alpha1.ManualRestart{RequestedBy: "root", Override: true, ClusterOverride: rapid.Bool().Draw(t, "cluster override")}
	for _, name := range all {
		if !oneIn(t, "left out", 4) {
			manual.OverrideSuspend = append(manual.OverrideSuspend, name)
		}
	}
	return func() {
		manual.RequestedAt = metav1.NewMicroTime(a.c.now)
		w.requestManualRestart(manual)
	}
}

// resumedFor returns the policies as if those in OverrideSuspend were not suspended. The manual restart may be nil. As in policiesFor, an
// active policy then takes precedence over a dry run or a suspended KickPolicy.
func (policies policySet) resumedFor(manual *v1alpha1.ManualRestart) policySet {
	if manual == nil || len(manual.OverrideSuspend) == 0 {
		return policies
	}
	var resumed policySet
	for _, p := range policies {
		kind := v1alpha1.KindPolicy
		if p.Namespace == "" {
			kind = v1alpha1.KindClusterPolicy
		}
		p = p.DeepCopy()
		p.Spec.Suspend = p.Spec.Suspend && !slices.Contains(manual.OverrideSuspend, kind+"/"+p.Name)
		resumed = append(resumed, p)
	}
	acts := func(p *v1alpha1.KickPolicy) bool { return !restrictOnly(p) && policySet{p}.active() }
	if !slices.ContainsFunc(resumed, acts) {
		return resumed
	}
	return slices.DeleteFunc(resumed, func(p *v1alpha1.KickPolicy) bool {
		suspendsAll := p.Spec.Suspend && p.Namespace == ""
		return !policySet{p}.active() && !suspendsAll
	})
}

// openManual returns the manual restart that a decision carries out, or nil.
func (d *decision) openManual() *v1alpha1.ManualRestart {
	if d.isManual() {
		return d.Facts.Manual
	}
	return nil
}

// The oracle represents a cluster policy as a KickPolicy. These labels hold the settings that only cluster policies have.
const labelRestrictOnly, labelClusterOverride = "restricts only", "needs the override of the cluster"

func restrictOnly(p *v1alpha1.KickPolicy) bool { return p.Labels[labelRestrictOnly] != "" }

// clusterPoliciesFor returns the cluster policies that select a workload.
func clusterPoliciesFor(objects store, labels map[string]string) (found policySet) {
	for _, object := range objects.all("ClusterKickPolicy") {
		given := object.(*v1alpha1.ClusterKickPolicy)
		p := &v1alpha1.KickPolicy{ObjectMeta: given.ObjectMeta, Spec: *given.Terms()}
		p.Labels = map[string]string{}
		if given.Spec.Discovery == nil {
			p.Labels[labelRestrictOnly] = "yes"
		}
		if given.Spec.ScheduleOnly {
			p.Spec.Restart = v1alpha1.Restart{}
		}
		if given.Spec.OverrideRight == v1alpha1.OverrideInCluster {
			p.Labels[labelClusterOverride] = "yes"
		}
		if matches(&p.Spec.Discovery.WorkloadSelector, labels) {
			found = append(found, p)
		}
	}
	return found
}

// afterOverride returns the policies whose windows and GitOps checks a manual restart does not bypass.
func (policies policySet) afterOverride(manual *v1alpha1.ManualRestart) policySet {
	return slices.DeleteFunc(slices.Clone(policies), func(p *v1alpha1.KickPolicy) bool {
		permitted := manual.ClusterOverride || p.Labels[labelClusterOverride] == ""
		return manual.Override && permitted
	})
}

// frozenBy reports whether a cluster policy blocks all restarts at the given time (a freeze), regardless of other policies.
func frozenBy(p *v1alpha1.KickPolicy, at time.Time) bool {
	if p.Spec.Suspend {
		return true
	}
	return !p.Spec.DryRun && !scheduleOpen(p.Spec.Schedule, at)
}

// checkClusterPolicies checks a restart against each cluster policy by itself. It ignores the policies of the namespace.
func (o *oracle) checkClusterPolicies(d *decision) {
	for _, p := range clusterPoliciesFor(d.objects, d.Workload.Labels()) {
		alone := policySet{p}.resumedFor(d.openManual())
		p = alone[0]
		if d.isManual() && !p.Spec.Suspend {
			alone = alone.afterOverride(d.Facts.Manual)
		}
		if len(alone) == 0 {
			continue
		}
		blockedByGitOps := !p.Spec.DryRun && !alone.reconciled(o.c.owners[d.w.key])
		if frozenBy(p, d.Now) || blockedByGitOps {
			d.violate("I9: %s is restarted, and the cluster policy %s blocks it", d.w.key, p.Name)
		}
	}
}
