//go:build cluster

package node

import (
	"context"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
	"github.com/kick-dev/kick/test/testbed"
)

// These durations are part of a scenario, and no limit for KICK.
const (
	// beyondRefresh is longer than a kubelet needs to refresh a volume. After it, files look as if they had to be new.
	beyondRefresh = 130 * time.Second
	// longHook is long enough for KICK to slow down its checks of a restart.
	longHook = 30 * time.Second
)

// letTimePass lets a change age while the workload's request stays open.
func (s *scenario) letTimePass(w client.Object, duration time.Duration) {
	GinkgoHelper()
	Consistently(s.awaitRequest).WithArguments(w, beDecided()).WithTimeout(duration).WithPolling(time.Second).ShouldNot(haveEnded())
}

// crash restarts the container of a workload in its Pod, which must give it the value that it had before.
func (s *scenario) crash(w client.Object, value string) {
	GinkgoHelper()
	s.send(truth.Crash)
	s.awaitReads(w, value, value)
}

func (o observer) awaitContainerRestart(w client.Object) {
	GinkgoHelper()
	o.awaitPod(w, And(haveContainer("RestartCount", int32(1)), beReady()))
}

var _ = Describe("A container that starts after a change, but with the old value,", func() {
	It("is replaced if its environment was resolved before the change", func(ctx SpecContext) {
		s := newScenario(ctx)
		hold, err := node.HoldContainers(s.namespace)
		Expect(err).NotTo(HaveOccurred())
		DeferCleanup(hold.Release)
		source := secret("old")
		web := s.deployment(secretKeyRef)
		web.Spec.Template.Spec.RuntimeClassName = new(testbed.HoldingRuntime)
		s.deploy(source, web)
		Eventually(hold.Caught).WithContext(ctx).Should(BeTrue())

		s.rewrite(source, "new")
		s.awaitRequest(web, beDecided())
		Expect(hold.Release()).To(Succeed())
		s.awaitOneRestart(web, "old", "new")
	})

	It("is replaced if the kubelet refreshed no volume while it waited for a hung container", func(ctx SpecContext) {
		s := newScenario(ctx)
		source := secret("old")
		web := s.deployment(secretVolume, livenessProbe, gracePeriod(int64(beyondRefresh.Seconds())+10))
		s.closeWindow()
		s.deploy(source, web)
		s.awaitRunning("old", web)
		s.send(truth.Hang)
		Eventually(s.truth.Has).WithContext(ctx).WithArguments(truth.Terminating).Should(BeTrue())
		// The sync that stops the container also refreshes its volumes once, in the background.
		Eventually(s.truth.Has).WithContext(ctx).WithArguments(truth.Refreshed).Should(BeTrue())

		s.rewrite(source, "new")
		s.awaitReads(web, "old", "old")
		s.awaitContainerRestart(web)
		s.openWindow()
		s.awaitOneRestart(web, "old", "old", "new")
	})

	It("is replaced if its subPath stays the directory that stood in for a missing source", func(ctx SpecContext) {
		s := newScenario(ctx)
		web := s.deployment(optionalSecretSubPath)
		s.closeWindow()
		s.create(web)
		s.awaitRunning(truth.Directory, web)
		s.awaitManaged()

		s.change("new", func() { s.create(secret("new")) })
		s.letTimePass(web, beyondRefresh)
		s.crash(web, truth.Directory)
		s.awaitContainerRestart(web)
		s.openWindow()
		s.awaitOneRestart(web, truth.Directory, truth.Directory, "new")
	})

	It("is replaced if another, missing source has frozen its projected volume", func(ctx SpecContext) {
		s := newScenario(ctx)
		other := func() *corev1.Secret {
			return &corev1.Secret{Name: "other", StringData: map[string]string{"other": "same"}}
		}
		source := secret("old")
		web := s.deployment(projectedSecrets(sourceName, "other"))
		s.create(other())
		s.deploy(source, web)
		s.awaitRunning("old", web)
		s.remove(other())

		s.rewrite(source, "new")
		s.letTimePass(web, beyondRefresh)
		s.crash(web, "old")
		s.awaitContainerRestart(web)
		s.create(other())
		s.awaitOneRestart(web, "old", "old", "new")
	})

	It("is replaced if a kubelet that was cut off started it from its cache", Serial, func(ctx SpecContext) {
		s := newScenario(ctx)
		source := secret("old")
		web := s.deployment(secretKeyRef)
		s.closeWindow()
		s.deploy(source, web)
		s.awaitRunning("old", web)

		cutOff(ctx, func() {
			s.rewrite(source, "new")
			s.awaitRequest(web, haveReason(v1alpha1.ReasonNeverOpens))
			s.crash(web, "old")
		})
		s.awaitContainerRestart(web)
		s.openWindow()
		s.awaitOneRestart(web, "old", "old", "new")
	})
}, startsFirst)

// cutOff keeps the kubelet from the API server for a part of a spec, even if that part fails.
func cutOff(ctx context.Context, meanwhile func()) {
	GinkgoHelper()
	Expect(node.CutOffKubelet(ctx)).To(Succeed())
	defer func() { Expect(node.ReconnectKubelet(context.WithoutCancel(ctx))).To(Succeed()) }()
	meanwhile()
}

var _ = Describe("A container that runs before the kubelet reports it", func() {
	It("keeps the request of an OnDelete workload open until its Pod is deleted", func(ctx SpecContext) {
		s := newScenario(ctx)
		source := secret("old")
		store := s.statefulSet(secretKeyRef, postStartHook)
		store.Spec.UpdateStrategy.Type = appsv1.OnDeleteStatefulSetStrategyType
		s.deploy(source, store)
		s.awaitReads(store, "old")

		s.rewrite(source, "new")
		s.awaitRequest(store, beDecided())
		s.awaitPod(store, waitWith("ContainerCreating"))
		s.send(truth.EndHook)
		pod := s.awaitPod(store, beReady())
		s.awaitRequest(store, haveReason(v1alpha1.ReasonAwaitingManualReplacement))

		s.remove(pod)
		s.awaitOneRestart(store, "old", "new")
	})
})
