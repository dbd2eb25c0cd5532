//go:build cluster

package integration

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func keyOf(object client.Object) client.ObjectKey { return client.ObjectKeyFromObject(object) }

// ids returns the distinct ids of messages.
func ids(messages []received) []string {
	var all []string
	for _, message := range messages {
		all = append(all, message.id)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// leakOf looks for the receivers' token in a namespace's notifications, requests and events, and in the logs.
func leakOf(ctx context.Context, namespace string) []string {
	GinkgoHelper()
	var leaks []string
	look := func(what string, content any) {
		text, err := yaml.Marshal(content)
		Expect(err).NotTo(HaveOccurred())
		if strings.Contains(string(text), hookToken) {
			leaks = append(leaks, what)
		}
	}
	var notifications v1alpha1.KickNotificationList
	var requests v1alpha1.KickRequestList
	var events eventsv1.EventList
	for what, list := range map[string]client.ObjectList{"notifications": &notifications, "requests": &requests, "events": &events} {
		Expect(k8s.List(ctx, list, client.InNamespace(namespace))).To(Succeed())
		look(what, list)
	}
	read := 0
	Expect(filepath.WalkDir(filepath.Join(bed.Dir(), "logs"), func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == "audit.log" {
			return err
		}
		text, err := os.ReadFile(path)
		read += len(text)
		if strings.Contains(string(text), hookToken) {
			leaks = append(leaks, path)
		}
		return err
	})).To(Succeed())
	Expect(read).NotTo(BeZero())
	return leaks
}

// KICK may send to loopback while these specs run.
var _ = Describe("A KickNotification", startsFirst, Ordered, func() {
	BeforeAll(func(ctx SpecContext) { permitHosts(ctx, "http://127.0.0.1:*") }, NodeTimeout(pollTimeout*2))
	AfterAll(func(ctx SpecContext) { permitHosts(ctx) }, NodeTimeout(pollTimeout*2))

	It("reports at once that a certificate expires before the schedule opens", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		chat := newReceiver()
		applyNotification(ctx, chat, notification(namespace, "chat"))
		renewedTooLate(ctx, namespace)
		Eventually(func() []string { return chat.about("gateway") }).WithContext(ctx).Should(ConsistOf(string(v1alpha1.NotifyWaitingTooLong)))
	}, NodeTimeout(pollTimeout*2))

	It("reports how restarts end, in each format", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		plain := newReceiver()
		cloudEvents := newReceiver()
		slack := newReceiver()
		teams := newReceiver()
		good := secret(namespace, "good", "1")
		bad := secret(namespace, "bad", "1")
		w := deployment(namespace, "web", envFromSecret("good"))
		stuck := deployment(namespace, "stuck", unready, envFromSecret("bad"))
		create(ctx, good, bad, w, stuck)
		waitForRollouts(ctx, w)
		finishRollouts(ctx, stuck)
		create(ctx, policyWithShortDeadline(namespace), plain.hook(namespace, "plain"), cloudEvents.hook(namespace, "clouds"), slack.hook(namespace, "slack"))
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, w, stuck)
		create(ctx, notification(namespace, "plain"), notification(namespace, "clouds", inFormat(v1alpha1.FormatCloudEvents)),
			notification(namespace, "slack", inFormat(v1alpha1.FormatSlack)))
		create(ctx, teams.hook(namespace, "teams"), notification(namespace, "teams", inFormat(v1alpha1.FormatTeams)))
		waitForNotificationReason(ctx, notification(namespace, "plain"), v1alpha1.ReasonSucceeded)

		rewrite(ctx, good, "2")
		rewrite(ctx, bad, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)
		waitForPhase(ctx, v1alpha1.PhaseFailed, stuck)
		for _, r := range []*receiver{plain, cloudEvents, slack, teams} {
			Eventually(r.got).WithContext(ctx).Should(HaveLen(2))
		}
		Expect(plain.about("web")).To(Equal([]string{"Succeeded"}))
		Expect(plain.about("stuck")).To(Equal([]string{"Failed"}))
		sent := plain.got()[0]
		Expect(sent.path).To(Equal("/" + hookToken))
		Expect(sent.header.Get("Authorization")).To(Equal("Bearer " + hookToken))
		Expect(sent.body).To(HaveKeyWithValue("request", "deployment-web"))
		Expect(sent.body).To(HaveKeyWithValue("reason", v1alpha1.ReasonSucceeded))
		Expect(sent.body["causes"]).To(ConsistOf(And(HaveKeyWithValue("kind", "Secret"), HaveKeyWithValue("name", "good"))))
		Expect(sent.body).To(HaveKeyWithValue("id", sent.id))
		Expect(cloudEvents.got()[0].header.Get("Content-Type")).To(Equal("application/cloudevents+json"))
		Expect(cloudEvents.got()[0].body).To(HaveKeyWithValue("type", "dev.kick.request.succeeded"))
		Expect(slack.got()[0].body["text"]).To(HavePrefix("Deployment web in namespace " + namespace + " was restarted"))
		Expect(teams.got()[0].body["attachments"]).To(ConsistOf(HaveKeyWithValue("contentType", "application/vnd.microsoft.card.adaptive")))
		Expect(ids(cloudEvents.got())).To(Equal(ids(plain.got())))
		Expect(ids(slack.got())).To(Equal(ids(plain.got())))

		Expect(leakOf(ctx, namespace)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*4))

	It("sends a test message for a user who may not read its Secret", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		hook := newReceiver()
		n := notification(namespace, "ops")
		create(ctx, n)
		kubectl(ctx, "create", "role", "tester", "-n", namespace, "--verb=get,patch", "--resource=kicknotifications")
		kubectl(ctx, "create", "rolebinding", "tester", "-n", namespace, "--role=tester", "--user=tess")
		Eventually(func() error { return clientOf(bed.As("tess")).Get(ctx, keyOf(n), n) }).WithContext(ctx).Should(Succeed())
		test := []string{"test-notification", "ops", "-n", namespace, "--as", "tess"}
		fails := func(flags ...string) string {
			GinkgoHelper()
			_, stderr, err := kick(ctx, slices.Concat(test, flags)...)
			Expect(err).To(HaveOccurred())
			return stderr
		}
		Expect(fails("--timeout", "1ns")).To(ContainSubstring("no result within 1ns"))
		Expect(fails()).To(ContainSubstring("the Secret ops does not exist"))

		create(ctx, hook.hook(namespace, "ops"))
		waitForNotificationReason(ctx, n, v1alpha1.ReasonSucceeded)
		hook.answers(status500)
		Expect(fails()).To(ContainSubstring("status 500"))
		diagnosis, _, _ := kick(ctx, "doctor")
		Expect(diagnosis).To(ContainSubstring(namespace + "/ops, DeliveryFailing"))

		hook.answers(nil)
		Expect(pluginOutput(ctx, test...)).To(ContainSubstring("the receiver accepted the test message"))
		Expect(hook.tried()).To(HaveLen(2))
		Expect(hook.got()[0].body).To(HaveKeyWithValue("type", "Test"))
		Expect(hook.got()[0].header.Get("Authorization")).To(Equal("Bearer " + hookToken))
		waitForNotificationReason(ctx, n, v1alpha1.ReasonSucceeded)
		Expect(n.Annotations).To(BeEmpty())
		Expect(leakOf(ctx, namespace)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*2))

	It("reports a request that waits too long", longSpec, func(ctx SpecContext) {
		namespace, source, _ := adoptedWeb(ctx)
		hook := newReceiver()
		n := notification(namespace, "ops")
		n.Spec.WaitingThreshold = lasts(time.Minute)
		applyNotification(ctx, hook, n)
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		rewrite(ctx, source, "2")
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(Equal([]string{"WaitingTooLong"}))
		Expect(hook.got()[0].body).To(HaveKeyWithValue("reason", v1alpha1.ReasonPolicySuspended))
		Expect(leakOf(ctx, namespace)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*4))

	It("tries again with the same id while the receiver fails, and delays no restart", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		hook := newReceiver()
		hook.answers(status500)
		n := notification(namespace, "ops")
		applyNotification(ctx, hook, n)

		rewrite(ctx, source, "2")
		failing := waitForNotificationReason(ctx, n, v1alpha1.ReasonDeliveryFailing)
		Expect(failing.Status).To(Equal(metav1.ConditionFalse))
		Expect(failing.Message).To(HavePrefix("the receiver responded with HTTP status 500"))
		Expect(kstatus(GinkgoT(), n)).To(Equal(status.InProgressStatus))
		rewrite(ctx, source, "3")
		Eventually(func() int { return revisions(ctx, w) }).WithContext(ctx).Should(Equal(3))
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)

		Eventually(func() int { return len(hook.tried()) }).WithContext(ctx).Should(BeNumerically(">", 2))
		hook.answers(nil)
		waitForNotificationReason(ctx, n, v1alpha1.ReasonSucceeded)
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(Equal([]string{"Succeeded", "Succeeded"}),
			"the end of each restart, though the first was replaced by the second")
		Expect(ids(hook.tried())).To(HaveLen(2))
	}, NodeTimeout(pollTimeout*3))

	It("does not let the others wait for a receiver that does not answer", longSpec, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		slow := newReceiver()
		hook := newReceiver()
		release := make(chan struct{})
		DeferCleanup(func() { close(release) })
		slow.answers(func(_ http.ResponseWriter, r *http.Request) {
			select {
			case <-release:
			case <-r.Context().Done():
			}
		})
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"))
		adopted(ctx, namespace, source, w)
		applyNotification(ctx, slow, notification(namespace, "slow"))
		applyNotification(ctx, hook, notification(namespace, "ops"))
		rewrite(ctx, source, "2")
		Eventually(func() int { return len(slow.tried()) }).WithContext(ctx).Should(Equal(1))
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(Equal([]string{"Succeeded"}))
		failing := waitForNotificationReason(ctx, notification(namespace, "slow"), v1alpha1.ReasonDeliveryFailing)
		Expect(failing.Message).To(HavePrefix("the request to the receiver timed out"))
	}, NodeTimeout(pollTimeout*2))

	It("delivers pending messages after a restart of KICK, and repeats no delivered message", longSpec, func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		hook := newReceiver()
		n := notification(namespace, "ops")
		applyNotification(ctx, hook, n)
		rewrite(ctx, source, "2")
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(HaveLen(1))

		hook.answers(status500)
		rewrite(ctx, source, "3")
		waitForNotificationReason(ctx, n, v1alpha1.ReasonDeliveryFailing)
		missed := hook.tried()[1].id
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Annotations).To(HaveKeyWithValue(v1alpha1.NotificationRecordPrefix+"ops", ContainSubstring(missed)))
		}).WithContext(ctx).Should(Succeed())
		// The request reopens, so its status no longer shows the undelivered outcome.
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		rewrite(ctx, source, "4")
		waitForPhase(ctx, v1alpha1.PhaseWaitingForGate, w)
		scaleKick(ctx, 0)
		hook.answers(nil)
		scaleKick(ctx, 2)

		Eventually(func() []string { return ids(hook.got()) }).WithContext(ctx).Should(ContainElement(missed))
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = false })
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(HaveLen(3))
		scaleKick(ctx, 0)
		scaleKick(ctx, 2)
		barrier(ctx, namespace)
		Eventually(func() bool {
			return slices.ContainsFunc(hook.got(), func(r received) bool { return r.body["request"] != "deployment-web" })
		}).
			WithContext(ctx).Should(BeTrue(), "the barrier is reported, after everything before it")
		Expect(hook.about("web")).To(Equal([]string{"Succeeded", "Succeeded", "Succeeded"}))
	}, NodeTimeout(pollTimeout*5))

	itBacksOffForItsReceiver()

	It("says why it cannot send, and goes on once that is fixed", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		hook := newReceiver()
		n := notification(namespace, "ops")
		nextSecond()
		create(ctx, n)
		Expect(waitForNotificationReason(ctx, n, v1alpha1.ReasonSecretMissing).Message).To(ContainSubstring("the Secret ops does not exist"))
		Expect(kstatus(GinkgoT(), n)).To(Equal(status.FailedStatus))
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)

		target := hook.hook(namespace, "ops")
		url := target.Data["url"]
		target.Labels = nil
		target.Data["url"] = []byte("https://elsewhere.example.com/" + hookToken)
		create(ctx, target)
		Expect(waitForNotificationReason(ctx, n, v1alpha1.ReasonSecretNotPermitted).Message).To(ContainSubstring(`kick.dev/notification: "true"`))
		change(ctx, target, func(s *corev1.Secret) { s.Labels = map[string]string{v1alpha1.NotificationSecretLabel: "true"} })
		Expect(waitForNotificationReason(ctx, n, v1alpha1.ReasonHostNotPermitted).Message).To(And(
			ContainSubstring("notifications.allowedHosts"), Not(ContainSubstring("elsewhere"))))
		change(ctx, target, func(s *corev1.Secret) { s.Data["url"] = []byte("ftp://" + hookToken) })
		Expect(waitForNotificationReason(ctx, n, v1alpha1.ReasonSecretInvalid).Message).To(ContainSubstring("its key url is not a URL"))
		Expect(hook.tried()).To(BeEmpty())

		change(ctx, target, func(s *corev1.Secret) { s.Data["url"] = url })
		waitForNotificationReason(ctx, n, v1alpha1.ReasonSucceeded)
		Expect(kstatus(GinkgoT(), n)).To(Equal(status.CurrentStatus))
		Eventually(func() []string { return hook.about("web") }).WithContext(ctx).Should(Equal([]string{"Succeeded"}))
		Expect(leakOf(ctx, namespace)).To(BeEmpty())
	}, NodeTimeout(pollTimeout*3))

	It("is refused with the field that is at fault", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		for want, edit := range map[string]func(*v1alpha1.KickNotification){
			"spec.events: Invalid value: 0":     func(n *v1alpha1.KickNotification) { n.Spec.Events = []v1alpha1.NotificationEvent{} },
			"spec.events[0]: Unsupported value": func(n *v1alpha1.KickNotification) { n.Spec.Events[0] = "Started" },
			"spec.events[1]: Duplicate value":   func(n *v1alpha1.KickNotification) { n.Spec.Events[1] = n.Spec.Events[0] },
			"waitingThreshold must be at least 1m": func(n *v1alpha1.KickNotification) {
				n.Spec.WaitingThreshold = &v1alpha1.Duration{Duration: time.Second}
			},
			"spec.format: Unsupported value":     func(n *v1alpha1.KickNotification) { n.Spec.Format = "XML" },
			"spec.secretRef.name":                func(n *v1alpha1.KickNotification) { n.Spec.SecretRef.Name = "" },
			"metadata.name must have at most 63": func(n *v1alpha1.KickNotification) { n.Name = longName(64) },
		} {
			n := notification(namespace, "ops")
			edit(n)
			Expect(k8s.Create(ctx, n, client.DryRunAll)).To(MatchError(ContainSubstring(want)))
		}
	}, NodeTimeout(pollTimeout))
})
