//go:build cluster

package integration

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// waited runs kubectl kick wait, which has to succeed.
func waited(ctx context.Context, w client.Object) {
	GinkgoHelper()
	Expect(shows(ctx, "wait", kubectlName(w), "-n", w.GetNamespace(), "--timeout", patience.String())).To(
		ContainSubstring("have every change made before"))
}

// complains runs kubectl kick wait, which has to fail.
func complains(ctx context.Context, w client.Object, arguments ...string) string {
	GinkgoHelper()
	out, complaints, err := kick(ctx, append([]string{"wait", kubectlName(w), "-n", w.GetNamespace()}, arguments...)...)
	Expect(err).To(HaveOccurred(), out)
	return complaints
}

var _ = Describe("kubectl kick wait", func() {
	It("returns when the changes made before it are live, right after they were made", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source, w := secret(namespace, "db", "1"), deployment(namespace, "web", envFromSecret("db"), podLabel(testbed.LabelStartDelay, "3s"))
		w.Spec.Replicas = ptr.To[int32](2)
		adopted(ctx, namespace, source, w)
		waited(ctx, w) // Nothing has changed.
		restarted(ctx, 0, w)
		for i, value := range []string{"2", "3", "4"} {
			nextSecond()
			rewrite(ctx, source, value)
			waited(ctx, w) // At once: KICK may not have seen the change yet.
			live(ctx, w)
			Expect(revisions(ctx, w)).To(Equal(2 + i))
		}

		By("waiting for what needs no restart")
		label(ctx, source, "touched", "yes")
		waited(ctx, w)
		restarted(ctx, 3, w)

		By("waiting for a restart by hand")
		nextSecond()
		askByHand(ctx, w, false)
		waited(ctx, w)
		live(ctx, w)
		restarted(ctx, 4, w)
	}, NodeTimeout(patience*4))

	It("takes several workloads, a selector and the time of a change", func(ctx SpecContext) {
		namespace, source, web := adoptedWeb(ctx)
		other, _, api := adoptedWeb(ctx)
		label(ctx, web, "team", namespace)
		label(ctx, api, "team", namespace)
		since := thisSecond()
		rewrite(ctx, source, "2")
		out, complaints, err := kick(ctx, "wait", "deploy/gone", "deploy/web", "deploy/lost", "-n", namespace, "--changed-since", since)
		Expect(err).To(HaveOccurred())
		Expect(out).To(MatchRegexp("deployment/web: changed since .*: Secret/db"))
		Expect(complaints).To(And(ContainSubstring("deployment/gone"), ContainSubstring("deployment/lost")))
		live(ctx, web)

		By("naming the copy that has not changed")
		_, complaints, err = kick(ctx, "wait", "-A", "-l", "team="+namespace, "--changed-since", since, "--timeout=5s")
		Expect(err).To(HaveOccurred())
		Expect(complaints).To(And(MatchRegexp(other+".*no source that KICK follows has changed"), Not(ContainSubstring(namespace+";"))))
		Expect(shows(ctx, "wait", "-A", "-l", "team="+namespace)).To(And(ContainSubstring(namespace), ContainSubstring(other)))
	}, NodeTimeout(patience*3))

	It("does not succeed while a required source is missing, and the request stays open", func(ctx SpecContext) {
		namespace, source, web := adoptedWeb(ctx)
		change(ctx, everything(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		idle := deployment(namespace, "idle", envFromSecret("absent"))
		idle.Spec.Replicas = new(int32(0))
		create(ctx, idle)
		for _, user := range [][]string{nil, member(ctx, namespace, "pipeline", "kick-restart")} {
			Expect(complains(ctx, idle, append(user, "--timeout=3s")...)).To(ContainSubstring("cannot start without the Secret absent"))
		}
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonPolicySuspended, web)
		remove(ctx, source)
		change(ctx, everything(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		blocked(ctx, v1alpha1.ReasonMissingSource, web)
		create(ctx, secret(namespace, "db", "3"))
		waited(ctx, web)
		restarted(ctx, 1, web)
	}, NodeTimeout(patience*3))

	It("fails where the change does not become live, and says why", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source, w := secret(namespace, "db", "1"), deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		rolledOut(ctx, w)
		Expect(complains(ctx, w)).To(ContainSubstring("deployment/web is not managed"))
		adopted(ctx, namespace)
		Expect(complains(ctx, deployment(namespace, "gone"))).To(ContainSubstring("deployment/gone was not found in namespace"))
		Expect(complains(ctx, w, member(ctx, namespace, "victor", "view")...)).To(ContainSubstring("is forbidden"))

		night, opens := nextNight()
		change(ctx, everything(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		Eventually(func() ([]v1alpha1.Opening, error) { // The watches of policies and of sources are not in step.
			policy := everything(namespace)
			err := k8s.Get(ctx, client.ObjectKeyFromObject(policy), policy)
			return policy.Status.NextOpenings, err
		}).WithContext(ctx).ShouldNot(BeEmpty())
		nextSecond()
		rewrite(ctx, source, "2")
		Expect(complains(ctx, w, "--timeout", "15s")).To(And(ContainSubstring("timed out waiting"), ContainSubstring(opens)))
		restarted(ctx, 0, w)

		By("failing with the restart")
		change(ctx, everything(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = v1alpha1.Schedule{}
			p.Spec.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 10 * time.Second}
		})
		broken, ill := secret(namespace, "ill", "1"), deployment(namespace, "ill", envFromSecret("ill"), unready)
		create(ctx, broken, ill)
		rolledOutByHand(ctx, ill)
		reached(ctx, v1alpha1.PhaseNoLongerRequired, ill)
		nextSecond()
		rewrite(ctx, broken, "2")
		Expect(complains(ctx, ill, "--timeout", patience.String())).To(And(
			ContainSubstring("the restart of deployment/ill failed"), ContainSubstring("RolloutDeadlineExceeded")))
		Expect(complains(ctx, ill, "--timeout", patience.String())).To(ContainSubstring("failed"), "it has not become live since")

		By("waiting for the change that mends it")
		failed := stampOf(ctx, ill)
		nextSecond()
		rewrite(ctx, broken, "3")
		Eventually(func() string { return stampOf(ctx, ill) }).WithContext(ctx).ShouldNot(Equal(failed))
		Eventually(func() []string { return stampsOfPods(ctx, ill) }).WithContext(ctx).Should(ContainElement(stampOf(ctx, ill)))
		rolledOutByHand(ctx, ill)
		waited(ctx, ill)
	}, NodeTimeout(patience*4))
})

// stampsOfPods are the stamps that the Pods of a workload carry.
func stampsOfPods(ctx context.Context, w client.Object) []string {
	GinkgoHelper()
	var stamps []string
	for _, pod := range podsOf(ctx, w) {
		stamps = append(stamps, pod.Annotations[v1alpha1.RestartedAtAnnotation])
	}
	return stamps
}
