//go:build cluster

package integration

import (
	"net/http"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// itBacksOffForItsReceiver declares specs of a KickNotification that run while its hosts are permitted.
func itBacksOffForItsReceiver() {
	It("sends nothing in the pause that the receiver asks for, also after a restart of KICK", longSpec, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		hook := newReceiver()
		hook.answers(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "30")
			w.WriteHeader(http.StatusTooManyRequests)
		})
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		n := notification(namespace, "ops")
		applyNotification(ctx, hook, n)
		rewrite(ctx, source, "2")
		Expect(waitForNotificationReason(ctx, n, v1alpha1.ReasonDeliveryFailing).Message).To(ContainSubstring("status 429 and asked KICK to retry after 30s"))
		until := n.Status.Pause.Until.Time
		scaleKick(ctx, 0)
		hook.answers(nil)
		scaleKick(ctx, 2)
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(Equal([]string{"Succeeded"}))
		Expect(hook.tried()).To(HaveLen(2))
		Expect(hook.got()[0].at).To(BeTemporally(">=", until))
		waitForNotificationReason(ctx, n, v1alpha1.ReasonSucceeded)
		Expect(n.Status.Pause).To(BeNil())
	}, NodeTimeout(pollTimeout*3))

	It("sends nothing once the receiver is gone, until the Secret changes", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		archived := newReceiver()
		hook := newReceiver()
		archived.answers(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusGone) })
		n := notification(namespace, "ops")
		applyNotification(ctx, archived, n)
		rewrite(ctx, source, "2")
		Expect(waitForNotificationReason(ctx, n, v1alpha1.ReasonReceiverGone).Message).To(HavePrefix("the receiver responded with HTTP status 410"))
		Expect(kstatus(GinkgoT(), n)).To(Equal(status.FailedStatus))
		rewrite(ctx, source, "3")
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(3))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)

		change(ctx, archived.hook(namespace, "ops"), func(s *corev1.Secret) { s.Data = hook.hook(namespace, "ops").Data })
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(Equal([]string{"Succeeded", "Succeeded"}))
		waitForNotificationReason(ctx, n, v1alpha1.ReasonSucceeded)
		Expect(archived.tried()).To(HaveLen(1))
		Expect(leakOf(ctx, namespace)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*3))
}
