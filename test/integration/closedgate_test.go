//go:build cluster

package integration

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// gateClosers are the ways to close the gate of a policy for hours.
var gateClosers = map[string]func(*v1alpha1.KickPolicySpec){
	v1alpha1.ReasonPolicySuspended: func(s *v1alpha1.KickPolicySpec) { s.Suspend = true },
	v1alpha1.ReasonOutsideSchedule: func(s *v1alpha1.KickPolicySpec) {
		s.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: at(time.Now().UTC().Add(6 * time.Hour)), Duration: "1h"})
	},
}

var _ = Describe("A gate that was closed for hours", func() {
	DescribeTable("restarts only the workloads that are still stale when it opens",
		func(ctx SpecContext, reason string) {
			namespace := newNamespace(ctx)
			source := secret(namespace, "db", "1")
			other := configMap(namespace, "other", "1")
			on := func(name string, replicas int32, uses ...templateOption) *appsv1.Deployment {
				d := deployment(namespace, name, append(uses, envFromSecret("db"))...)
				d.Spec.Replicas = &replicas
				return d
			}
			untouched := on("untouched", 1)
			scaledUp := on("scaled-up", 1)
			scaledDown := on("scaled-down", 3)
			losesOne := on("loses-one", 2)
			losesAll := on("loses-all", 2)
			stopped := on("stopped", 2)
			rolled := on("rolled", 1)
			replaced := on("replaced", 1)
			unused := on("unused", 1)
			lessUsed := on("less-used", 1, envFromConfigMap("other"))
			ordinal := statefulSet(namespace, "ordinal", envFromSecret("db"))
			ordinal.Spec.Replicas = ptr.To[int32](2)
			all := []client.Object{
				untouched, scaledUp, scaledDown, losesOne, losesAll, stopped, rolled, replaced, unused, lessUsed, ordinal,
			}
			adopted(ctx, namespace, append([]client.Object{source, other}, all...)...)
			change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { gateClosers[reason](&p.Spec) })
			nextSecond()
			rewrite(ctx, source, "2")
			for _, w := range all {
				blocked(ctx, reason, w)
			}
			nextSecond()

			scale(ctx, scaledUp, 3)
			scale(ctx, scaledDown, 1)
			scale(ctx, stopped, 0)
			lost := podsOf(ctx, losesOne)[0]
			Expect(k8s.Delete(ctx, &lost)).To(Succeed())
			lost = podsOf(ctx, ordinal)[0]
			Expect(k8s.Delete(ctx, &lost)).To(Succeed())
			deletePods(ctx, losesAll)
			change(ctx, rolled, func(d *appsv1.Deployment) { app(&d.Spec.Template).Image = "app:2" })
			change(ctx, unused, func(d *appsv1.Deployment) { app(&d.Spec.Template).EnvFrom = nil })
			change(ctx, lessUsed, func(d *appsv1.Deployment) {
				d.Spec.Template = template("less-used", []templateOption{envFromConfigMap("other")})
			})
			replacement := replace(ctx, replaced)
			present := []client.Object{
				untouched, scaledUp, scaledDown, losesOne, losesAll, stopped, rolled, replacement, unused, lessUsed, ordinal,
			}
			for _, w := range present {
				Eventually(func(g Gomega) {
					g.Expect(complete(ctx, w)).To(BeTrue())
					g.Expect(podsOf(ctx, w)).NotTo(ContainElement(HaveField("Status.Phase", Not(Equal(corev1.PodRunning)))))
				}).WithContext(ctx).Should(Succeed())
				Expect(templateOf(w).Annotations).NotTo(HaveKey(v1alpha1.RestartedAtAnnotation), w.GetName())
			}
			waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, losesAll, stopped, rolled, unused, lessUsed) // They need no restart any more.

			change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
				p.Spec.Suspend = false
				p.Spec.Schedule = v1alpha1.Schedule{}
			})
			waitForPhase(ctx, v1alpha1.PhaseSucceeded, untouched, scaledUp, scaledDown, losesOne, ordinal)
			waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, losesAll, stopped, rolled, unused, lessUsed)
			barrier(ctx, namespace)
			expectRestarts(ctx, 1, untouched, scaledUp, scaledDown, losesOne, ordinal)
			expectRestarts(ctx, 0, losesAll, stopped, replacement)
			for _, w := range []client.Object{rolled, unused, lessUsed} {
				Expect(revisions(ctx, w)).To(Equal(2), "the native rollout of %s, and no restart", w.GetName())
			}
			if found, err := requestOf(ctx, replacement); !errors.IsNotFound(err) {
				Expect(err).NotTo(HaveOccurred())
				Expect(found.Spec.TargetRef.UID).To(Equal(replacement.UID))
				Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseNoLongerRequired))
			}
			reasonOf(ctx, v1alpha1.ReasonNotManaged, unused)
			reasonOf(ctx, v1alpha1.ReasonAlreadyFresh, losesAll, stopped, rolled, lessUsed)

			scale(ctx, stopped, 2)
			waitForRollouts(ctx, stopped)
			barrier(ctx, namespace)
			expectRestarts(ctx, 0, stopped)
		},
		Entry("after a suspension", v1alpha1.ReasonPolicySuspended, NodeTimeout(pollTimeout*3)),
		Entry("at the start of a window", longSpec, v1alpha1.ReasonOutsideSchedule, NodeTimeout(pollTimeout*3)),
	)
})

