//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("The status of a policy", func() {
	It("reads well to tools that wait for objects, also if admission could not refuse the policy", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		unguarded(ctx, namespace)
		policy := func(name string, edit func(*v1alpha1.KickPolicy)) *v1alpha1.KickPolicy {
			p := selectAllPolicy(namespace)
			p.Name = name
			edit(p)
			return p
		}
		reserved := policy("reserved", func(p *v1alpha1.KickPolicy) { p.Namespace = kickNamespace })
		DeferCleanup(func(ctx SpecContext) { Expect(client.IgnoreNotFound(k8s.Delete(ctx, reserved))).To(Succeed()) })
		wrongWindow := windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "noon", Duration: "1h"})
		rows := map[*v1alpha1.KickPolicy]struct {
			reason string
			want   status.Status
		}{
			policy("in-force", func(*v1alpha1.KickPolicy) {}): {v1alpha1.ReasonSucceeded,
				status.CurrentStatus},
			policy("suspended", func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true }): {v1alpha1.ReasonSuspended,
				status.CurrentStatus},
			policy("no-schedule", func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = wrongWindow }): {v1alpha1.ReasonScheduleInvalid,
				status.FailedStatus},
			policy("no-selector", func(p *v1alpha1.KickPolicy) {
				p.Spec.Discovery.WorkloadSelector = expression("app", "Foo", "x")
			}): {v1alpha1.ReasonSelectorInvalid, status.FailedStatus},
			reserved: {v1alpha1.ReasonReservedNamespace, status.FailedStatus},
		}
		for p := range rows {
			create(ctx, p)
		}
		for p, row := range rows {
			Eventually(func(g Gomega) {
				refresh(ctx, p)
				ready := meta.FindStatusCondition(p.Status.Conditions, v1alpha1.ConditionReady)
				g.Expect(ready).NotTo(BeNil())
				g.Expect(ready.Reason).To(Equal(row.reason))
			}).WithContext(ctx).Should(Succeed())
			Expect(kstatus(GinkgoT(), p)).To(Equal(row.want), "%s: %+v", p.Name, p.Status.Conditions)
		}
	}, NodeTimeout(pollTimeout*2))
})

// unguarded lets policies into a namespace that KICK's webhook would refuse, as when it was switched off for a while.
func unguarded(ctx SpecContext, namespace string) {
	GinkgoHelper()
	exclude := func(ctx SpecContext, configuration *admissionv1.ValidatingWebhookConfiguration, values ...string) {
		GinkgoHelper()
		change(ctx, configuration, func(c *admissionv1.ValidatingWebhookConfiguration) {
			for i := range c.Webhooks {
				if c.Webhooks[i].Name != "kickpolicy.kick.dev" {
					continue
				}
				c.Webhooks[i].NamespaceSelector = &metav1.LabelSelector{}
				if len(values) > 0 {
					c.Webhooks[i].NamespaceSelector.MatchExpressions = []metav1.LabelSelectorRequirement{
						{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpNotIn, Values: values},
					}
				}
			}
		})
	}
	configuration := &admissionv1.ValidatingWebhookConfiguration{Name: "kick"}
	exclude(ctx, configuration, namespace, kickNamespace)
	DeferCleanup(func(ctx SpecContext) { exclude(ctx, configuration) })
	Eventually(func() error { // the API server takes a moment to see it
		p := selectAllPolicy(namespace)
		p.Spec.Discovery.WorkloadSelector = expression("app", "Foo", "x")
		return k8s.Create(ctx, p, client.DryRunAll)
	}).WithContext(ctx).Should(Succeed())
}
