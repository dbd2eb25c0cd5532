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
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func windows(list ...v1alpha1.Window) v1alpha1.Schedule { return v1alpha1.Schedule{Windows: list} }

// closedNow is a Deny window that is always active.
func closedNow() v1alpha1.Schedule {
	return windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "0 0 * * *", Duration: "48h"})
}

// at is a cron expression for one minute of the day.
func at(minute time.Time) string { return fmt.Sprintf("%d %d * * *", minute.Minute(), minute.Hour()) }

// opens waits until the policy says that its next opening lasts for an hour from an instant on, and that others follow.
func opens(ctx SpecContext, namespace string, from time.Time) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		found := selectAllPolicy(namespace)
		g.Expect(k8s.Get(ctx, client.ObjectKeyFromObject(found), found)).To(Succeed())
		g.Expect(found.Status.NextOpenings).To(HaveLen(3))
		g.Expect(found.Status.NextOpenings[0]).To(Equal(v1alpha1.Opening{
			From: from.Format(time.RFC3339), Until: from.Add(time.Hour).Format(time.RFC3339),
		}))
	}).WithContext(ctx).Should(Succeed())
}

var _ = Describe("A schedule", startsFirst, func() {
	It("tells the workload once of a long wait, with its reason and end", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		opening := time.Now().UTC().Add(2 * time.Hour).Truncate(time.Minute)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: at(opening), Duration: "1h"})
		})
		opens(ctx, namespace, opening)
		rewrite(ctx, source, "2")
		Eventually(func() string { return kubectl(ctx, "describe", "deployment/web", "-n", namespace) }).WithContext(ctx).Should(
			MatchRegexp("KickDelayed .* secret/db is delayed until %s: OutsideSchedule", opening.Format(time.RFC3339)))
		rewrite(ctx, source, "3")
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		blocked(ctx, v1alpha1.ReasonPolicySuspended, w)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Suspend = false
			p.Spec.Schedule = v1alpha1.Schedule{}
		})
		Eventually(func() []string { return eventsOn(ctx, namespace, "KickSucceeded") }).WithContext(ctx).ShouldNot(BeEmpty())
		Expect(eventsOn(ctx, namespace, "KickDelayed")).To(HaveLen(1))
	}, NodeTimeout(pollTimeout*2))

	It("blocks a change until its window opens, with no other event to trigger a reconcile", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		opening := time.Now().UTC().Add(90 * time.Second).Truncate(time.Minute)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: at(opening), Duration: "1h"})
		})
		rewrite(ctx, source, "2")
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.Gate).NotTo(BeNil())
			g.Expect(found.Status.Gate.Reason).To(Equal(v1alpha1.ReasonOutsideSchedule))
			g.Expect(found.Status.Gate.RequeueAt).To(Equal(opening.Format(time.RFC3339)))
		}).WithContext(ctx).Should(Succeed())
		opens(ctx, namespace, opening)
		waiting := existingRequest(ctx, w)

		Eventually(func() time.Time {
			found := existingRequest(ctx, w)
			if found.Status.Phase == v1alpha1.PhaseWaitingForGate {
				Expect(found.ResourceVersion).To(Equal(waiting.ResourceVersion), "the request was written while it waited")
			}
			if found.Status.CurrentRollout == nil || found.Status.CurrentRollout.Stamp == "" {
				return time.Time{}
			}
			stamp, err := time.Parse(time.RFC3339Nano, found.Status.CurrentRollout.Stamp)
			Expect(err).NotTo(HaveOccurred())
			return stamp
		}).WithContext(ctx).WithTimeout(2 * pollTimeout).Should(BeTemporally(">=", opening))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		opens(ctx, namespace, opening.Add(24*time.Hour))
	}, NodeTimeout(pollTimeout*4))

	It("may be edited while requests wait", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		sources := []*corev1.Secret{secret(namespace, "a", "1"), secret(namespace, "b", "1"), secret(namespace, "c", "1")}
		workloads := []client.Object{
			deployment(namespace, "a", envFromSecret("a")), statefulSet(namespace, "b", envFromSecret("b")),
			daemonSet(namespace, "c", envFromSecret("c")),
		}
		adopted(ctx, namespace, sources[0], sources[1], sources[2], workloads[0], workloads[1], workloads[2])
		plan := selectAllPolicy(namespace)
		blockedBy := func(reason string) {
			GinkgoHelper()
			for _, w := range workloads {
				Eventually(func(g Gomega) {
					found, err := requestOf(ctx, w)
					g.Expect(err).NotTo(HaveOccurred())
					g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseWaitingForGate))
					g.Expect(found.Status.Gate.Reason).To(Equal(reason))
				}).WithContext(ctx).Should(Succeed())
			}
		}
		never := windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: at(time.Now().UTC().Add(6 * time.Hour)), Duration: "1h"})
		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = never })
		for _, source := range sources {
			rewrite(ctx, source, "2")
		}
		blockedBy(v1alpha1.ReasonOutsideSchedule)
		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = closedNow() })
		blockedBy(v1alpha1.ReasonNeverOpens)
		found := existingRequest(ctx, workloads[0])
		Expect(meta.IsStatusConditionTrue(found.Status.Conditions, v1alpha1.ConditionStalled)).To(BeTrue())
		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		blockedBy(v1alpha1.ReasonPolicySuspended)
		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = v1alpha1.Schedule{} })
		blockedBy(v1alpha1.ReasonPolicySuspended)
		for _, w := range workloads {
			expectRestarts(ctx, 0, w)
		}
		change(ctx, plan, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads...)
		expectRestarts(ctx, 1, workloads...)
	}, NodeTimeout(pollTimeout*3))

	DescribeTable("that cannot be read is refused with the place and the reason",
		func(ctx SpecContext, window v1alpha1.Window, path, reason string) {
			policy := selectAllPolicy(newNamespace(ctx))
			policy.Spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "1h"}, window)
			err := k8s.Create(ctx, policy)
			Expect(errors.IsInvalid(err)).To(BeTrue(), "%v", err)
			Expect(err).To(MatchError(And(ContainSubstring("spec.schedule.windows[1]."+path), ContainSubstring(reason))))
		},
		Entry("a range that wraps", allowing("0 22-4 * * *", "1h", ""), "cron", "range"),
		Entry("no time at all, by the schema", allowing("0 0 * * *", "0s", ""), "duration", "must be positive"),
		Entry("no unit, by the schema", allowing("0 0 * * *", "3", ""), "duration", "such as 90s"),
		Entry("an unknown zone", allowing("0 0 * * *", "1h", "Europe/Atlantis"), "timeZone", "IANA"),
	)
})