var _ = Describe("A freeze", coreSpec, func() {
	It("blocks only stale workloads", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		all := []client.Object{
			deployment(namespace, "web", envFromSecret("db")), statefulSet(namespace, "orders", envFromSecret("db")),
			daemonSet(namespace, "agent", secretVolume("db")),
		}
		create(ctx, append(all, source)...)
		waitForRollouts(ctx, all...)
		plan := selectAllPolicy(namespace)
		gateClosers[v1alpha1.ReasonOutsideSchedule](&plan.Spec)
		create(ctx, plan)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, all...)
		nextSecond()
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, all...)
		nextSecond()
		for _, w := range all {
			deletePods(ctx, w)
		}
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, all...)
		reasonOf(ctx, v1alpha1.ReasonAlreadyFresh, all...)
		expectRestarts(ctx, 0, all...)
	}, NodeTimeout(pollTimeout*2))

	It("without an end shows as NeverOpens on the request and the policy", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		plan := selectAllPolicy(namespace)
		change(ctx, plan, func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "* * * * *", Duration: "1h"})
		})
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonNeverOpens, w)
		Eventually(func(g Gomega) {
			refresh(ctx, plan)
			g.Expect(plan.Status.Conditions).To(ContainElement(And(
				HaveField("Type", v1alpha1.ConditionReady), HaveField("Reason", v1alpha1.ReasonNeverOpens))))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))
})

// scale sets the replicas of a Deployment as an autoscaler does.
func scale(ctx SpecContext, w *appsv1.Deployment, replicas int32) {
	GinkgoHelper()
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
	Expect(k8s.SubResource("scale").Patch(ctx, w.DeepCopy(), patch)).To(Succeed())
}

// replace deletes a Deployment with all that belongs to it and creates another of its name.
func replace(ctx SpecContext, w *appsv1.Deployment) *appsv1.Deployment {
	GinkgoHelper()
	again := deployment(w.Namespace, w.Name)
	again.Spec = *w.Spec.DeepCopy()
	foreground := metav1.DeletePropagationForeground
	Expect(k8s.Delete(ctx, w, &client.DeleteOptions{PropagationPolicy: &foreground})).To(Succeed())
	Eventually(func() bool { return errors.IsNotFound(k8s.Get(ctx, client.ObjectKeyFromObject(w), w)) }).
		WithContext(ctx).Should(BeTrue())
	create(ctx, again)
	waitForRollouts(ctx, again)
	return again
}

// reasonOf checks why requests are in their phase.
func reasonOf(ctx SpecContext, reason string, workloads ...client.Object) {
	GinkgoHelper()
	for _, w := range workloads {
		found := existingRequest(ctx, w)
		Expect(found.Status.Conditions).To(ContainElement(And(
			HaveField("Type", v1alpha1.ConditionReady), HaveField("Reason", reason))), found.Name)
	}
}
