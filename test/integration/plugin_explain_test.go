//go:build cluster

package integration

import (
	"context"
	"encoding/json"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

func explained(ctx context.Context, w client.Object, arguments ...string) explain.Report {
	GinkgoHelper()
	out := pluginOutput(ctx, append([]string{"explain", kubectlName(w), "-n", w.GetNamespace(), "-o", "json"}, arguments...)...)
	var report explain.Report
	Expect(json.Unmarshal([]byte(out), &report)).To(Succeed(), out)
	return report
}

// explainCase is a state of a workload, with KICK's expected decision.
type explainCase struct {
	workload client.Object
	// edit changes the policy once it is no longer suspended.
	edit func(*v1alpha1.KickPolicySpec)
	// before runs while KICK observes.
	before func(ctx context.Context)
	// unasked is true for a workload that gets no request.
	unasked bool

	action        explain.Action
	phase         v1alpha1.Phase
	reason        string
	restarts      int
	viewerDecides bool
}

const secretValue = "hunter2-nobody-may-see-this"

func explainCases(namespace string) map[string]*explainCase {
	night, _ := nextNight()
	all := map[string]*explainCase{
		"stale":     {action: explain.ActionRestart, phase: v1alpha1.PhaseSucceeded, reason: v1alpha1.ReasonSucceeded, restarts: 1},
		"orders":    {workload: statefulSet(namespace, "orders", envFromSecret("orders")), action: explain.ActionRestart, phase: v1alpha1.PhaseSucceeded, reason: v1alpha1.ReasonSucceeded, restarts: 1},
		"agent":     {workload: daemonSet(namespace, "agent", envFromSecret("agent")), action: explain.ActionRestart, phase: v1alpha1.PhaseSucceeded, reason: v1alpha1.ReasonSucceeded, restarts: 1},
		"replaced":  {action: explain.ActionNothing, phase: v1alpha1.PhaseNoLongerRequired, reason: v1alpha1.ReasonAlreadyFresh, viewerDecides: true},
		"night":     {edit: func(s *v1alpha1.KickPolicySpec) { s.Schedule = night }, action: explain.ActionWait, phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonOutsideSchedule, viewerDecides: true},
		"dry":       {edit: func(s *v1alpha1.KickPolicySpec) { s.DryRun = true }, action: explain.ActionWait, phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonDryRun, viewerDecides: true},
		"paused":    {action: explain.ActionWait, phase: v1alpha1.PhaseWaitingForRollout, reason: v1alpha1.ReasonPaused, viewerDecides: true},
		"missing":   {action: explain.ActionWait, phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonMissingSource},
		"unowned":   {edit: func(s *v1alpha1.KickPolicySpec) { s.GitOps.Provider = v1alpha1.ProviderFlux }, action: explain.ActionWait, phase: v1alpha1.PhaseWaitingForOwner, reason: v1alpha1.ReasonProviderUnavailable, viewerDecides: true},
		"gathering": {action: explain.ActionWait, phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonQuietPeriod, viewerDecides: true},
		"ignored":   {unasked: true, action: explain.ActionNothing},
		"free":      {unasked: true, action: explain.ActionNothing},
	}
	all["gathering"].edit = func(s *v1alpha1.KickPolicySpec) {
		s.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Hour}
		s.Restart.MaxQuiet = &v1alpha1.Duration{Duration: 2 * time.Hour}
	}
	all["missing"].workload = deployment(namespace, "missing", envFromSecret("missing"), envFromSecret("missing-too"))
	for name, situation := range all {
		if situation.workload == nil {
			situation.workload = deployment(namespace, name, envFromSecret(name))
		}
	}
	all["replaced"].before = func(ctx context.Context) {
		nextSecond()
		deletePods(ctx, all["replaced"].workload)
		waitForRollouts(ctx, all["replaced"].workload)
	}
	all["paused"].before = func(ctx context.Context) {
		change(ctx, all["paused"].workload.(*appsv1.Deployment), func(d *appsv1.Deployment) { d.Spec.Paused = true })
	}
	all["missing"].before = func(ctx context.Context) { Expect(k8s.Delete(ctx, secret(namespace, "missing-too", ""))).To(Succeed()) }
	return all
}