func allowing(cron, duration, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: cron, Duration: duration, TimeZone: zone}
}

// policyWithQuietPeriod is selectAllPolicy with the default quiet period.
func policyWithQuietPeriod(namespace string) *v1alpha1.KickPolicy {
	p := selectAllPolicy(namespace)
	p.Spec.Restart = v1alpha1.Restart{}
	return p
}

var _ = Describe("The quiet period", func() {
	It("makes one restart of changes that come together", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		cfg := configMap(namespace, "cfg", "1")
		db := secret(namespace, "db", "1")
		tls := secret(namespace, "tls", "1")
		w := deployment(namespace, "web", envFromConfigMap("cfg"), envFromSecret("db"), secretVolume("tls"))
		create(ctx, cfg, db, tls, w)
		waitForRollouts(ctx, w)
		create(ctx, policyWithQuietPeriod(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		rewrite(ctx, cfg, "2")
		nextSecond()
		rewrite(ctx, db, "2")
		nextSecond()
		rewrite(ctx, tls, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		barrier(ctx, namespace)
		expectRestarts(ctx, 1, w)
		found := existingRequest(ctx, w)
		Expect(causesOf(found)).To(Equal("Secret/tls Secret/db ConfigMap/cfg"))
	}, NodeTimeout(pollTimeout*2))

	It("adds no restart when source and template change together", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := configMap(namespace, "cfg", "1")
		w := deployment(namespace, "web", envFromConfigMap("cfg"))
		create(ctx, source, w)
		waitForRollouts(ctx, w)
		create(ctx, policyWithQuietPeriod(namespace))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		nextSecond()
		rewrite(ctx, source, "2")
		nextSecond()
		change(ctx, w, func(d *appsv1.Deployment) { d.Spec.Template.Annotations = map[string]string{"checksum/config": "2"} })
		waitForRollouts(ctx, w)
		barrier(ctx, namespace)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w)
		Expect(revisions(ctx, w)).To(Equal(2), "the native rollout, and no restart")
		Expect(w.Spec.Template.Annotations).NotTo(HaveKey(v1alpha1.RestartedAtAnnotation))
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("A source that is to be ignored", func() {
	It("never triggers, whatever a policy says", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		ignored := configMap(namespace, "platform", "1")
		counted := secret(namespace, "db", "1")
		ignored.Labels[policy.IgnoreLabel] = "true"
		w := deployment(namespace, "web", envFromConfigMap("platform"), envFromSecret("db"))
		adopted(ctx, namespace, ignored, counted, w)
		rewrite(ctx, ignored, "2")
		barrier(ctx, namespace)
		expectRestarts(ctx, 0, w)
		rewrite(ctx, counted, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		expectRestarts(ctx, 1, w)
		found := existingRequest(ctx, w)
		Expect(causesOf(found)).To(Equal("Secret/db"))
	}, NodeTimeout(pollTimeout*2))
})
