//go:build cluster

package integration

import (
	"context"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/testbed"
)

func forWorkloads(in connection.Namespaces, workloads ...client.Object) waitForm {
	var keys []workload.Key
	for _, w := range workloads {
		keys = append(keys, workload.Key{Namespace: w.GetNamespace(), Kind: kindOf(w), Name: w.GetName()})
	}
	return func(ctx context.Context, s *session.Session, options wait.Options) error {
		return wait.ForWorkloads(ctx, s, keys, in, options)
	}
}

// forNewPassword is `wait secret/db --expect`.
func forNewPassword(namespace string) waitForm {
	return func(ctx context.Context, s *session.Session, options wait.Options) error {
		options.Expected = scan.Expected{"key": []byte(newPassword)}
		query := scan.Query{In: connection.SingleNamespace(namespace), Source: sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}}
		return wait.ForSource(ctx, s, query, options)
	}
}

// rotatedAtClosedWindow gives the Secret db the new password. Its reader late waits at a window, and the other workloads have none.
func rotatedAtClosedWindow(ctx context.Context, others ...client.Object) (source *corev1.Secret, late client.Object) {
	GinkgoHelper()
	namespace := newNamespace(ctx)
	source = secret(namespace, "db", oldPassword)
	late = deployment(namespace, "late", envFromSecret("db"), envFromSecret("other"))
	create(ctx, source, secret(namespace, "other", "1"), late)
	for _, w := range others {
		w.SetNamespace(namespace)
		create(ctx, w)
	}
	workloads := slices.Concat(others, []client.Object{late})
	waitForRollouts(ctx, workloads...)
	for _, w := range workloads {
		create(ctx, policyForLabel(namespace, w.GetName()))
	}
	closeWindow(ctx, late)
	barrier(ctx, namespace)
	rewrite(ctx, source, newPassword)
	blocked(ctx, v1alpha1.ReasonOutsideSchedule, late)
	return source, late
}

func setSchedule(ctx context.Context, w client.Object, schedule v1alpha1.Schedule) {
	GinkgoHelper()
	change(ctx, policyForLabel(w.GetNamespace(), w.GetName()), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = schedule })
}

func closeWindow(ctx context.Context, w client.Object) {
	GinkgoHelper()
	night, _ := nextNight()
	setSchedule(ctx, w, night)
}

func openWindow(ctx context.Context, w client.Object) {
	GinkgoHelper()
	setSchedule(ctx, w, v1alpha1.Schedule{})
	waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
}

// crashAndReplace lets the only Pod of a workload crash, deletes it, and returns its ready successor.
func crashAndReplace(ctx context.Context, w client.Object) (successor corev1.Pod) {
	GinkgoHelper()
	first := &podsOf(ctx, w)[0]
	change(ctx, first, func(pod *corev1.Pod) { pod.Labels[testbed.LabelFails] = "true" })
	Eventually(podsOf).WithArguments(ctx, w).Should(ConsistOf(HaveField("Status.ContainerStatuses", ConsistOf(HaveField("RestartCount", Not(BeZero()))))))
	deletePods(ctx, w)
	Eventually(podsOf).WithArguments(ctx, w).Should(ConsistOf(And(
		HaveField("UID", Not(Equal(first.UID))), HaveField("Status.ContainerStatuses", ConsistOf(HaveField("Ready", true))),
	)))
	waitForRollouts(ctx, w)
	return podsOf(ctx, w)[0]
}

