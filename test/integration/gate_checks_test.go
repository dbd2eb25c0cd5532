//go:build cluster

package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// policyWith returns selectAllPolicy after an edit.
func policyWith(namespace string, edit func(*v1alpha1.KickPolicySpec)) *v1alpha1.KickPolicy {
	plan := selectAllPolicy(namespace)
	edit(&plan.Spec)
	return plan
}

// blocked waits until the request of a workload is blocked for the reason, and returns it.
func blocked(ctx context.Context, reason string, w client.Object) *v1alpha1.KickRequest {
	GinkgoHelper()
	var found *v1alpha1.KickRequest
	Eventually(func(g Gomega) {
		var err error
		found, err = requestOf(ctx, w)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(found.Status.Gate).NotTo(BeNil(), "%s", found.Status.Phase)
		g.Expect(found.Status.Gate.Reason).To(Equal(reason))
	}).WithContext(ctx).Should(Succeed())
	return found
}

// eventsOn lists the notes of the events with the reason that regard an object of the namespace, each as often as it happened.
func eventsOn(ctx context.Context, namespace, reason string) []string {
	GinkgoHelper()
	var list eventsv1.EventList
	Expect(k8s.List(ctx, &list, client.InNamespace(namespace))).To(Succeed())
	var notes []string
	for _, event := range list.Items {
		times := 1
		if event.Series != nil {
			times = int(event.Series.Count)
		}
		if event.Reason == reason {
			notes = append(notes, slices.Repeat([]string{event.Note}, times)...)
		}
	}
	return notes
}

// warningsOn returns the notes of the Warning events of a workload that have a reason.
func warningsOn(ctx context.Context, w client.Object, reason string) (notes []string) {
	GinkgoHelper()
	var list eventsv1.EventList
	Expect(k8s.List(ctx, &list, client.InNamespace(w.GetNamespace()))).To(Succeed())
	for _, event := range list.Items {
		if event.Reason == reason && event.Type == "Warning" && event.Regarding.UID == w.GetUID() {
			notes = append(notes, event.Note)
		}
	}
	return notes
}

var _ = Describe("A required source that is missing", coreSpec, func() {
	It("blocks the restart until it is complete", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := statefulSet(namespace, "web", envOfSecretKey("db"))
		w.Spec.Replicas = new(int32(3))
		adopted(ctx, namespace, source, w)

		Expect(k8s.Delete(ctx, source)).To(Succeed())
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)

		incomplete := secret(namespace, "db", "2")
		incomplete.Data = map[string][]byte{"other": []byte("2")}
		create(ctx, incomplete)
		found := blocked(ctx, v1alpha1.ReasonMissingSource, w)
		Expect(found.Status.Gate.Message).To(ContainSubstring("the key key of secret/db"))
		Expect(meta.IsStatusConditionTrue(found.Status.Conditions, v1alpha1.ConditionStalled)).To(BeTrue())
		expectRestarts(ctx, 0, w)

		rewrite(ctx, incomplete, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*3))

	It("blocks the restart for another source", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		required := configMap(namespace, "cfg", "1")
		w := deployment(namespace, "web", envFromSecret("db"), configMapVolume("cfg", ""))
		adopted(ctx, namespace, source, required, w)
		Expect(k8s.Delete(ctx, required)).To(Succeed())
		rewrite(ctx, source, "2")
		Expect(blocked(ctx, v1alpha1.ReasonMissingSource, w).Status.Gate.Message).To(ContainSubstring("configmap/cfg"))
		create(ctx, configMap(namespace, "cfg", "1"))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("Granularity Key", func() {
	It("restarts the consumers of the keys that changed", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		shared := secret(namespace, "shared", "")
		var readers []client.Object
		for i := range 12 {
			key := fmt.Sprintf("key%d", i)
			shared.Data[key] = []byte("1")
			readers = append(readers, deployment(namespace, fmt.Sprintf("reads-%d", i), envOfKey("shared", key)))
		}
		whole := deployment(namespace, "whole", envFromSecret("shared"))
		items := deployment(namespace, "items", itemsOfSecret("shared", "key7", "key8"))
		others := deployment(namespace, "others", itemsOfSecret("shared", "key1", "key2"))
		create(ctx, shared)
		create(ctx, readers...)
		create(ctx, whole, items, others)
		waitForRollouts(ctx, append(readers, whole, items, others)...)
		create(ctx, policyWith(namespace, func(s *v1alpha1.KickPolicySpec) { s.Discovery.Granularity = v1alpha1.GranularityKey }))
		barrier(ctx, namespace)

		change(ctx, shared, func(s *corev1.Secret) { s.Data["key7"] = []byte("2") })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, readers[7], whole, items)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, readers[7], whole, items)
		expectRestarts(ctx, 0, append(readers[:7:7], readers[8:]...)...)
		expectRestarts(ctx, 0, others)
		found, err := requestOf(ctx, readers[7])
		Expect(err).NotTo(HaveOccurred())
		Expect(found.Status.Causes).To(HaveLen(1))
		Expect(found.Status.Causes[0].Keys).To(Equal([]string{"key7"}))
	}, NodeTimeout(pollTimeout*3))
})

