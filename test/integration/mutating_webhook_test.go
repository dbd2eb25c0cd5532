//go:build cluster

package integration

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The updates in which a mutating webhook acts, as its match condition.
const (
	inEveryUpdate     = "true"
	inTemplateUpdates = "object.spec.template != oldObject.spec.template"
)

var _ = Describe("A mutating webhook that edits Pod templates", func() {
	DescribeTable("blocks a restart until an editor runs the command in the message", func(ctx SpecContext, when string) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		web := deployment(namespace, "web", envFromSecret("db"))
		workloads := []client.Object{web, statefulSet(namespace, "db", envFromSecret("db")), daemonSet(namespace, "agent", envFromSecret("db"))}
		adopted(ctx, namespace, append(workloads, source)...)
		editor := bindUserRole(ctx, namespace, "eddie", "edit")
		injectOnUpdate(ctx, namespace, when, addPodAnnotations, addPodDefault)
		Eventually(doctorOf).WithContext(ctx).WithArguments(namespace).Should(And(
			ContainSubstring("KICK cannot restart deployment/web"), ContainSubstring("KICK cannot restart statefulset/db"),
			ContainSubstring("KICK cannot restart daemonset/agent")))
		expectRestarts(ctx, 0, workloads...)

		rewrite(ctx, source, "2")
		Expect(waitForDenial(ctx, web)).To(And(
			ContainSubstring("changes spec.template.spec.enableServiceLinks"), Not(ContainSubstring("admissionPolicyTemplateAnnotations"))))
		_, err := bed.Kubectl(ctx, append(editor, "rollout", "restart", "deployment/web", "-n", namespace)...)
		Expect(err).To(MatchError(ContainSubstring("kubectl kick restart")))
		for _, w := range workloads {
			waitForDenial(ctx, w)
			runAdvisedWrite(ctx, editor, pluginOutput(ctx, append(editor, "explain", kubectlName(w), "-n", namespace)...))
		}
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, workloads...)
		expectRestarts(ctx, 1, workloads...)

		By("taking the doctor's advice for the barrier's workload, which needs no restart yet")
		runAdvisedWrite(ctx, editor, doctorOf(ctx, namespace))
		Expect(doctorOf(ctx, namespace)).To(MatchRegexp(`ok +Restarts +the API server accepts KICK's restart of 4 workloads`))

		By("restarting without help from then on")
		rewrite(ctx, source, "3")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads...)
		expectRestarts(ctx, 2, workloads...)
	},
		Entry("in every update", inEveryUpdate, NodeTimeout(pollTimeout*2)),
		Entry("in updates of the template", inTemplateUpdates, NodeTimeout(pollTimeout*2)),
	)

	It("blocks a manual restart with an override until an editor runs the command in the message", func(ctx SpecContext) {
		namespace, _, w := adoptedWeb(ctx)
		editor := bindUserRole(ctx, namespace, "eddie", "edit")
		injectOnUpdate(ctx, namespace, inTemplateUpdates, addPodAnnotations)
		Eventually(doctorOf).WithContext(ctx).WithArguments(namespace).Should(ContainSubstring("KICK cannot restart deployment/web"))
		_, _, _ = kick(ctx, "restart", "deployment/web", "-n", namespace, "--override") // It may already report the denial.
		runAdvisedWrite(ctx, editor, waitForDenial(ctx, w))
		pluginOutput(ctx, append(editor, "wait", "deployment/web", "-n", namespace)...)
	}, NodeTimeout(pollTimeout*2))

	It("does not block a Rollout after an editor has run the doctor's command", func(ctx SpecContext) {
		installGitOps(ctx, "rollouts")
		DeferCleanup(func(ctx SpecContext) { removeGitOps(ctx, "rollouts") }, NodeTimeout(pollTimeout))
		r, _ := adoptedArgoRollout(ctx, 1)
		namespace := r.GetNamespace()
		// Argo Rollouts adds these permissions to the role edit.
		create(ctx, &rbacv1.Role{ObjectMeta: metadata(namespace, "rollouts"), Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{"argoproj.io"}, Resources: []string{"rollouts"}, Verbs: []string{"get", "patch"}},
		}})
		kubectl(ctx, "create", "rolebinding", "rollouts", "--role=rollouts", "--user=eddie", "-n", namespace)
		editor := bindUserRole(ctx, namespace, "eddie", "edit")
		injectOnUpdate(ctx, namespace, inEveryUpdate, addPodAnnotations)
		Eventually(doctorOf).WithContext(ctx).WithArguments(namespace).Should(ContainSubstring("KICK cannot restart rollout/web"))
		runAdvisedWrite(ctx, editor, doctorOf(ctx, namespace))
		Expect(doctorOf(ctx, namespace)).To(MatchRegexp(`ok +Restarts`))
	}, NodeTimeout(pollTimeout))

	It("may change the annotations that an administrator has allowed", func(ctx SpecContext) {
		var workloads []client.Object
		for _, when := range []string{inEveryUpdate, inTemplateUpdates} {
			namespace, source, w := adoptedWeb(ctx)
			injectOnUpdate(ctx, namespace, when, addPodAnnotations)
			Eventually(doctorOf).WithContext(ctx).WithArguments(namespace).Should(ContainSubstring("KICK cannot restart deployment/web"))
			rewrite(ctx, source, "2")
			Expect(waitForDenial(ctx, w)).To(MatchRegexp(`a.example/inject\. .* admissionPolicyTemplateAnnotations \(the write changes 2 `))
			workloads = append(workloads, w)
		}
		DeferCleanup(func(ctx SpecContext) { configureKick(ctx, "admissionPolicyTemplateAnnotations=null") }, NodeTimeout(pollTimeout))
		configureKick(ctx, "admissionPolicyTemplateAnnotations={a.example/,b.example/seen}")
		waitForPhase(ctx, v1alpha1.PhaseSucceeded, workloads...)
		expectRestarts(ctx, 1, workloads...)

		Expect(dryRunAsKick(ctx, workloads[0], `{"spec":{"template":{"metadata":{"annotations":{"b.example/seen-too":"x"}}}}}`)).
			To(deniedForChanging("spec.template.metadata.annotations.b.example/seen-too"))
		Expect(dryRunAsKick(ctx, workloads[0], `{"metadata":{"annotations":{"b.example/seen":"x"}}}`)).
			To(deniedForChanging("metadata.annotations.b.example/seen"))
	}, NodeTimeout(pollTimeout*3))
})

