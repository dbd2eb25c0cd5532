//go:build cluster

package integration

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("A workload of Flux", func() {
	BeforeEach(func(ctx SpecContext) { installGitOps(ctx, append(argoKinds, fluxKinds...)...) }, NodeTimeout(pollTimeout))

	type edit = func(*unstructured.Unstructured)
	// failing is a Kustomization that failed and waits for its next try.
	failing := func(reason string) edit {
		return func(o *unstructured.Unstructured) {
			conditions(condition("Ready", "False", reason, o.GetGeneration()),
				condition("Reconciling", "True", "ProgressingWithRetry", o.GetGeneration()))(o)
			put(o, o.GetGeneration()-1, "status", "observedGeneration")
		}
	}
	working := func(status string) edit {
		return func(o *unstructured.Unstructured) {
			conditions(condition("Ready", status, "Progressing", o.GetGeneration()),
				condition("Reconciling", "True", "Progressing", o.GetGeneration()))(o)
		}
	}

	DescribeTable("waits while its owner",
		func(ctx SpecContext, kind schema.GroupVersionKind, specify, status edit, reason, says string) {
			s := newGitOpsFixture(ctx)
			flux := fluxOwner(ctx, kind, s.plane, s.web)
			s.adopt(ctx, v1alpha1.ProviderFlux)
			if specify != nil {
				change(ctx, flux, specify)
			}
			if status != nil {
				report(ctx, flux, status)
			}
			rewrite(ctx, s.source, "2")
			found := waitForGitOpsReason(ctx, s.web, forSync, reason)
			Expect(found.Status.Gate.Message).To(ContainSubstring(says))
			Expect(found.Status.Owner).To(Equal(&v1alpha1.Owner{
				Provider: v1alpha1.ProviderFlux, Kind: kind.Kind, Namespace: s.plane, Name: "shop",
			}))
			expectRestarts(ctx, 0, s.web)
			change(ctx, flux, func(o *unstructured.Unstructured) {
				put(o, false, "spec", "suspend")
				o.SetAnnotations(nil)
			})
			report(ctx, flux, ready(s.web))
			s.restartedOnce(ctx)
		},
		Entry("has a spec that is not observed", kustomizations, withField("5m", "spec", "interval"), nil, v1alpha1.ReasonSyncInProgress,
			"has changed"),
		Entry("is suspended", kustomizations, withField(true, "spec", "suspend"), nil, v1alpha1.ReasonOwnerSuspended, "spec.suspend"),
		Entry("is asked to reconcile", kustomizations, func(o *unstructured.Unstructured) {
			o.SetAnnotations(map[string]string{"reconcile.fluxcd.io/requestedAt": "2026-08-06T12:00:00Z"})
		}, nil, v1alpha1.ReasonSyncInProgress, "has a pending reconcile request"),
		Entry("failed to build", kustomizations, nil, failing("BuildFailed"), v1alpha1.ReasonOutOfSync, "BuildFailed"),
		Entry("applies", kustomizations, nil, working("Unknown"), v1alpha1.ReasonSyncInProgress, "is being reconciled"),
		Entry("is a HelmRelease without further retries", helmReleases, nil, func(o *unstructured.Unstructured) {
			conditions(condition("Stalled", "True", "RetriesExceeded", o.GetGeneration()))(o)
		}, v1alpha1.ReasonOutOfSync, "run flux reconcile helmrelease shop"),
		Entry("is a HelmRelease that cannot start", helmReleases, nil, func(o *unstructured.Unstructured) {
			conditions(condition("Ready", "False", "DependencyNotReady", o.GetGeneration()),
				condition("Reconciling", "True", "Progressing", o.GetGeneration()))(o)
		}, v1alpha1.ReasonOutOfSync, "is not ready: DependencyNotReady"),
	)

	DescribeTable("does not wait where all was applied and",
		func(ctx SpecContext, status edit) {
			s := newGitOpsFixture(ctx)
			flux := fluxOwner(ctx, kustomizations, s.plane, s.web)
			s.adopt(ctx, v1alpha1.ProviderFlux)
			report(ctx, flux, status)
			rewrite(ctx, s.source, "2")
			s.restartedOnce(ctx)
		},
		Entry("health checks fail", failing("HealthCheckFailed")),
		Entry("health checks run", func(o *unstructured.Unstructured) {
			conditions(condition("Ready", "Unknown", "Progressing", o.GetGeneration()),
				condition("Reconciling", "True", "Progressing", o.GetGeneration()),
				condition("Healthy", "Unknown", "Progressing", o.GetGeneration()))(o)
		}),
	)

	It("waits while its HelmRelease is Unknown, and is restarted once when it is ready again", func(ctx SpecContext) {
		s := newGitOpsFixture(ctx)
		flux := fluxOwner(ctx, helmReleases, s.plane, s.web)
		s.adopt(ctx, v1alpha1.ProviderFlux)
		report(ctx, flux, working("Unknown"))
		rewrite(ctx, s.source, "2")
		found := waitForGitOpsReason(ctx, s.web, forSync, v1alpha1.ReasonSyncInProgress)
		Expect(found.Status.Gate.Message).To(ContainSubstring("HelmRelease " + s.plane + "/shop"))
		Expect(found.Status.LatestObservedDependencyChange).NotTo(BeNil(), "tells since when it waits")
		barrier(ctx, newNamespace(ctx))
		waitForGitOpsReason(ctx, s.web, forSync, v1alpha1.ReasonSyncInProgress)
		expectRestarts(ctx, 0, s.web)
		report(ctx, flux, ready(s.web))
		s.restartedOnce(ctx)
		for range 2 {
			report(ctx, flux, working("Unknown"))
			report(ctx, flux, ready(s.web))
		}
		s.restartedOnce(ctx)
	}, NodeTimeout(pollTimeout*2))

	It("belongs to its HelmRelease, and not to the Kustomization that applies that", func(ctx SpecContext) {
		s := newGitOpsFixture(ctx)
		release := fluxOwner(ctx, helmReleases, s.plane, s.web)
		parent := newObject(kustomizations, s.plane, "parent", object{"spec": object{"interval": "1m"}})
		create(ctx, parent)
		report(ctx, parent, ready(), withField([]any{object{"id": s.plane + "_shop_helm.toolkit.fluxcd.io_HelmRelease", "v": "v2"}},
			"status", "inventory", "entries"))
		change(ctx, release, func(o *unstructured.Unstructured) {
			o.SetLabels(map[string]string{"kustomize.toolkit.fluxcd.io/name": "parent", "kustomize.toolkit.fluxcd.io/namespace": s.plane})
		})
		report(ctx, parent, working("Unknown"))
		s.adopt(ctx, v1alpha1.ProviderFlux)
		rewrite(ctx, s.source, "2")
		Expect(s.restartedOnce(ctx).Status.Owner.Kind).To(Equal("HelmRelease"))
	}, NodeTimeout(pollTimeout*2))

	It("has several owners while a Kustomization and an Application list it, whichever tool is asked first", func(ctx SpecContext) {
		s := newGitOpsFixture(ctx)
		flux := fluxOwner(ctx, kustomizations, s.plane, s.web)
		app := application(s.plane, "shop", s.web)
		s.makeStale(ctx)
		create(ctx, app, gitOpsPolicy(s.namespace, v1alpha1.ProviderAuto))
		found := waitForGitOpsReason(ctx, s.web, forOwner, v1alpha1.ReasonMultipleOwners)
		Expect(found.Status.Gate.Message).To(And(ContainSubstring("Application "+s.plane), ContainSubstring("Kustomization "+s.plane)))
		rewrite(ctx, s.source, "2")
		report(ctx, flux, ready())
		Expect(s.restartedOnce(ctx).Status.Owner.Provider).To(Equal(v1alpha1.ProviderArgoCD))
		report(ctx, flux, ready(s.web))
		remove(ctx, app)
		nextSecond()
		rewrite(ctx, s.source, "3")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, s.web)
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, s.web)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.Owner.Provider).To(Equal(v1alpha1.ProviderFlux))
			g.Expect(found.Status.Phase).To(Equal(v1alpha1.PhaseSucceeded))
		}).WithContext(ctx).Should(Succeed())
		expectRestarts(ctx, 2, s.web)
	}, NodeTimeout(pollTimeout*3))

	It("of a helm-controller that keeps no inventory is known by its release", func(ctx SpecContext) {
		s := newGitOpsFixture(ctx)
		change(ctx, s.web, func(w client.Object) {
			w.SetAnnotations(map[string]string{"meta.helm.sh/release-name": "web", "meta.helm.sh/release-namespace": s.namespace})
			w.SetLabels(map[string]string{"helm.toolkit.fluxcd.io/name": "shop", "helm.toolkit.fluxcd.io/namespace": s.plane})
		})
		flux := fluxOwner(ctx, helmReleases, s.plane)
		released := withField([]any{object{"name": "web", "namespace": s.namespace}}, "status", "history")
		report(ctx, flux, withField(nil, "status", "inventory"), released)
		s.adopt(ctx, v1alpha1.ProviderFlux)
		report(ctx, flux, working("Unknown"))
		rewrite(ctx, s.source, "2")
		waitForGitOpsReason(ctx, s.web, forSync, v1alpha1.ReasonSyncInProgress)
		report(ctx, flux, ready(), withField(nil, "status", "inventory"), released)
		s.restartedOnce(ctx)
	}, NodeTimeout(pollTimeout*2))
})