var _ = Describe("A long wait", func() {
	DescribeTable("ends before a later restart hangs", func(ctx SpecContext, role string, ofSource bool) {
		_, late := rotatedAtClosedWindow(ctx)
		namespace := late.GetNamespace()
		bindUserRole(ctx, namespace, "pipeline", role)
		form := forWorkloads(connection.SingleNamespace(namespace), late)
		if ofSource {
			form = forNewPassword(namespace)
		}
		w := startLongWait(ctx, "pipeline", watchWorks, form)

		openWindow(ctx, late)
		w.letReact(halfAPause)
		create(ctx, podQuota(namespace, "1"))
		rewrite(ctx, secret(namespace, map[bool]string{true: "db", false: "other"}[ofSource], ""), "2")
		Expect(w.result(ctx)).To(Succeed())
	},
		Entry("for a workload, with the role kick-restart", "kick-restart", false, NodeTimeout(pollTimeout*2)),
		Entry("for a Secret, with the role edit", "edit", true, NodeTimeout(pollTimeout*2)),
	)

	It("sees the old value return for a moment", func(ctx SpecContext) {
		source, late := rotatedAtClosedWindow(ctx)
		change(ctx, policyForLabel(source.Namespace, "late"), func(p *v1alpha1.KickPolicy) { // So only the Secret can wake the wait.
			p.Spec.Discovery.SourceKinds = []v1alpha1.SourceKind{v1alpha1.ConfigMap}
		})
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, late)
		w := startLongWait(ctx, "", watchWorks, forNewPassword(source.Namespace))

		rewrite(ctx, source, oldPassword)
		w.letReact(halfAPause)
		rewrite(ctx, source, newPassword)
		nextSecond()
		deletePods(ctx, late)
		Expect(w.result(ctx)).To(MatchError(ContainSubstring("do not revoke")))
	}, NodeTimeout(pollTimeout*2))

	entries := []TableEntry{}
	for name, state := range map[string]watchState{"works": watchWorks, "is dropped": watchDropped, "is silent": watchSilent, "is forbidden": watchForbidden} {
		entries = append(entries,
			Entry("of a Deployment, if the watch "+name, deployment("", "web", envFromSecret("db")), state, NodeTimeout(pollTimeout*2)),
			Entry("of a StatefulSet, if the watch "+name, statefulSet("", "web", envFromSecret("db")), state, NodeTimeout(pollTimeout*2)))
	}
	DescribeTable("does not trust the young successor of a crashed Pod", func(ctx SpecContext, web client.Object, podWatch watchState) {
		source, late := rotatedAtClosedWindow(ctx, web)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, web)
		atStart := watchWorks
		if podWatch == watchForbidden {
			atStart = watchForbidden
		}
		w := startLongWait(ctx, "", atStart, forNewPassword(source.Namespace))

		w.set(podWatch)
		successor := crashAndReplace(ctx, web)
		if podWatch == watchDropped { // The next watch shows the latest state of each Pod, and no crash.
			before := len(w.watches())
			w.set(watchWorks)
			Eventually(func() []string { return w.watches()[before:] }).WithContext(ctx).Should(ContainElement(HaveSuffix("/pods")))
		}
		openWindow(ctx, late)

		w.letReact(5 * time.Second)
		if w.hasEnded() {
			Expect(w.err).NotTo(HaveOccurred())
			Expect(time.Since(successor.CreationTimestamp.Time)).To(BeNumerically(">=", time.Minute), "the wait has succeeded too early")
		}
		if podWatch == watchWorks {
			Eventually(w.output.Contents).WithContext(ctx).Should(ContainSubstring(kubectlName(web) + " had crashing Pods"))
		}
	}, entries)

	It("opens one watch for each resource in all namespaces, and sleeps through the restarts of other workloads", func(ctx SpecContext) {
		busy := deployment("", "busy", envFromSecret("other"))
		_, first := rotatedAtClosedWindow(ctx, busy)
		_, second := rotatedAtClosedWindow(ctx)
		began := time.Now()
		w := startLongWait(ctx, "", watchWorks, forWorkloads(connection.Namespaces{}, first, second))
		Eventually(w.watches).WithContext(ctx).Should(ConsistOf("/api/v1/pods", "/apis/kick.dev/v1alpha1/kickrequests"))
		Eventually(w.output.Contents).WithContext(ctx).Should(ContainSubstring(second.GetNamespace()))
		perRound := w.rounds()

		pluginOutput(ctx, "restart", "deployment/busy", "-n", busy.Namespace, "--wait")
		Expect(w.rounds()).To(BeNumerically("<=", perRound*(1+int(time.Since(began).Minutes()))))
	}, NodeTimeout(pollTimeout*2))
})
