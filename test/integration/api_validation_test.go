//go:build cluster

package integration

import (
	"context"
	"fmt"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var _ = Describe("The API", func() {
	DescribeTable("refuses a malformed selector and names its field",
		func(ctx SpecContext, selector metav1.LabelSelector, path string) {
			policy := selectAllPolicy(newNamespace(ctx))
			policy.Spec.Discovery.WorkloadSelector = selector
			err := k8s.Create(ctx, policy)
			Expect(errors.IsInvalid(err)).To(BeTrue(), "%v", err)
			Expect(err).To(MatchError(ContainSubstring(path)))
		},
		Entry("an unknown operator", expression("app", "Foo", "x"), "spec.discovery.workloadSelector.matchExpressions[0].operator"),
		Entry("a value with spaces", metav1.LabelSelector{MatchLabels: map[string]string{"app": "my web"}},
			"spec.discovery.workloadSelector.matchLabels"),
	)

	It("refuses a policy that selects no workloads explicitly", func(ctx SpecContext) {
		output, err := bed.Kubectl(ctx, "apply", "--dry-run=server", "-f", rawManifest(
			"apiVersion: kick.dev/v1alpha1\nkind: KickPolicy\nmetadata: {name: p, namespace: default}\nspec: {discovery: {}}\n"))
		Expect(err).To(HaveOccurred())
		Expect(output + err.Error()).To(ContainSubstring("spec.discovery.workloadSelector"))
	})

	It("keeps requests to their names and targets", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		create(ctx, w)
		bad := &v1alpha1.KickRequest{
			Namespace: namespace, Name: "web",
			Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{APIVersion: "apps/v1", Kind: v1alpha1.Deployment,
				Name: "web", UID: w.UID}},
		}
		Expect(k8s.Create(ctx, bad)).To(MatchError(ContainSubstring("metadata.name must be the kind of the target")))
		good := bad.DeepCopy()
		good.Name = "deployment-web"
		Expect(k8s.Create(ctx, good)).To(Succeed())
		other := good.DeepCopy()
		other.Spec.TargetRef.Name = "other"
		Expect(k8s.Patch(ctx, other, client.MergeFrom(good))).To(MatchError(ContainSubstring("targetRef is immutable")))
	})

	// One object that Go cannot decode would keep KICK from listing any of its kind, so the schema has to refuse it.
	DescribeTable("refuses values that KICK could not decode",
		func(ctx SpecContext, kind, name, spec, path string) {
			output, err := bed.Kubectl(ctx, "apply", "--dry-run=server", "-f", rawManifest(fmt.Sprintf(
				"apiVersion: kick.dev/v1alpha1\nkind: %s\nmetadata: {name: %s, namespace: default}\nspec: %s\n", kind, name, spec)))
			Expect(err).To(HaveOccurred(), output)
			Expect(err).To(MatchError(ContainSubstring(path)))
			Expect(err).NotTo(MatchError(ContainSubstring("admission webhook")))
		},
		Entry("a quiet period in words", "KickPolicy", "p", specWithRestart("quietPeriod: soon"), "spec.restart.quietPeriod"),
		Entry("a maxQuiet without a unit", "KickPolicy", "p", specWithRestart(`maxQuiet: "90"`), "spec.restart.maxQuiet"),
		Entry("an interval below zero", "KickPolicy", "p", specWithRestart("minInterval: -1h"), "spec.restart.minInterval"),
		Entry("a deadline in months", "KickPolicy", "p", specWithRestart("rolloutDeadline: 1M"), "spec.restart.rolloutDeadline"),
		Entry("a number beyond 32 bits", "KickPolicy", "p", specWithRestart("maxConcurrent: 3000000000"), "spec.restart.maxConcurrent"),
		Entry("a timestamp without a fraction", "KickRequest", "deployment-web", manualRequestSpec("2026-08-06T08:20:00Z"),
			"spec.manual.requestedAt"),
		Entry("a timestamp with nanoseconds", "KickRequest", "deployment-web", manualRequestSpec("2026-08-06T08:20:00.123456789Z"),
			"spec.manual.requestedAt"),
		Entry("a timestamp with an impossible offset", "KickRequest", "deployment-web", manualRequestSpec("2026-08-06T08:20:00.000000+99:99"),
			"spec.manual.requestedAt"),
		Entry("a timestamp with an impossible day", "KickRequest", "deployment-web", manualRequestSpec("2026-02-30T08:20:00.000000Z"), "spec.manual.requestedAt"),
	)

	It("warns about a policy that is valid but risky", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		w := deployment(namespace, "web")
		w.Annotations = map[string]string{"argocd.argoproj.io/tracking-id": "web:apps/Deployment:" + namespace + "/web"}
		create(ctx, w, policyForLabel(namespace, "web"))
		warned := &warnings{}
		config := bed.RESTConfig()
		config.WarningHandler = warned
		policy := selectAllPolicy(namespace)
		policy.Spec.Schedule = windows(
			v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "25h"},
			v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "0 0 * * *", Duration: "24h"},
		)
		policy.Spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 10 * time.Minute}
		Eventually(func(g Gomega) { // the caches of all replicas show the workload and the other policy
			warned.texts = nil
			g.Expect(clientOf(config).Create(ctx, policy.DeepCopy(), client.DryRunAll)).To(Succeed())
			g.Expect(warned.texts).To(ConsistOf(
				ContainSubstring("KickPolicy web also selects deployment/web"),
				ContainSubstring("never open within the next 366 days"),
				HavePrefix("spec.schedule.windows[0]: the window starts again"),
				HavePrefix("spec.schedule.windows[1]: the window starts again"),
				HavePrefix("spec.restart.maxQuiet: 1m0s is less than the quietPeriod of 10m0s"),
				HavePrefix("spec.gitOps.provider: is None, but the labels or annotations of deployment/web show that ArgoCD deploys it"),
			))
		}).WithContext(ctx).MustPassRepeatedly(4).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("accepts edits of an invalid stored policy unless they add an error", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		policy := selectAllPolicy(namespace)
		policy.Spec.Schedule = windows(allowing("0 0 * * 8", "1h", ""), allowing("0 2 * * *", "1h", ""))
		withoutWebhooks(ctx, func() {
			Eventually(func() error { return k8s.Create(ctx, policy.DeepCopy()) }).WithContext(ctx).Should(Succeed())
		})
		Eventually(func() error { return k8s.Create(ctx, policy.DeepCopy(), client.DryRunAll) }).WithContext(ctx).
			MustPassRepeatedly(4).Should(MatchError(ContainSubstring("spec.schedule.windows[0].cron")))

		change(ctx, policy, func(p *v1alpha1.KickPolicy) {
			p.Labels = map[string]string{"team": "x"}
			p.Finalizers = []string{"example.com/x"}
		})
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Finalizers = nil })
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Suspend = true })
		worse := policy.DeepCopy()
		worse.Spec.Schedule.Windows[1].Cron = "0 0 30 2 *"
		Expect(k8s.Patch(ctx, worse, client.MergeFrom(policy))).To(MatchError(And(
			ContainSubstring("spec.schedule.windows[1].cron"), Not(ContainSubstring("spec.schedule.windows[0].cron")))))
		change(ctx, policy, func(p *v1alpha1.KickPolicy) { p.Spec.Schedule.Windows = p.Spec.Schedule.Windows[:1] })
		fixed := policy.DeepCopy()
		fixed.Spec.Schedule.Windows[0].Cron = "0 0 * * 0"
		Expect(k8s.Patch(ctx, fixed, client.MergeFrom(policy), client.DryRunAll)).To(Succeed())
		Expect(k8s.Delete(ctx, policy)).To(Succeed())
	}, NodeTimeout(pollTimeout*2))

	It("shows requests and policies in columns that read well", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		rewrite(ctx, source, "2")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, w)

		narrow := kubectl(ctx, "get", "kickrequests", "-A")
		Expect(columns(narrow)).To(Equal("NAMESPACE NAME TARGET KIND TARGET PHASE REASON CHANGED OPENS AGE"))
		Expect(narrow).To(MatchRegexp(namespace + ` +deployment-web +Deployment +web +Succeeded +Succeeded +\d+s`))
		wide := kubectl(ctx, "get", "kr", "-n", namespace, "-o", "wide")
		Expect(columns(wide)).To(Equal("NAME TARGET KIND TARGET PHASE REASON CHANGED OPENS PROVIDER OWNER CAUSE KIND CAUSE REVISION AGE"))
		Expect(wide).To(MatchRegexp(`deployment-web .* Secret +db +web-[0-9a-z]+ `))

		policies := kubectl(ctx, "get", "kp", "-n", namespace)
		Expect(columns(policies)).To(Equal("NAME READY REASON WORKLOADS SOURCES DRY RUN AGE"))
		Expect(policies).To(MatchRegexp(`everything +True +Succeeded +\d+ +\d+ +false `))
	}, NodeTimeout(pollTimeout*2))
})

