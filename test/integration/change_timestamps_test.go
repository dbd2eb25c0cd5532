//go:build cluster

package integration

import (
	"maps"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// writes are changes of content that the API server timestamps in different ways.
var writes = map[string]func(SpecContext, *corev1.Secret){
	"dated": func(ctx SpecContext, s *corev1.Secret) {
		rewrite(ctx, s, "2")
	},
	"twice-in-a-second": func(ctx SpecContext, s *corev1.Secret) { // both get the same kind of timestamp
		nextSecond()
		rewrite(ctx, s, "2")
		rewrite(ctx, s, "3")
	},
	"key-removed": func(ctx SpecContext, s *corev1.Secret) { // no timestamp at all
		change(ctx, s, func(s *corev1.Secret) { delete(s.Data, "spare") })
	},
	"stripped": func(ctx SpecContext, s *corev1.Secret) { // an empty list resets all timestamps
		change(ctx, s, func(s *corev1.Secret) {
			s.Data["key"] = []byte("2")
			s.ManagedFields = []metav1.ManagedFieldsEntry{{}}
		})
	},
}

// timestampCase is a Deployment with a source of its own.
type timestampCase struct {
	write  string
	source *corev1.Secret
	w      *appsv1.Deployment
}

// timestampCases makes a source and its consumer for each kind of write.
func timestampCases(namespace, suffix string) (rows []timestampCase, objects []client.Object) {
	for _, write := range slices.Sorted(maps.Keys(writes)) {
		name := write + "-" + suffix
		source := secret(namespace, name, "1")
		source.Data["spare"] = []byte("1")
		row := timestampCase{write: write, source: source, w: deployment(namespace, name, envFromSecret(name))}
		rows = append(rows, row)
		objects = append(objects, source, row.w)
	}
	return rows, objects
}

// roll makes a native rollout.
func roll(ctx SpecContext, rows []timestampCase) {
	GinkgoHelper()
	for _, row := range rows {
		change(ctx, row.w, func(d *appsv1.Deployment) { d.Spec.Template.Labels["rolled"] = "natively" })
	}
	for _, row := range rows {
		waitForRollouts(ctx, row.w)
	}
}

// runTimestampCases lets every kind of write happen just after a native rollout, and just before one.
func runTimestampCases(ctx SpecContext, before, after []timestampCase) {
	GinkgoHelper()
	roll(ctx, before)
	for _, row := range slices.Concat(before, after) {
		writes[row.write](ctx, row.source)
	}
	nextSecond()
	roll(ctx, after)
}

// ends checks how many restarts followed the native rollout of each case.
func ends(ctx SpecContext, rows []timestampCase, restarts map[string]int) {
	GinkgoHelper()
	for _, row := range rows {
		phase := v1alpha1.PhaseNoLongerRequired
		if restarts[row.write] > 0 {
			phase = v1alpha1.PhaseSucceeded
		}
		waitForPhase(ctx, phase, row.w)
		Expect(revisions(ctx, row.w)).To(Equal(2+restarts[row.write]), "revisions of %s", row.w.Name)
	}
}

// always is one restart for every kind of write.
var always = map[string]int{"dated": 1, "twice-in-a-second": 1, "key-removed": 1, "stripped": 1}

var _ = Describe("A change, however the API server timestamps it", func() {
	It("causes a restart just after a rollout, but not just before a rollout", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		before, objects := timestampCases(namespace, "after-rollout")
		after, more := timestampCases(namespace, "before-rollout")
		create(ctx, append(objects, more...)...)
		for _, row := range slices.Concat(before, after) {
			waitForRollouts(ctx, row.w)
		}
		create(ctx, selectAllPolicy(namespace))
		for _, row := range slices.Concat(before, after) {
			waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, row.w)
		}
		// KICK waits until the native rollouts have begun.
		policy := selectAllPolicy(namespace)
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: quiet} })
		Eventually(func() bool {
			refresh(ctx, policy)
			return policy.Status.ObservedGeneration == policy.Generation
		}).WithContext(ctx).Should(BeTrue())
		runTimestampCases(ctx, before, after)
		ends(ctx, before, always)
		ends(ctx, after, nil)
	}, NodeTimeout(pollTimeout*3))

	It("is not lost if it happened while KICK was down, before a rollout or after", longSpec, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		before, objects := timestampCases(namespace, "after-rollout")
		after, more := timestampCases(namespace, "before-rollout")
		adopted(ctx, namespace, append(objects, more...)...)
		scaleKick(ctx, 0)
		nextSecond()
		runTimestampCases(ctx, before, after)
		scaleKick(ctx, 2)
		ends(ctx, before, always)
		// A change without a timestamp may have happened at any time before KICK saw it, so KICK restarts to be safe.
		withoutTimestamp := map[string]int{"twice-in-a-second": 1, "key-removed": 1, "stripped": 1}
		ends(ctx, after, withoutTimestamp)
		barrier(ctx, namespace)
		ends(ctx, before, always)
		ends(ctx, after, withoutTimestamp)
	}, NodeTimeout(pollTimeout*4))
})

// quiet is long enough to begin some rollouts on a slow machine.
const quiet = 15 * time.Second