var _ = Describe("A dry run", func() {
	It("says what it would restart, and restarts it once it acts", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		plan := policyWith(namespace, func(s *v1alpha1.KickPolicySpec) {
			s.DryRun = true
			s.Restart.QuietPeriod = &v1alpha1.Duration{Duration: time.Second}
		})
		create(ctx, plan)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		var before *metav1.MicroTime
		for _, value := range []string{"2", "3"} {
			rewrite(ctx, source, value)
			Eventually(func(g Gomega) {
				found := blocked(ctx, v1alpha1.ReasonDryRun, w)
				g.Expect(found.Status.LatestObservedDependencyChange).NotTo(Equal(before))
				before = found.Status.LatestObservedDependencyChange
			}).WithContext(ctx).Should(Succeed())
		}
		Eventually(func() []string { return eventsOn(ctx, namespace, "KickWaiting") }).WithContext(ctx).
			Should(ConsistOf(Equal("DryRun: would restart because of a change to secret/db"), Equal("DryRun: would restart because of a change to secret/db")), "one for each change")
		expectRestarts(ctx, 0, w)
		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.DryRun = false })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A source that two writers keep changing", func() {
	It("restarts its consumers less and less often, and says who writes it", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "0")
		w := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		create(ctx, policyWith(namespace, func(s *v1alpha1.KickPolicySpec) {
			s.Restart.MinInterval = &v1alpha1.Duration{Duration: 2 * time.Second}
		}))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)

		fight, stop := context.WithCancel(ctx)
		var writers sync.WaitGroup
		for _, name := range []string{"left", "right"} {
			writers.Go(func() {
				for n := 0; fight.Err() == nil; n++ {
					patch := fmt.Appendf(nil, `{"stringData":{"key":"%s %d"}}`, name, n)
					_ = k8s.Patch(fight, secret(namespace, "db", ""), client.RawPatch("application/merge-patch+json", patch), client.FieldOwner(name))
					time.Sleep(pollInterval)
				}
			})
		}
		DeferCleanup(func() { stop(); writers.Wait() })
		Eventually(func(g Gomega) {
			g.Expect(warningsOn(ctx, w, "SourceFlapping")).To(ContainElement(MatchRegexp(`(left|right).* \(secret/db\)`)))
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.CurrentRollout.Streak).To(BeNumerically(">=", 3))
		}).WithContext(ctx).Should(Succeed())
		Eventually(func() string { // The doctor reports the interval while the next restart waits for it.
			diagnosis, _, _ := kick(ctx, "doctor")
			return diagnosis
		}).WithContext(ctx).Should(MatchRegexp(`deployment/web in namespace %s: KICK waits longer between restarts.*\n.*(left|right)`, namespace))
		stop()
		writers.Wait()
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)

		var sets appsv1.ReplicaSetList
		Expect(k8s.List(ctx, &sets, client.InNamespace(namespace))).To(Succeed())
		var starts []time.Time
		for i := range sets.Items {
			if stamp := sets.Items[i].Spec.Template.Annotations[v1alpha1.RestartedAtAnnotation]; stamp != "" {
				at, err := time.Parse(time.RFC3339Nano, stamp)
				Expect(err).NotTo(HaveOccurred())
				starts = append(starts, at)
			}
		}
		slices.SortFunc(starts, time.Time.Compare)
		var pauses []time.Duration
		for i := 1; i < len(starts); i++ {
			pauses = append(pauses, starts[i].Sub(starts[i-1]))
		}
		Expect(slices.Min(pauses)).To(BeNumerically(">=", 2*time.Second), "restarts at %v", starts)
		Expect(slices.Max(pauses)).To(BeNumerically(">=", 8*time.Second), "restarts at %v", starts)

		By("resetting the backoff at the next change after a pause")
		time.Sleep(3 * time.Second)
		lastOfFight := existingRequest(ctx, w).Status.CurrentRollout.Stamp
		rewrite(ctx, source, "renewed")
		Eventually(func() string { return existingRequest(ctx, w).Status.CurrentRollout.Stamp }).WithContext(ctx).ShouldNot(Equal(lastOfFight))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		Expect(existingRequest(ctx, w).Status.CurrentRollout.Streak).To(BeZero())
	}, NodeTimeout(pollTimeout*3))
})

