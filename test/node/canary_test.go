//go:build cluster

package node

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

var _ = Describe("A canary", func() {
	It("keeps a bad bundle in one of eight namespaces, and lets the correction through", startsFirst, func(ctx SpecContext) {
		type tenant struct {
			*scenario
			bundle *corev1.ConfigMap
			web    *appsv1.Deployment
		}
		var tenants []tenant
		selected := metav1.LabelSelectorRequirement{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpIn}
		for range 8 {
			s := newScenario(ctx)
			s.remove(s.policy)
			tenants = append(tenants, tenant{s, configMap("old"), s.deployment(envFromConfigMap)})
			selected.Values = append(selected.Values, s.namespace)
		}
		policy := &v1alpha1.ClusterKickPolicy{ObjectMeta: metav1.ObjectMeta{GenerateName: "bundle-"}, Spec: v1alpha1.ClusterKickPolicySpec{
			NamespaceSelector: metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{selected}},
			Discovery:         &v1alpha1.Discovery{},
			Restart:           v1alpha1.Restart{Canary: 1, SharedSources: []string{"configmap/" + sourceName}},
		}}
		Expect(k8s.Create(ctx, policy)).To(Succeed())
		DeferCleanup(func(ctx SpecContext) { Expect(k8s.Delete(ctx, policy)).To(Succeed()) })
		for _, t := range tenants {
			t.deploy(t.bundle, t.web)
		}
		for _, t := range tenants {
			t.awaitRunning("old", t.web)
		}

		first := tenants[0]
		others := tenants[1:]
		first.rewrite(first.bundle, truth.Typo)
		first.awaitRequest(first.web, HaveField("Phase", v1alpha1.PhaseExecuting))
		for _, t := range others {
			t.rewrite(t.bundle, truth.Typo)
		}
		first.awaitRequest(first.web, haveReason(v1alpha1.ReasonPodsCrashing))
		for _, t := range others {
			t.awaitRequest(t.web, haveReason(v1alpha1.ReasonAwaitingCanary))
			t.awaitReads(t.web, "old")
		}

		for _, t := range tenants {
			t.rewrite(t.bundle, "new")
		}
		for _, t := range others {
			t.awaitOneRestart(t.web, "old", "new")
		}
	})

	It("does not pass if it has no readiness probe and exits after two seconds", startsFirst, func(ctx SpecContext) {
		s := newScenario(ctx)
		s.patch(s.policy, `{"spec": {"restart": {"canary": 1, "rolloutDeadline": "30s"}}}`)
		source := secret("old")
		web := s.deployment(secretKeyRef)
		store := s.statefulSet(secretKeyRef)
		agent := s.daemonSet(secretKeyRef)
		s.deploy(source, web, store, agent)
		s.awaitRunning("old", web, store, agent)

		s.rewrite(source, truth.Rejected)
		canary := s.awaitRequest(web, haveEnded())
		Expect(canary.Phase).To(Equal(v1alpha1.PhaseFailed), canary.Ready().Message)
		Expect(canary.History).To(HaveEach(HaveField("Result", Not(Equal(v1alpha1.ReasonSucceeded)))))
		s.awaitRequest(store, haveReason(v1alpha1.ReasonCanaryFailed))
		s.awaitRequest(agent, haveReason(v1alpha1.ReasonCanaryFailed))
		s.awaitRunning("old", store, agent)
		Expect(s.revisions(store) + s.revisions(agent)).To(Equal(2))
	})
})