func expression(key, operator string, values ...string) metav1.LabelSelector {
	return metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
		{Key: key, Operator: metav1.LabelSelectorOperator(operator), Values: values},
	}}
}

// columns is the header of a table.
func columns(table string) string {
	header, _, _ := strings.Cut(table, "\n")
	return strings.Join(strings.Fields(header), " ")
}

// specWithRestart is the spec of a policy, in YAML, with one setting of how restarts are made.
func specWithRestart(setting string) string {
	return "{discovery: {workloadSelector: {}}, restart: {" + setting + "}}"
}

// manualRequestSpec is the spec of a request, in YAML, for a restart at a given time.
func manualRequestSpec(at string) string {
	return fmt.Sprintf("{targetRef: {apiVersion: apps/v1, kind: Deployment, name: web, uid: u}, manual: {requestedBy: admin, requestedAt: %q}}", at)
}

// withoutWebhooks does something while KICK's webhooks are not registered.
func withoutWebhooks(ctx context.Context, do func()) {
	GinkgoHelper()
	registered := &admissionregistrationv1.ValidatingWebhookConfiguration{Name: "kick"}
	refresh(ctx, registered)
	Expect(k8s.Delete(ctx, registered)).To(Succeed())
	DeferCleanup(func(ctx SpecContext) {
		registered.ObjectMeta = metav1.ObjectMeta{Name: registered.Name, Labels: registered.Labels, Annotations: registered.Annotations}
		Expect(client.IgnoreAlreadyExists(k8s.Create(ctx, registered))).To(Succeed())
	})
	do()
	registered.ObjectMeta = metav1.ObjectMeta{Name: registered.Name, Labels: registered.Labels, Annotations: registered.Annotations}
	Expect(k8s.Create(ctx, registered)).To(Succeed())
}
