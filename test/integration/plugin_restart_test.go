//go:build cluster

package integration

import (
	"os"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/manual"
)

var _ = Describe("The restart role", func() {
	It("restarts several workloads, hears when each runs, and withdraws", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		web := deployment(namespace, "web")
		db := statefulSet(namespace, "db")
		late := deployment(namespace, "late")
		free := deployment(namespace, "free")
		nightly := policyForLabel(namespace, "late")
		var opens string
		nightly.Spec.Schedule, opens = nextNight()
		create(ctx, policyForLabel(namespace, "web"), policyForLabel(namespace, "db"), nightly, web, db, late, free)
		waitForRollouts(ctx, web, db, late, free)
		user := bindUserRole(ctx, namespace, "rosa", "kick-restart")
		restart := func(arguments ...string) []string {
			return slices.Concat([]string{"restart", "-n", namespace}, user, arguments)
		}
		nextSecond()
		Expect(pluginOutput(ctx, restart("deploy/web", "sts/db", "--wait", "--timeout", pollTimeout.String())...)).To(And(
			MatchRegexp(`deployment/web: restart requested .*; (restarting now|already finished)`), Not(ContainSubstring("--override")),
			ContainSubstring("deployment/web: Succeeded"), ContainSubstring("statefulset/db: Succeeded")))

		Expect(pluginOutput(ctx, restart("deploy", "-l", "app!=web")...)).To(And(
			MatchRegexp(`deployment/late: .*; blocked for \d+h.*`+opens), ContainSubstring("deployment/free: skipped"),
			MatchRegexp(`--override, .*kick-override`)))
		out, stderr, err := kick(ctx, restart("deploy", "gone", "free", "late", "--override")...)
		Expect(err).To(HaveOccurred())
		Expect(out + stderr).To(And(ContainSubstring("deployment/gone was not found in"), ContainSubstring("deployment/free is not managed"),
			ContainSubstring("no permission to override"), ContainSubstring("kick-override")))

		Expect(pluginOutput(ctx, restart("--all", "--withdraw")...)).To(And(
			ContainSubstring("deployment/late: withdrew the restart that rosa requested\n"), ContainSubstring("deployment/web: no manual restart")))
		reasonOf(ctx, v1alpha1.ReasonWithdrawn, late)
		expectRestarts(ctx, 1, web, db)
		expectRestarts(ctx, 0, late, free)
	}, NodeTimeout(pollTimeout*3))

	It("waits for a change without permissions for Secrets, for edits or in KICK's namespace", onEveryVersion, func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		wait := append(bindUserRole(ctx, namespace, "pipeline", "kick-restart"), "wait", "deployment/web", "-n", namespace, "--timeout", pollTimeout.String())
		pipeline := clientOf(bed.As("pipeline"))
		Expect(pipeline.Get(ctx, client.ObjectKeyFromObject(source), &corev1.Secret{})).To(Satisfy(apierrors.IsForbidden))
		Expect(pipeline.Patch(ctx, copyOf(w), restartPatch("x"))).To(MatchError(ContainSubstring("cannot patch")))

		Expect(k8s.Delete(ctx, existingRequest(ctx, w))).To(Succeed())
		Expect(pluginOutput(ctx, wait...)).To(ContainSubstring("have every change"))
		_, err := requestOf(ctx, w)
		Expect(err).To(Satisfy(apierrors.IsNotFound), "waiting stores nothing")
		for i, value := range []string{"2", "3"} {
			nextSecond()
			rewrite(ctx, source, value)
			Expect(pluginOutput(ctx, wait...)).To(ContainSubstring("have every change"))
			live(ctx, w)
			Expect(revisions(ctx, w)).To(Equal(2 + i))
		}
	}, NodeTimeout(pollTimeout*3))
})

var _ = Describe("A request for a manual restart", func() {
	It("is made by the command of a refusal, and by the documented command without the plugin", func(ctx SpecContext) {
		w := deployment(newNamespace(ctx), "web")
		create(ctx, selectAllPolicy(w.Namespace), w)
		applyGuardPolicy(ctx, w)
		page, err := os.ReadFile("../../docs/manual-restarts.md")
		Expect(err).NotTo(HaveOccurred())
		_, section, _ := strings.Cut(string(page), "Without the plugin")
		documented := manual.Steps(section)[0].Commands
		plain := func() *v1alpha1.ManualRestart {
			output, err := shell(ctx, strings.ReplaceAll(documented, "shop", w.Namespace))
			Expect(err).NotTo(HaveOccurred(), output)
			return existingRequest(ctx, w).Spec.Manual
		}
		Expect(plain().RequestedBy).To(Equal("admin"))

		_, command, _ := strings.Cut(k8s.Patch(ctx, copyOf(w), restartPatch("x")).Error(), "\n  kubectl kick ")
		pluginOutput(ctx, append(strings.Fields(command), "--override", "--reason", "urgent")...)
		Expect(existingRequest(ctx, w).Spec.Manual.Override).To(BeTrue())
		nextSecond()
		Expect(plain()).To(And(HaveField("Override", false), HaveField("Reason", "")))
	}, NodeTimeout(pollTimeout))
})
