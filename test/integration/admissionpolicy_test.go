//go:build cluster

package integration

import (
	"context"
	"fmt"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/test/internal/argo"
)

// dryRunAsKick patches as KICK's service account, with every permission, so that only an admission policy can refuse the patch.
// A list is a JSON patch, and an object is a merge patch.
func dryRunAsKick(ctx context.Context, target client.Object, patch string) error {
	kind := types.MergePatchType
	if strings.HasPrefix(patch, "[") {
		kind = types.JSONPatchType
	}
	return as(kickUser).Patch(ctx, copyOf(target), client.RawPatch(kind, []byte(patch)), client.DryRunAll)
}

func deniedForChanging(field string) OmegaMatcher {
	return MatchError(ContainSubstring("may only restart workloads, but this write changes " + field + ". "))
}

var _ = Describe("KICK's service account", func() {
	It("can restart workloads and change no other field", onEveryVersion, func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		d := deployment(namespace, "web")
		s := statefulSet(namespace, "db")
		workloads := []client.Object{d, s, daemonSet(namespace, "agent")}
		create(ctx, workloads...)
		for _, w := range workloads {
			By(string(kindOf(w)))
			Expect(clientOf(bed.As(kickUser)).Patch(ctx, copyOf(w), restartPatch("now"), client.DryRunAll)).To(Succeed())
			own := fmt.Sprintf(`{"metadata":{"annotations":{%q:"x",%q:"x"}}}`, restartannotation.OverwrittenKey, restartannotation.RedirectKey)
			Expect(dryRunAsKick(ctx, w, own)).To(Succeed())
			Expect(dryRunAsKick(ctx, w, `{"metadata":{"annotations":{"autopilot.gke.io/warden-version":"2"}}}`)).To(Succeed())
			Expect(dryRunAsKick(ctx, w, `[{"op":"remove","path":"/metadata/managedFields/0/fieldsV1"}]`)).To(Succeed())
			for field, patch := range map[string]string{
				"spec.template.spec.containers":        `[{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"other"}]`,
				"spec.template.spec.serviceAccount":    `{"spec":{"template":{"spec":{"serviceAccountName":"admin"}}}}`, // Its old name.
				"spec.template.spec.hostPID":           `{"spec":{"template":{"spec":{"hostPID":true}}}}`,
				"spec.template.metadata.labels":        `{"spec":{"template":{"metadata":{"labels":{"a":"b"}}}}}`,
				"spec.template.metadata.annotations.a": `{"spec":{"template":{"metadata":{"annotations":{"a":"b"}}}}}`,
				"spec.minReadySeconds":                 `{"spec":{"minReadySeconds":9}}`,
				"metadata.labels":                      `{"metadata":{"labels":null}}`,
				"metadata.finalizers":                  `{"metadata":{"finalizers":["example.com/keep"]}}`,
				"metadata.ownerReferences":             `{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"a","uid":"a"}]}}`,
				"metadata.annotations.kick.dev/ignore": `{"metadata":{"annotations":{"kick.dev/ignore":"db"}}}`,
			} {
				Expect(dryRunAsKick(ctx, w, patch)).To(deniedForChanging(field))
			}
		}
		Expect(dryRunAsKick(ctx, d, `{"spec":{"replicas":0}}`)).To(deniedForChanging("spec.replicas"))
		Expect(dryRunAsKick(ctx, s, `{"spec":{"replicas":0}}`)).To(deniedForChanging("spec.replicas"))
	}, NodeTimeout(pollTimeout))

	It("can restart a huge workload, and remove none of its annotations", onEveryVersion, func(ctx SpecContext) {
		w := deployment(newNamespace(ctx), "huge")
		w.Spec.Replicas = new(int32(0))
		w.Annotations = map[string]string{"long": strings.Repeat("x", 100_000)}
		for i := range 2000 {
			w.Annotations[fmt.Sprint("example.com/key-", i)] = "value"
		}
		w.Spec.Template.Annotations = w.Annotations
		for i := range 100 {
			container := corev1.Container{Name: fmt.Sprint("c", i), Image: "app"}
			for j := range 20 {
				container.Env = append(container.Env, corev1.EnvVar{Name: fmt.Sprint("E", j)})
			}
			w.Spec.Template.Spec.Containers = append(w.Spec.Template.Spec.Containers, container)
		}
		w.Spec.Paused = true // Its controller then makes no ReplicaSet of that size.
		create(ctx, w)
		Expect(as(kickUser).Patch(ctx, copyOf(w), restartPatch("now"), client.DryRunAll)).To(Succeed())
		Expect(dryRunAsKick(ctx, w, `{"spec":{"template":{"metadata":{"annotations":{"long":null}}}}}`)).
			To(deniedForChanging("spec.template.metadata.annotations.long"))
		Expect(k8s.Delete(ctx, w)).To(Succeed())
	}, NodeTimeout(pollTimeout))

	It("can change only restartAt of a Rollout", onEveryVersion, func(ctx SpecContext) {
		installGitOps(ctx, "rollouts")
		DeferCleanup(func(ctx SpecContext) { removeGitOps(ctx, "rollouts") }, NodeTimeout(pollTimeout))
		namespace := newNamespace(ctx)
		for _, r := range []*argo.Rollout{argo.Like(deployment(namespace, "own"), 2), argo.Referring(deployment(namespace, "referring"), 2)} {
			create(ctx, r)
			Expect(as(kickUser).Patch(ctx, r, merging(`{"spec":{"restartAt":"2026-01-01T00:00:00Z"}}`))).To(Succeed())
			Expect(dryRunAsKick(ctx, r, `{"spec":{"restartAt":null}}`)).To(Succeed())
			for field, patch := range map[string]string{
				"spec.replicas":    `{"spec":{"replicas":0}}`,
				"spec.strategy":    `{"spec":{"strategy":null}}`,
				"spec.workloadRef": `{"spec":{"workloadRef":{"name":"other"}}}`,
				"spec.template":    `{"spec":{"template":{"metadata":{"annotations":{"` + v1alpha1.RestartedAtAnnotation + `":"now"}}}}}`,
				"unknown":          `{"unknown":1}`,
			} {
				Expect(dryRunAsKick(ctx, r, patch)).To(deniedForChanging(field))
			}
		}
	}, NodeTimeout(pollTimeout))

	It("can change only the caBundle of its webhooks", onEveryVersion, func(ctx SpecContext) {
		for _, registration := range []client.Object{
			&admissionv1.MutatingWebhookConfiguration{ObjectMeta: metadata("", release)},
			&admissionv1.ValidatingWebhookConfiguration{ObjectMeta: metadata("", release)},
		} {
			Expect(dryRunAsKick(ctx, registration, `[{"op":"add","path":"/webhooks/1/clientConfig/caBundle","value":"eA=="}]`)).To(Succeed())
			for _, patch := range []string{
				`[{"op":"replace","path":"/webhooks/0/rules/0/resources","value":["secrets"]}]`,
				`[{"op":"replace","path":"/webhooks/1/clientConfig/service/name","value":"other"}]`,
				`[{"op":"remove","path":"/webhooks/1/matchConditions"}]`,
				`[{"op":"remove","path":"/webhooks/1"}]`,
				`[{"op":"move","from":"/webhooks/1","path":"/webhooks/0"}]`,
				`[{"op":"copy","from":"/webhooks/0","path":"/webhooks/0"},{"op":"replace","path":"/webhooks/0/name","value":"more.kick.dev"}]`,
				`{"webhooks":null}`,
				`{"metadata":{"annotations":{"a":"b"}}}`,
			} {
				Expect(dryRunAsKick(ctx, registration, patch)).To(MatchError(ContainSubstring("may only change the caBundle")), patch)
			}
		}
	}, NodeTimeout(pollTimeout))

	It("can create only its own Secrets", onEveryVersion, func(ctx SpecContext) {
		account := client.NewDryRunClient(clientOf(bed.As(kickUser)))
		certificate := secret(kickNamespace, "kick-webhook-tls", "1")
		Expect(account.Create(ctx, certificate.DeepCopy())).To(Succeed())
		token := secret(kickNamespace, ledger.KeySecret, "1")
		token.Type = corev1.SecretTypeServiceAccountToken
		token.Annotations = map[string]string{corev1.ServiceAccountNameKey: "default"}
		for _, other := range []*corev1.Secret{token, secret(kickNamespace, "other", "1")} {
			Expect(account.Create(ctx, other)).To(MatchError(ContainSubstring("may only write the Secrets")))
		}
	}, NodeTimeout(pollTimeout))

	It("is checked by the doctor, if the user may impersonate it", func(ctx SpecContext) {
		out, _, _ := kick(ctx, "doctor")
		Expect(out).To(MatchRegexp(`ok +Service account +as intended, KICK's service account cannot change a workload's Pod spec, or create arbitrary Secrets`))
		asViewer := append(bindUserRole(ctx, kickNamespace, "vera", "view"), "doctor")
		out, _, _ = kick(ctx, asViewer...)
		Expect(out).To(MatchRegexp(`skipped +Other checks .* Service account`))
		out, _, _ = kick(ctx, append(asViewer, "-o", "json")...)
		Expect(out).To(ContainSubstring("you may not impersonate " + kickUser))
	}, NodeTimeout(pollTimeout))

	It("cannot restart a workload that an injector edits, and the request names the value that allows it", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		other := statefulSet(newNamespace(ctx), "other")
		create(ctx, other)
		injectOnUpdate(ctx, namespace, inEveryUpdate, addPodLabel)
		restart := func() error { return as(kickUser).Patch(ctx, copyOf(w), restartPatch("now"), client.DryRunAll) }
		Eventually(restart).WithContext(ctx).Should(deniedForChanging("spec.template.metadata.labels"))
		rewrite(ctx, source, "2")
		Eventually(func(g Gomega) {
			found, err := requestOf(ctx, w)
			g.Expect(err).NotTo(HaveOccurred())
			g.Expect(found.Status.Conditions).To(ContainElement(And(HaveField("Reason", v1alpha1.ReasonRestartDenied),
				HaveField("Message", And(ContainSubstring("changes spec.template.metadata.labels"), ContainSubstring("admissionPolicy=Warn"))))))
		}).WithContext(ctx).Should(Succeed())

		By("allowing an annotation by its name or its prefix")
		annotate := func(name string) error {
			return dryRunAsKick(ctx, other, `{"metadata":{"annotations":{"`+name+`":"x"}}}`)
		}
		Expect(annotate("b.example/seen")).To(MatchError(HaveSuffix("in the chart value admissionPolicyAnnotations.")))
		configureKick(ctx, "admissionPolicyAnnotations={a.example/,b.example/seen}")
		Eventually(annotate).WithContext(ctx).WithArguments("a.example/any").Should(Succeed())
		Expect(annotate("b.example/seen")).To(Succeed())
		Expect(annotate("b.example/seen-too")).To(deniedForChanging("metadata.annotations.b.example/seen-too"))

		configureKick(ctx, "admissionPolicy=Warn")
		DeferCleanup(func(ctx SpecContext) {
			configureKick(ctx, "admissionPolicy=,admissionPolicyAnnotations=null")
			manager := deployment(kickNamespace, release)
			Eventually(func() error { return dryRunAsKick(ctx, manager, `{"spec":{"replicas":0}}`) }).WithContext(ctx).
				Should(deniedForChanging("spec.replicas"))
		}, NodeTimeout(pollTimeout))
		Eventually(restart).WithContext(ctx).Should(Succeed())
		out, _, _ := kick(ctx, "doctor")
		Expect(out).To(MatchRegexp(`WARNING +Service account +KICK's service account can change a workload's Pod spec`))
		Expect(k8s.Delete(ctx, w)).To(Succeed()) // Otherwise its request stays stalled until KICK's next try.
	}, NodeTimeout(pollTimeout*2))
})
