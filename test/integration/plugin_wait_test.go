//go:build cluster

package integration

import (
	"context"
	"fmt"
	"regexp"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// waitSucceeds runs kubectl kick wait, which has to succeed.
func waitSucceeds(ctx context.Context, w client.Object) {
	GinkgoHelper()
	Expect(pluginOutput(ctx, "wait", kubectlName(w), "-n", w.GetNamespace(), "--timeout", pollTimeout.String())).To(
		ContainSubstring("have every change made before"))
}

// waitOn returns the arguments of kubectl kick wait for a workload.
func waitOn(w client.Object, flags ...string) []string {
	return append([]string{"wait", kubectlName(w), "-n", w.GetNamespace()}, flags...)
}

// waitFails runs kubectl kick wait, which has to fail.
func waitFails(ctx context.Context, w client.Object, arguments ...string) string {
	GinkgoHelper()
	out, stderr, err := kick(ctx, waitOn(w, arguments...)...)
	Expect(err).To(HaveOccurred(), out)
	return stderr
}

var _ = Describe("kubectl kick wait", func() {
	It("finishes for a source with a heartbeat, and so does scan", func(ctx SpecContext) {
		namespace, db, w := adoptedWeb(ctx)
		beating, stop := context.WithCancel(ctx)
		stopped := make(chan struct{})
		defer func() { stop(); <-stopped }()
		go func() {
			defer close(stopped)
			wait.UntilWithContext(beating, func(ctx context.Context) {
				beat := fmt.Appendf(nil, `{"metadata":{"annotations":{"beat":"%d"}}}`, time.Now().UnixNano())
				// A lost beat does no harm.
				_ = k8s.Patch(ctx, secret(namespace, db.Name, ""), client.RawPatch(types.MergePatchType, beat), client.FieldOwner("elector"))
			}, 200*time.Millisecond)
		}()
		nextSecond()
		rewrite(ctx, db, "2")
		Expect(pluginOutput(ctx, "wait", "secret/db", "-n", namespace)).To(ContainSubstring("has an old value"))
		Expect(pluginOutput(ctx, "wait", kubectlName(w), "-n", namespace)).To(ContainSubstring("deployment/web"))
		Expect(pluginOutput(ctx, "scan", "secret/db", "-n", namespace, "--exit-code")).NotTo(ContainSubstring("unknown"))
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*4))

	It("returns when the changes made before it are live, right after they were made", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"), podLabel(testbed.LabelStartDelay, "3s"))
		w.Spec.Replicas = ptr.To[int32](2)
		adopted(ctx, namespace, source, w)
		Expect(pluginOutput(ctx, "wait", "deployment/web", "-n", namespace)).To( // Nothing has changed.
			MatchRegexp(`deployment/web: the Pods have every change made before \S+\n$`))
		expectRestarts(ctx, 0, w)
		for i, value := range []string{"2", "3", "4"} {
			nextSecond()
			rewrite(ctx, source, value)
			waitSucceeds(ctx, w) // At once: KICK may not have seen the change yet.
			live(ctx, w)
			Expect(revisions(ctx, w)).To(Equal(2 + i))
		}

		By("waiting for what needs no restart")
		label(ctx, source, "touched", "yes")
		waitSucceeds(ctx, w)
		expectRestarts(ctx, 3, w)

		By("waiting for a manual restart")
		nextSecond()
		requestManualRestart(ctx, w, false)
		waitSucceeds(ctx, w)
		live(ctx, w)
		expectRestarts(ctx, 4, w)
	}, NodeTimeout(pollTimeout*4))

	It("takes several workloads, a selector and the time of a change", func(ctx SpecContext) {
		namespace, source, web := adoptedWeb(ctx)
		other, _, api := adoptedWeb(ctx)
		label(ctx, web, "team", namespace)
		label(ctx, api, "team", namespace)
		since := thisSecond()
		rewrite(ctx, source, "2")
		out, stderr, err := kick(ctx, "wait", "deploy/gone", "deploy/web", "deploy/lost", "-n", namespace, "--changed-since", since)
		Expect(err).To(HaveOccurred())
		Expect(out).To(MatchRegexp("deployment/web: changed since .*: secret/db"))
		Expect(stderr).To(And(ContainSubstring("deployment/gone"), ContainSubstring("deployment/lost")))
		live(ctx, web)

		By("naming the copy that has not changed")
		_, stderr = keepsWaiting(ctx, []string{"wait", "-A", "-l", "team=" + namespace, "--changed-since", since},
			"have every change", "no source that KICK follows has changed")
		Expect(stderr).To(And(MatchRegexp(other+"(?s).*no source that KICK follows has changed"), Not(ContainSubstring(namespace+"\n"))))
		Expect(pluginOutput(ctx, "wait", "-A", "-l", "team="+namespace)).To(And(ContainSubstring(namespace), ContainSubstring(other)))
	}, NodeTimeout(pollTimeout*3))

	It("does not succeed while a required source is missing, and the request stays open", func(ctx SpecContext) {
		namespace, source, web := adoptedWeb(ctx)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		idle := deployment(namespace, "idle", envFromSecret("absent"))
		idle.Spec.Replicas = new(int32(0))
		create(ctx, idle)
		for _, user := range [][]string{nil, bindUserRole(ctx, namespace, "pipeline", "kick-restart")} {
			keepsWaiting(ctx, waitOn(idle, user...), "cannot start without secret/absent")
		}
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonPolicySuspended, web)
		remove(ctx, source)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		blocked(ctx, v1alpha1.ReasonMissingSource, web)
		create(ctx, secret(namespace, "db", "3"))
		waitSucceeds(ctx, web)
		expectRestarts(ctx, 1, web)
	}, NodeTimeout(pollTimeout*3))

	It("fails where the change does not become live, and says why", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		Expect(waitFails(ctx, w)).To(ContainSubstring("deployment/web is not managed"))
		adopted(ctx, namespace)
		Expect(waitFails(ctx, deployment(namespace, "gone"))).To(ContainSubstring("deployment/gone was not found in namespace"))
		Expect(waitFails(ctx, w, bindUserRole(ctx, namespace, "victor", "view")...)).To(ContainSubstring("is forbidden"))

		night, opens := nextNight()
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		Eventually(func() ([]v1alpha1.Opening, error) { // The watches of policies and of sources are not in step.
			policy := selectAllPolicy(namespace)
			err := k8s.Get(ctx, client.ObjectKeyFromObject(policy), policy)
			return policy.Status.NextOpenings, err
		}).WithContext(ctx).ShouldNot(BeEmpty())
		nextSecond()
		rewrite(ctx, source, "2")
		_, lastState := keepsWaiting(ctx, waitOn(w), regexp.QuoteMeta(opens))
		Expect(lastState).To(ContainSubstring(opens))
		Expect(waitFails(ctx, w, "--timeout=1s")).To(ContainSubstring("timed out waiting"))
		expectRestarts(ctx, 0, w)

		By("failing with the restart")
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = v1alpha1.Schedule{}
			p.Spec.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 10 * time.Second}
		})
		broken := secret(namespace, "ill", "1")
		degraded := deployment(namespace, "ill", envFromSecret("ill"), unready)
		create(ctx, broken, degraded)
		finishRollouts(ctx, degraded)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, degraded)
		nextSecond()
		rewrite(ctx, broken, "2")
		Expect(waitFails(ctx, degraded, "--timeout", pollTimeout.String())).To(And(
			ContainSubstring("the restart of deployment/ill failed"), ContainSubstring("RolloutDeadlineExceeded")))
		Expect(waitFails(ctx, degraded, "--timeout", pollTimeout.String())).To(ContainSubstring("failed"), "it has not become live since")

		By("waiting for the change that fixes it")
		failed := stampOf(ctx, degraded)
		nextSecond()
		rewrite(ctx, broken, "3")
		Eventually(func() string { return stampOf(ctx, degraded) }).WithContext(ctx).ShouldNot(Equal(failed))
		Eventually(func() []string { return stampsOfPods(ctx, degraded) }).WithContext(ctx).Should(ContainElement(stampOf(ctx, degraded)))
		finishRollouts(ctx, degraded)
		waitSucceeds(ctx, degraded)
	}, NodeTimeout(pollTimeout*4))
})

// stampsOfPods are the restartedAt values of a workload's Pods.
func stampsOfPods(ctx context.Context, w client.Object) []string {
	GinkgoHelper()
	var stamps []string
	for _, pod := range podsOf(ctx, w) {
		stamps = append(stamps, pod.Annotations[v1alpha1.RestartedAtAnnotation])
	}
	return stamps
}
