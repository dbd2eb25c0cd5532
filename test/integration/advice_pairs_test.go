//go:build cluster

package integration

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/must"
	"github.com/kick-dev/kick/test/testbed"
)

// twoClusters returns a kubeconfig whose context production is the testbed. Its current context names no cluster that exists.
func twoClusters() string {
	config := must.Value(clientcmd.LoadFromFile(bed.Kubeconfig()))
	config.Contexts["production"] = config.Contexts[config.CurrentContext]
	config.Contexts["staging"] = &clientcmdapi.Context{Cluster: "staging"}
	config.Clusters["staging"] = &clientcmdapi.Cluster{Server: "https://127.0.0.1:1"}
	config.CurrentContext = "staging"
	path := filepath.Join(GinkgoT().TempDir(), "config")
	Expect(clientcmd.WriteToFile(*config, path)).To(Succeed())
	return path
}

var _ = Describe("With two troubles at once,", func() {
	It("no user is told to delete the Pods behind a crashing canary", func(ctx SpecContext) {
		const deletion = "delete the Pods of statefulset/store"
		var store *appsv1.StatefulSet
		s := openShop(ctx, crashingCanary, trouble{prepare: func(s *shop) {
			store = statefulSet(s.namespace, "store", envOfSecretKey("db"))
			store.Spec.UpdateStrategy.Type = appsv1.OnDeleteStatefulSetStrategyType
			s.others = append(s.others, store)
		}})
		awaitReason(ctx, store, v1alpha1.ReasonAwaitingCanary)
		bindReaders(ctx, s.namespace)
		for _, r := range readers {
			for _, question := range []string{"scan secret/db -o json", "explain secret/db"} {
				answer := r.types(ctx, "kubectl kick "+question+" -n "+s.namespace).text()
				Expect(answer).NotTo(ContainSubstring(deletion), "%s as %q", question, r.name)
				if slices.Contains(r.roles, "edit") || r.isAdmin() { // The others may not list Secrets.
					Expect(answer).To(ContainSubstring("keep the ready Pods"), "%s as %q", question, r.name)
				}
			}
		}
		progress, failure := keepsWaiting(ctx, []string{"wait", "secret/db", "-n", s.namespace}, "keep the ready Pods")
		Expect(progress + failure).NotTo(ContainSubstring(deletion))

		By("advising it once the value is accepted")
		_, warning, err := kick(ctx, "proceed", "statefulset/store", "-n", s.namespace)
		Expect(err).NotTo(HaveOccurred())
		Expect(warning).To(And(ContainSubstring("deployment/canary is failing with this change"), ContainSubstring("PodsCrashing")))
		awaitReason(ctx, store, v1alpha1.ReasonAwaitingManualReplacement)
		Expect(pluginOutput(ctx, "explain", "statefulset/store", "-n", s.namespace)).To(ContainSubstring("only if you accept that: " + deletion))
	}, NodeTimeout(pollTimeout*2))

	It("an outage is reported while its fix waits, and the pasted advice ends it in the right cluster", func(ctx SpecContext) {
		s := openShop(ctx, trouble{prepare: func(s *shop) {
			s.policy.Spec.Restart.RolloutDeadline = lasts(5 * time.Second)
			s.web.Spec.Strategy.Type = appsv1.RecreateDeploymentStrategyType
			unready(&s.web.Spec.Template)
		}, afterChange: func(ctx SpecContext, s *shop) {
			change(ctx, newPodOf(ctx, s.web, stampedAgain(ctx, s.web, "")), func(pod *corev1.Pod) { pod.Labels[testbed.LabelFails] = "true" })
		}})
		waitForPhase(ctx, v1alpha1.PhaseFailed, s.web)
		change(ctx, s.policy, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule, _ = nextNight() })
		Eventually(func() int64 {
			refresh(ctx, s.policy)
			return s.policy.Status.ObservedGeneration
		}).WithContext(ctx).Should(Equal(s.policy.Generation))
		rewrite(ctx, s.db, "3")
		awaitReason(ctx, s.web, v1alpha1.ReasonOutsideSchedule)

		failedStamp := stampOf(ctx, s.web)
		down := "deployment/web in namespace " + s.namespace + " is down"
		bindReaders(ctx, s.namespace)
		for _, r := range readers {
			for _, question := range []string{"explain deployment/web", "status", "scan", "doctor"} {
				Expect(r.types(ctx, "kubectl kick "+question+" -n "+s.namespace).text()).To(ContainSubstring(down), "%s as %q", question, r.name)
			}
		}
		keepsWaiting(ctx, []string{"wait", "deployment/web", "-n", s.namespace}, down)
		gauge := `kick_namespace_workloads_down{workload_namespace="` + s.namespace + `"} 1`
		metrics := func() string { return scrape(ctx, leader(ctx)) }
		Eventually(metrics).WithContext(ctx).Should(ContainSubstring(gauge))

		kubeconfig := twoClusters()
		answer := pluginOutput(ctx, "explain", "deployment/web", "-n", s.namespace, "--kubeconfig", kubeconfig, "--context", "production")
		advised := commandsIn(answer, reader{})[0].line
		Expect(advised).To(And(ContainSubstring("--kubeconfig="+kubeconfig), HaveSuffix("--override")))
		pluginOutput(ctx, strings.Fields(advised)[2:]...)
		stampedAgain(ctx, s.web, failedStamp)
		finishRollouts(ctx, s.web)
		Eventually(metrics).WithContext(ctx).ShouldNot(ContainSubstring(gauge))
		Expect(readers[0].types(ctx, "kubectl kick status -n "+s.namespace).text()).NotTo(ContainSubstring(down))
	}, NodeTimeout(pollTimeout*2))
})