var _ = Describe("kubectl kick explain", func() {
	It("predicts KICK's decision, and shows no value", func(ctx SpecContext) {
		removeGitOps(ctx, fluxKinds...) // One of the policies asks a tool that is not there.
		namespace := newNamespace(ctx)
		all := explainCases(namespace)
		create(ctx, secret(namespace, "missing-too", "1"))
		for name, situation := range all {
			source := secret(namespace, name, "1")
			if name == "ignored" {
				source.Labels["kick.dev/ignore"] = "true"
			}
			create(ctx, source, situation.workload)
			if name != "free" {
				plan := policyForLabel(namespace, name)
				plan.Spec.Suspend = true
				create(ctx, plan)
			}
		}
		for _, situation := range all {
			waitForRollouts(ctx, situation.workload)
		}
		for name, situation := range all {
			if !situation.unasked {
				Eventually(func() error { _, err := requestOf(ctx, situation.workload); return err }).WithContext(ctx).
					Should(Succeed(), name)
			}
		}
		nextSecond()
		for name, situation := range all {
			rewrite(ctx, secret(namespace, name, ""), secretValue)
			if !situation.unasked {
				found := blocked(ctx, v1alpha1.ReasonPolicySuspended, situation.workload)
				Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseWaitingForGate), name)
			}
		}
		for _, situation := range all {
			if situation.before != nil {
				situation.before(ctx)
			}
		}
		viewer := bindUserRole(ctx, namespace, "victor", "view")

		By("stopping KICK, and letting the restarts go")
		scaleKick(ctx, 0)
		DeferCleanup(func(ctx SpecContext) { scaleKick(ctx, 2) }, NodeTimeout(pollTimeout))
		withoutWebhooks(ctx, func() {
			for name, situation := range all {
				if name == "free" {
					continue
				}
				change(ctx, policyForLabel(namespace, name), func(p *v1alpha1.KickPolicy) {
					p.Spec.Suspend = false
					if situation.edit != nil {
						situation.edit(&p.Spec)
					}
				})
			}
		})
		for name, situation := range all {
			report := explained(ctx, situation.workload)
			Expect(report.Decision.Action).To(Equal(situation.action), "%s: %+v", name, report)
			for _, as := range []string{"text", "json", "yaml"} {
				Expect(pluginOutput(ctx, "explain", kubectlName(situation.workload), "-n", namespace, "-o", as)).
					NotTo(ContainSubstring(secretValue))
			}
			seen := explained(ctx, situation.workload, viewer...)
			Expect(seen.ForbiddenReads).To(ContainElement(ContainSubstring("the ledger")), name)
			if situation.viewerDecides {
				Expect(seen.Decision.Action).To(Equal(situation.action), "%s, as seen by a viewer: %+v", name, seen)
				Expect(seen.Decision.Reason).To(Equal(situation.reason), name)
			} else if !situation.unasked {
				Expect(seen.Decision.Action).To(Equal(explain.ActionUnknown), "%s, as seen by a viewer: %+v", name, seen)
			}
			if situation.unasked {
				continue
			}
			if situation.action != explain.ActionRestart {
				Expect(report.Decision.Phase).To(Equal(string(situation.phase)), name)
				Expect(report.Decision.Reason).To(Equal(situation.reason), name)
			}
		}

		By("letting KICK decide")
		scaleKick(ctx, 2)
		for name, situation := range all {
			if situation.unasked {
				continue
			}
			Eventually(func(g Gomega) {
				found, err := requestOf(ctx, situation.workload)
				g.Expect(err).NotTo(HaveOccurred())
				g.Expect(found.Status.Phase).To(Equal(situation.phase), name)
				g.Expect(conditionOf(found, v1alpha1.ConditionReady).Reason).To(Equal(situation.reason), name)
			}).WithContext(ctx).Should(Succeed())
		}
		for name, situation := range all {
			if name != "paused" {
				Expect(revisions(ctx, situation.workload)).To(Equal(1+situation.restarts), name)
			}
		}
		report := explained(ctx, all["stale"].workload)
		Expect(report.Result.Outcome).To(Equal(explain.Fresh))
		Expect(report.Evidence).NotTo(BeEmpty())
	}, NodeTimeout(pollTimeout*6))

	It("is not misled by a write that changes no content", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web", envFromSecret("db"))
		db := secret(namespace, "db", "1")
		adopted(ctx, namespace, db, w)
		labelAsAnother(ctx, db)
		Eventually(func() explain.Action { return explained(ctx, w).Decision.Action }).WithContext(ctx).Should(Equal(explain.ActionNothing))
		expectRestarts(ctx, 0, w)
	}, NodeTimeout(pollTimeout*2))

	It("gives no result without the ledger, and rejects wrong names", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		adopted(ctx, namespace, secret(namespace, "db", "1"), deployment(namespace, "first", envFromSecret("db")))
		nextSecond()
		w := deployment(namespace, "late", envFromSecret("db")) // It came after its source was observed, so it gets no request.
		create(ctx, w)
		waitForRollouts(ctx, w)
		barrier(ctx, namespace)
		report := explained(ctx, w, bindUserRole(ctx, namespace, "victor", "view")...)
		Expect(report.Decision.Action).To(Equal(explain.ActionUnknown))
		Expect(report.ForbiddenReads).To(ContainElement(ContainSubstring("you may not list kickledgers")))
		Expect(explained(ctx, w).Decision.Action).To(Equal(explain.ActionNothing))
		_, stderr, err := kick(ctx, "explain", "service/web", "-n", namespace)
		Expect(err).To(HaveOccurred())
		Expect(stderr).To(ContainSubstring("deployment, statefulset, daemonset or rollout"))
		_, stderr, err = kick(ctx, "explain", "deployment/gone", "-n", namespace)
		Expect(err).To(HaveOccurred())
		Expect(stderr).To(ContainSubstring("deployment/gone was not found in namespace " + namespace))
	}, NodeTimeout(pollTimeout*2))
})