var _ = Describe("A workload that writes its own source", func() {
	It("stops restarting, until another source changes", longSpec, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "0")
		settings := configMap(namespace, "settings", "0")
		w := deployment(namespace, "web", envFromSecret("db"), envFromConfigMap("settings"), podLabel(testbed.LabelStartDelay, "3s"))
		create(ctx, source, settings, w)
		waitForRollouts(ctx, w)
		create(ctx, policyWith(namespace, func(s *v1alpha1.KickPolicySpec) {
			s.Restart.MinInterval = &v1alpha1.Duration{Duration: 6 * time.Second}
		}))
		barrier(ctx, namespace)
		started := map[string]bool{}
		Eventually(func() []string {
			for _, pod := range podsOf(ctx, w) {
				if !started[pod.Name] && time.Since(pod.CreationTimestamp.Time) > 2*time.Second {
					started[pod.Name] = true
					rewrite(ctx, source, pod.Name)
				}
			}
			return warningsOn(ctx, w, "KickBlocked")
		}).WithContext(ctx).WithTimeout(pollTimeout * 3).Should(ContainElement(HavePrefix(v1alpha1.ReasonRestartLoop)))
		restarts := len(blocked(ctx, v1alpha1.ReasonRestartLoop, w).Status.History)
		rewrite(ctx, settings, "1")
		succeededTimes(ctx, restarts+1, w)
	}, NodeTimeout(pollTimeout*5))
})

var _ = Describe("A user who asks for a restart", func() {
	ask := func(ctx context.Context, w client.Object, override bool) {
		GinkgoHelper()
		found, err := requestOf(ctx, w)
		Expect(err).NotTo(HaveOccurred())
		change(ctx, found, func(r *v1alpha1.KickRequest) {
			r.Spec.Manual = &v1alpha1.ManualRestart{
				RequestedAt: metav1.NowMicro(), RequestedBy: "admin", Reason: "an incident", Override: override,
			}
		})
	}
	It("gets one, through closed windows only by override", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		other := deployment(namespace, "other", envFromSecret("db"))
		create(ctx, source, w, other)
		waitForRollouts(ctx, w, other)
		plan := policyWith(namespace, func(s *v1alpha1.KickPolicySpec) { s.Restart.MinInterval = &v1alpha1.Duration{Duration: time.Hour} })
		create(ctx, plan)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w, other)
		ask(ctx, w, false)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		found, err := requestOf(ctx, w)
		Expect(err).NotTo(HaveOccurred())
		Expect(found.Status.Causes[0].Kind).To(Equal(v1alpha1.Manual))
		Expect(found.Status.Causes[0].Name).To(Equal("admin"))

		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = closedNow() })
		ask(ctx, w, false)
		blocked(ctx, v1alpha1.ReasonNeverOpens, w)
		ask(ctx, w, true)
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 2, w)
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonNeverOpens, w)
		blocked(ctx, v1alpha1.ReasonNeverOpens, other)
		expectRestarts(ctx, 0, other)
	}, NodeTimeout(pollTimeout*3))
})