func doctorOf(ctx context.Context, namespace string) string {
	GinkgoHelper()
	out, _, _ := kick(ctx, "doctor", "-n", namespace)
	return out
}

// waitForDenial returns the message of a request whose restart is denied.
func waitForDenial(ctx context.Context, w client.Object) (message string) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		found, err := requestOf(ctx, w)
		g.Expect(err).NotTo(HaveOccurred())
		g.Expect(found.Status.Ready().Reason).To(Equal(v1alpha1.ReasonRestartDenied))
		message = found.Status.Ready().Message
	}).WithContext(ctx).Should(Succeed())
	return message
}

// runAdvisedWrite runs the first kubectl patch or annotate of an output, up to the end of its line, with the flags of a user.
func runAdvisedWrite(ctx context.Context, user []string, output string) {
	GinkgoHelper()
	command := regexp.MustCompile(`kubectl (patch|annotate) .*`).FindString(output)
	Expect(command).NotTo(BeEmpty(), output)
	arguments := strings.Fields(strings.ReplaceAll(command, "'", ""))[1:]
	kubectl(ctx, append(arguments, user...)...)
}

func addPodLabel(template *corev1.PodTemplateSpec) { template.Labels["injected"] = "true" }

func addPodDefault(template *corev1.PodTemplateSpec) { template.Spec.EnableServiceLinks = new(false) }

func addPodAnnotations(template *corev1.PodTemplateSpec) {
	metav1.SetMetaDataAnnotation(&template.ObjectMeta, "a.example/inject", "true")
	metav1.SetMetaDataAnnotation(&template.ObjectMeta, "b.example/seen", "true")
}

// injectOnUpdate registers a mutating webhook that edits the Pod templates of a namespace, in the updates that match a condition.
func injectOnUpdate(ctx context.Context, namespace, when string, edits ...func(*corev1.PodTemplateSpec)) {
	GinkgoHelper()
	inject := func(_ context.Context, request admission.Request) admission.Response {
		var w struct {
			Spec struct {
				Template corev1.PodTemplateSpec `json:"template"`
			} `json:"spec"`
		}
		if err := json.Unmarshal(request.Object.Raw, &w); err != nil {
			return admission.Errored(http.StatusBadRequest, err)
		}
		before, _ := json.Marshal(w) // A decoded template can be encoded.
		for _, edit := range edits {
			edit(&w.Spec.Template)
		}
		after, _ := json.Marshal(w)
		return admission.PatchResponseFromRaw(before, after)
	}
	registerMutatingWebhook(ctx, namespace, when, inject, admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Update},
		APIGroups:  []string{"apps", "argoproj.io"}, APIVersions: []string{"*"},
		Resources: []string{"daemonsets", "deployments", "rollouts", "statefulsets"},
	})
}

func registerMutatingWebhook(ctx context.Context, namespace, when string, handle admission.HandlerFunc, rule admissionv1.RuleWithOperations) {
	GinkgoHelper()
	server := httptest.NewTLSServer(&admission.Webhook{Handler: handle})
	DeferCleanup(server.Close)
	injector := &admissionv1.MutatingWebhookConfiguration{ObjectMeta: metadata("", namespace), Webhooks: []admissionv1.MutatingWebhook{{
		Name: "injector.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionv1.SideEffectClassNone),
		ClientConfig: admissionv1.WebhookClientConfig{
			URL: &server.URL, CABundle: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		},
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
		MatchConditions:   []admissionv1.MatchCondition{{Name: "when", Expression: when}},
		Rules:             []admissionv1.RuleWithOperations{rule},
	}}}
	create(ctx, injector)
	DeferCleanup(func(ctx SpecContext) { Expect(k8s.Delete(ctx, injector)).To(Succeed()) })
}
