//go:build cluster

package node

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/internal/pluginwait"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

var _ = Describe("A password", func() {
	It("can be revoked when wait for its Secret succeeds, and not before", func(ctx SpecContext) {
		s := newScenario(ctx)
		s.patch(s.policy, `{"spec": {"discovery": {"workloadSelector": {"matchExpressions": [{"key": "legacy", "operator": "DoesNotExist"}]}}}}`)
		deployment := func(name string, traits ...podOption) *appsv1.Deployment {
			return &appsv1.Deployment{
				Name: name,
				Spec: appsv1.DeploymentSpec{Selector: selecting(name), Template: s.template(name, traits)},
			}
		}
		managed := []client.Object{s.deployment(secretKeyRef), deployment("api", secretVolume), s.statefulSet(secretKeyRef)}
		legacy := deployment("legacy", secretKeyRef)
		legacy.Labels = map[string]string{"legacy": "true"}
		export := &batchv1.Job{Name: "export"}
		export.Spec.Template = s.template(export.Name, []podOption{secretKeyRef})
		export.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyNever
		source := secret("old")
		all := append([]client.Object{legacy, export}, managed...)
		s.deploy(source, all...)
		s.awaitRunning("old", all...)
		Expect(s.kick("scan", "--exit-code")).To(ContainSubstring("is up to date"))
		usersOfOldPassword := func() (names []string) {
			runs, err := s.truth.Runs()
			Expect(err).NotTo(HaveOccurred())
			for _, run := range slices.DeleteFunc(runs, func(run truth.Run) bool { return !run.Running || run.Value != "old" }) {
				names = append(names, run.Workload)
			}
			return names
		}

		s.rewrite(source, "new")
		for _, w := range managed {
			s.awaitOneRestart(w, "old", "new")
		}
		Expect(usersOfOldPassword()).To(ConsistOf("export", "legacy"))
		Expect(s.kick("scan")).To(And(MatchRegexp(`job/export +1/1 +old +nothing`), MatchRegexp(`deployment/legacy +1/1 +old +nothing`),
			ContainSubstring("2 may have an old value")))
		wait := node.ClientCommand(ctx, releasedPlugin(), "wait", "secret/"+sourceName, "--namespace", s.namespace, "--timeout", "3m")
		_, stderr, err := pluginwait.Interrupt(wait, "job/export", "deployment/legacy")
		Expect(err).NotTo(HaveOccurred())
		Expect(stderr).To(And(MatchRegexp(`job/export.*nothing will restart it`), MatchRegexp(`legacy.*nothing will restart it`)))

		Expect(k8s.Delete(ctx, export, client.PropagationPolicy(metav1.DeletePropagationBackground))).To(Succeed())
		Expect(node.Client(ctx, node.Binaries().Kubectl, "rollout", "restart", "deployment/legacy", "-n", s.namespace)).Error().To(Succeed())
		Expect(s.kick("wait", "secret/"+sourceName, "--timeout", "3m")).To(ContainSubstring("has an old value (4 Pods checked)"))
		Expect(usersOfOldPassword()).To(BeEmpty())
	})

	// The Pod has to stay ready after its crash. In a crash loop it is ready for seconds, and every check of the wait can miss those.
	It("cannot be revoked while a program without a probe is ready again after a crash", func(ctx SpecContext) {
		s := newScenario(ctx)
		s.closeWindow() // No restart by KICK blocks the wait.
		source := secret("old")
		web := s.deployment(secretKeyRef)
		s.deploy(source, web)
		s.awaitRunning("old", web)
		s.rewrite(source, "new")
		Expect(k8s.DeleteAllOf(ctx, &corev1.Pod{}, client.InNamespace(s.namespace))).To(Succeed())
		s.awaitReads(web, "old", "new")
		s.send(truth.Crash)
		s.awaitContainerRestart(web)

		wait := node.ClientCommand(ctx, releasedPlugin(), "wait", "secret/"+sourceName, "-n", s.namespace, "--timeout", "3m")
		_, stderr, err := pluginwait.Interrupt(wait, "ready for less than a minute after a container restart")
		Expect(err).NotTo(HaveOccurred())
		Expect(stderr).To(ContainSubstring("deployment/web has no available Pod"))
	})
})