var _ = Describe("Policies that share workloads", func() {
	It("name each other", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web", envFromSecret("db"))
		own := deployment(namespace, "own", envFromSecret("db"))
		first := selectAllPolicy(namespace)
		second := selectAllPolicy(namespace)
		second.Name = "second"
		second.Spec.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": "web"}
		create(ctx, w, own, first)
		exclusive := func(p *v1alpha1.KickPolicy, status metav1.ConditionStatus, says string) {
			GinkgoHelper()
			Eventually(func(g Gomega) {
				g.Expect(k8s.Get(ctx, client.ObjectKeyFromObject(p), p)).To(Succeed())
				condition := meta.FindStatusCondition(p.Status.Conditions, v1alpha1.ConditionScopeExclusive)
				g.Expect(condition).NotTo(BeNil())
				g.Expect(condition.Status).To(Equal(status))
				g.Expect(condition.Message).To(ContainSubstring(says))
			}).WithContext(ctx).Should(Succeed())
		}
		exclusive(first, metav1.ConditionTrue, "no other policy")
		create(ctx, second)
		exclusive(second, metav1.ConditionFalse, "everything (1 workload)")
		exclusive(first, metav1.ConditionFalse, "second (1 workload)")
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A rollout that does not end", func() {
	It("fails the request after the deadline of the policy, and names the Pod that blocks a fix", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := statefulSet(namespace, "web", envFromSecret("db"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		create(ctx, policyWith(namespace, func(s *v1alpha1.KickPolicySpec) {
			s.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 10 * time.Second}
		}))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		change(ctx, w, func(s *appsv1.StatefulSet) { s.Spec.Template.Labels["testbed.kick.dev/never-ready"] = "true" })
		Eventually(func(g Gomega) {
			g.Expect(k8s.Get(ctx, client.ObjectKeyFromObject(w), w)).To(Succeed())
			g.Expect(w.Status.ObservedGeneration).To(Equal(w.Generation))
			g.Expect(w.Status.UpdatedReplicas).To(BeEquivalentTo(1), "a Pod that came after the change would have the new value")
		}).WithContext(ctx).Should(Succeed())
		rewrite(ctx, source, "2")
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.CurrentRollout).NotTo(BeNil())
			g.Expect(strings.Join([]string{string(found.Status.Phase), meta.FindStatusCondition(found.Status.Conditions, "Ready").Reason}, "/")).
				To(Equal("Failed/" + v1alpha1.ReasonRolloutDeadlineExceeded))
		}).WithContext(ctx).Should(Succeed())
		rewrite(ctx, source, "3")
		Eventually(func(g Gomega) {
			ready := existingRequest(ctx, w).Status.Ready()
			g.Expect(ready.Reason).To(Equal(v1alpha1.ReasonRolloutBlocked))
			g.Expect(ready.Message).To(MatchRegexp(`Pod web-\d is not ready; .*delete Pod`))
		}).WithContext(ctx).WithTimeout(2*time.Minute + pollTimeout).Should(Succeed())
		Expect(revisions(ctx, w)).To(Equal(3), "a further restart would replace no Pod")
	}, NodeTimeout(pollTimeout*4))
})
