//go:build cluster

package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/prose"
	"github.com/kick-dev/kick/test/internal/pluginwait"
	"github.com/kick-dev/kick/test/testbed"
)

// pluginCommand prepares the plugin as a user runs it.
func pluginCommand(ctx context.Context, home string, arguments ...string) *exec.Cmd {
	GinkgoHelper()
	plugin, err := filepath.Abs("../../bin/kubectl-kick")
	Expect(err).NotTo(HaveOccurred())
	Expect(plugin).To(BeAnExistingFile(), "run `make build`")
	command := exec.CommandContext(ctx, plugin, arguments...)
	command.Env = []string{"KUBECONFIG=" + bed.Kubeconfig(), "HOME=" + home, "PATH=" + os.Getenv("PATH")}
	return command
}

// keepsWaiting runs the plugin until its output has matched the patterns, and expects it to be waiting still.
func keepsWaiting(ctx context.Context, arguments []string, patterns ...string) (stdout, stderr string) {
	GinkgoHelper()
	plugin := pluginCommand(ctx, GinkgoT().TempDir(), append(slices.Clone(arguments), "--timeout", pollTimeout.String())...)
	stdout, stderr, err := pluginwait.Interrupt(plugin, patterns...)
	Expect(err).NotTo(HaveOccurred())
	return stdout, stderr
}

// kick runs the plugin to its end, and joins the lines that it has broken.
func kick(ctx context.Context, arguments ...string) (stdout, stderr string, err error) {
	GinkgoHelper()
	home, err := os.MkdirTemp("", "kick-home") // Cleanups run the plugin too, and Ginkgo exits if one of them calls TempDir.
	Expect(err).NotTo(HaveOccurred())
	defer func() { Expect(os.RemoveAll(home)).To(Succeed()) }()
	command := pluginCommand(ctx, home, arguments...)
	var out, errOutput bytes.Buffer
	command.Stdout = &out
	command.Stderr = &errOutput
	err = command.Run()
	return prose.Unwrapped(out.String()), prose.Unwrapped(errOutput.String()), err
}

// pluginOutput runs the plugin, expects success and returns its standard output.
func pluginOutput(ctx context.Context, arguments ...string) string {
	GinkgoHelper()
	out, errOutput, err := kick(ctx, arguments...)
	Expect(err).NotTo(HaveOccurred(), "%s%s", out, errOutput)
	return out
}

// bindUserRole gives a user one of the cluster's roles in a namespace, and returns the flags that act as that user.
func bindUserRole(ctx context.Context, namespace, user, role string) []string {
	GinkgoHelper()
	create(ctx, &rbacv1.RoleBinding{
		Namespace: namespace, Name: user,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}},
	})
	Eventually(func() error { // The API server authorizes from a cache.
		return clientOf(bed.As(user)).List(ctx, &v1alpha1.KickPolicyList{}, client.InNamespace(namespace))
	}).WithContext(ctx).Should(Succeed())
	return []string{"--as", user}
}

// nextNight is a schedule that opens in some hours.
func nextNight() (v1alpha1.Schedule, string) {
	opening := time.Now().UTC().Truncate(time.Minute).Add(6 * time.Hour)
	return windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: at(opening), Duration: "1h"}), opening.Format(time.RFC3339)
}

var _ = Describe("kubectl kick status", func() {
	It("shows each waiting workload with its reason and opening", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		viewer := bindUserRole(ctx, namespace, "victor", "view")
		Eventually(func() string {
			_, errOutput, _ := kick(ctx, append([]string{"status", "-n", namespace}, viewer...)...)
			return errOutput
		}).WithContext(ctx).Should(ContainSubstring("no waiting, running or failed restarts"))
		night, opens := nextNight()
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)
		Expect(pluginOutput(ctx, append([]string{"status", "-n", namespace}, viewer...)...)).To(And(
			ContainSubstring("deployment/web"), ContainSubstring("OutsideSchedule"), ContainSubstring(opens),
			ContainSubstring("secret/db")))
		Expect(pluginOutput(ctx, "status", "-A")).To(And(ContainSubstring("NAMESPACE"), ContainSubstring(namespace)))
		var list v1alpha1.KickRequestList
		Expect(json.Unmarshal([]byte(pluginOutput(ctx, "status", "deployment/web", "-n", namespace, "-o", "json")), &list)).To(Succeed())
		Expect(list.Items).To(HaveLen(1))

		By("telling when a quiet period is over")
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = v1alpha1.Schedule{}
			p.Spec.Restart.QuietPeriod = lasts(time.Hour)
			p.Spec.Restart.MaxQuiet = lasts(2 * time.Hour)
		})
		over := blocked(ctx, v1alpha1.ReasonQuietPeriod, w).Status.Causes[0].ChangedAt.Add(time.Hour).UTC().Format(time.RFC3339)
		Expect(pluginOutput(ctx, append([]string{"status", "-n", namespace}, viewer...)...)).
			To(MatchRegexp(`deployment/web .*QuietPeriod +` + over + ` \(in`))
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) {
			p.Spec.Schedule = night
			p.Spec.Restart.QuietPeriod = lasts(0)
			p.Spec.Restart.MaxQuiet = lasts(0)
		})
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)

		By("watching it go")
		plugin, err := filepath.Abs("../../bin/kubectl-kick")
		Expect(err).NotTo(HaveOccurred())
		command := exec.CommandContext(ctx, plugin, "status", "-n", namespace, "-w")
		command.Env = []string{"KUBECONFIG=" + bed.Kubeconfig(), "HOME=" + GinkgoT().TempDir()}
		output := gbytes.NewBuffer()
		printed := func() string { return string(output.Contents()) }
		command.Stdout = output
		command.Stderr = output
		Expect(command.Start()).To(Succeed())
		Eventually(printed).WithContext(ctx).Should(ContainSubstring("OutsideSchedule"))
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = v1alpha1.Schedule{} })
		Eventually(printed).WithContext(ctx).Should(And(ContainSubstring("Executing"), ContainSubstring("Succeeded")))
		Expect(command.Process.Signal(os.Interrupt)).To(Succeed())
		Expect(command.Wait()).To(Succeed(), "an interrupt is how a watch ends")
	}, NodeTimeout(pollTimeout*2))
})

var _ = Describe("kubectl kick restart", func() {
	It("asks in the user's own name, and waits until the restart is live", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "1")
		w := deployment(namespace, "web", envFromSecret("db"), podLabel(testbed.LabelStartDelay, "2s"))
		w.Spec.Replicas = ptr.To[int32](2)
		adopted(ctx, namespace, source, w)
		editor := bindUserRole(ctx, namespace, "edith", "edit")
		asked := func(arguments ...string) []string {
			return append(append([]string{"restart", "deployment/web", "-n", namespace}, arguments...), editor...)
		}
		nextSecond()
		Expect(pluginOutput(ctx, asked("--reason", "new licence", "--wait", "--timeout", pollTimeout.String())...)).To(And(
			ContainSubstring("restart requested"), ContainSubstring("\nrestarting\n"), ContainSubstring("Succeeded")))
		live(ctx, w)
		expectRestarts(ctx, 1, w)
		found := existingRequest(ctx, w)
		Expect(found.Spec.Manual.RequestedBy).To(Equal("edith"))
		Expect(found.Spec.Manual.Reason).To(Equal("new licence"))

		By("overriding, which needs its own permission")
		night, _ := nextNight()
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		_, errOutput, err := kick(ctx, asked("--override")...)
		Expect(err).To(HaveOccurred())
		Expect(errOutput).To(ContainSubstring("override"))
		_, errOutput, err = kick(ctx, asked("--wait", "--timeout", "3s")...)
		Expect(err).To(HaveOccurred())
		Expect(errOutput).To(ContainSubstring("timed out waiting"))
		nextSecond()
		Expect(pluginOutput(ctx, "restart", "deployment/web", "-n", namespace, "--override", "--wait", "--timeout", pollTimeout.String())).
			To(ContainSubstring("Succeeded"))
		expectRestarts(ctx, 2, w)

		By("showing it all on one axis")
		for _, as := range []string{"svg", "html", "text"} {
			Expect(pluginOutput(ctx, append([]string{"timeline", "deployment/web", "-n", namespace, "-o", as}, editor...)...)).To(And(
				ContainSubstring("deployment/web"), ContainSubstring("restart"), ContainSubstring("rollout")))
		}
		for _, user := range [][]string{editor, bindUserRole(ctx, namespace, "victor", "view")} {
			_, errOutput, err = kick(ctx, append([]string{"timeline", "-n", namespace}, user...)...)
			Expect(err).NotTo(HaveOccurred())
			Expect(errOutput).To(BeEmpty(), "these roles may list events")
			all := []string{"get", "kick", "-n", namespace, "--cache-dir", GinkgoT().TempDir()} // The shared cache is older than the CRDs.
			Expect(kubectl(ctx, append(all, user...)...)).To(ContainSubstring("deployment-web"))
		}
		drawn := pluginOutput(ctx, "timeline", "-n", namespace, "-o", "svg")
		for decoder := xml.NewDecoder(strings.NewReader(drawn)); ; {
			_, err := decoder.Token()
			if errors.Is(err, io.EOF) {
				break
			}
			Expect(err).NotTo(HaveOccurred())
		}
		Expect(pluginOutput(ctx, append([]string{"calendar", "everything", "-n", namespace, "--days", "3"}, editor...)...)).To(And(
			ContainSubstring("Restarts may run"), ContainSubstring("█")))
	}, NodeTimeout(pollTimeout*3))

	It("refuses an unmanaged workload", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		create(ctx, deployment(namespace, "web"))
		_, errOutput, err := kick(ctx, "restart", "deployment/web", "-n", namespace)
		Expect(err).To(HaveOccurred())
		Expect(errOutput).To(ContainSubstring("no policy selects it"))
	}, NodeTimeout(pollTimeout))
})

var _ = Describe("kubectl kick preview", func() {
	It("lists workloads, overlaps and results, and stores nothing", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		stale := deployment(namespace, "stale", envFromSecret("stale"))
		fresh := deployment(namespace, "fresh", envFromSecret("fresh"))
		other := deployment(namespace, "other")
		create(ctx, secret(namespace, "stale", "1"), secret(namespace, "fresh", "1"), policyForLabel(namespace, "fresh"))
		nextSecond()
		create(ctx, stale, fresh, other)
		waitForRollouts(ctx, stale, fresh, other)
		nextSecond()
		rewrite(ctx, secret(namespace, "stale", ""), secretValue)
		plan := policyForLabel(namespace, "new")
		plan.Spec.Discovery.WorkloadSelector = metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
			{Key: "app", Operator: metav1.LabelSelectorOpIn, Values: []string{"stale", "fresh"}},
		}}
		var opens string
		plan.Spec.Schedule, opens = nextNight()
		out := pluginOutput(ctx, "preview", "-f", manifest(plan))
		Expect(out).To(And(ContainSubstring("would be created"), ContainSubstring("opens "+opens),
			ContainSubstring("Workloads that the policy would manage: 2"),
			MatchRegexp(`deployment/stale +Stale +wait: OutsideSchedule +- +secret/stale`),
			MatchRegexp(`deployment/fresh +Fresh +nothing +fresh +secret/fresh`),
			ContainSubstring("KickPolicy fresh also selects deployment/fresh")))
		Expect(out).NotTo(Or(ContainSubstring("deployment/other"), ContainSubstring(secretValue)))
		var list v1alpha1.KickPolicyList
		Expect(k8s.List(ctx, &list, client.InNamespace(namespace))).To(Succeed())
		Expect(list.Items).To(HaveLen(1))
	}, NodeTimeout(pollTimeout))

	It("refuses with the words of the API server and the webhook, without a cluster", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		// For a schema error, the API server adds that it has not checked the rest.
		unchecked := regexp.MustCompile(`\[(.*), <nil>: Invalid value: null: some validation rules were not checked.*\]`)
		for name, edit := range map[string]func(*v1alpha1.KickPolicySpec){
			"a schedule": func(s *v1alpha1.KickPolicySpec) {
				s.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "60 25 * * *", Duration: "0s",
					TimeZone: "Mars/Base"})
			},
			"a selector": func(s *v1alpha1.KickPolicySpec) { s.Discovery.WorkloadSelector = expression("app", "In") },
			"the shape":  func(s *v1alpha1.KickPolicySpec) { s.Guard = "Sometimes" },
			"a duration": func(s *v1alpha1.KickPolicySpec) { s.Restart.MaxConcurrent = ptr.To[int32](0) },
		} {
			plan := selectAllPolicy(namespace)
			edit(&plan.Spec)
			refusal := k8s.Create(ctx, plan.DeepCopy())
			Expect(refusal).To(HaveOccurred(), name)
			encoded, err := yaml.Marshal(plan)
			Expect(err).NotTo(HaveOccurred())
			object := map[string]any{}
			Expect(yaml.Unmarshal(encoded, &object)).To(Succeed())
			object["apiVersion"] = v1alpha1.GroupVersion.String()
			object["kind"] = "KickPolicy"
			delete(object, "status")
			file := filepath.Join(GinkgoT().TempDir(), "policy.yaml")
			encoded, err = yaml.Marshal(object)
			Expect(err).NotTo(HaveOccurred())
			Expect(os.WriteFile(file, encoded, 0o600)).To(Succeed())
			_, errOutput, err := kick(ctx, "preview", "--offline", "-f", file, "--kubeconfig", os.DevNull)
			Expect(err).To(HaveOccurred(), name)
			words := strings.TrimPrefix(refusal.Error(), `admission webhook "kickpolicy.kick.dev" denied the request: `)
			words = unchecked.ReplaceAllString(words, "$1")
			Expect(withoutRejectedValues(errOutput)).To(ContainSubstring(withoutRejectedValues(words)), name)
		}
	}, NodeTimeout(pollTimeout))
})

// withoutRejectedValues leaves out the values that rules of a schema refuse: older API servers only name their type.
func withoutRejectedValues(refusal string) string {
	return regexp.MustCompile(`Invalid value: "[^"]*": must be positive`).ReplaceAllString(refusal, "must be positive")
}

var _ = Describe("kubectl kick doctor", func() {
	It("finds nothing wrong with a fresh installation", func(ctx SpecContext) {
		Eventually(func(g Gomega) {
			out, errOutput, err := kick(ctx, "doctor")
			g.Expect(err).NotTo(HaveOccurred(), "%s%s", out, errOutput)
			g.Expect(out).To(And(ContainSubstring("0 problems"), ContainSubstring("is the leader"), ContainSubstring("KickPolicy was rejected")))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("finds a registration that is gone, and says how it comes back", func(ctx SpecContext) {
		withoutWebhooks(ctx, func() {
			Eventually(func(g Gomega) {
				out, _, err := kick(ctx, "doctor")
				g.Expect(err).To(HaveOccurred(), "a problem is an exit code")
				g.Expect(out).To(And(MatchRegexp(`PROBLEM +Webhooks +the webhook guard.kick.dev is not registered`),
					ContainSubstring("run helm upgrade with your current chart"),
					ContainSubstring("does not call KICK's policy webhook")))
			}).WithContext(ctx).Should(Succeed())
		})
	}, NodeTimeout(pollTimeout))

	It("finds a permission that is missing", func(ctx SpecContext) {
		role := &rbacv1.ClusterRole{Name: "kick-manager"}
		refresh(ctx, role)
		whole := role.DeepCopy()
		DeferCleanup(func(ctx SpecContext) {
			change(ctx, role, func(r *rbacv1.ClusterRole) { r.Rules = whole.Rules })
		})
		change(ctx, role, func(r *rbacv1.ClusterRole) {
			for i := range r.Rules {
				if len(r.Rules[i].APIGroups) == 1 && r.Rules[i].APIGroups[0] == "apps" && strings.Contains(fmt.Sprint(r.Rules[i].Resources), "deployments") {
					r.Rules[i].Verbs = []string{"get", "list", "watch"}
				}
			}
		})
		Eventually(func(g Gomega) {
			out, _, err := kick(ctx, "doctor")
			g.Expect(err).To(HaveOccurred())
			g.Expect(out).To(And(MatchRegexp(`PROBLEM +Permissions`), ContainSubstring("patch deployments.apps"),
				ContainSubstring("restore KICK's RBAC roles")))
		}).WithContext(ctx).Should(Succeed())
	}, NodeTimeout(pollTimeout))

	It("names the checks for which the user has no permission", func(ctx SpecContext) {
		out, _, err := kick(ctx, "doctor", "--as", "nobody-special", "-o", "json")
		Expect(err).NotTo(HaveOccurred(), out)
		var findings []map[string]string
		Expect(json.Unmarshal([]byte(out), &findings)).To(Succeed())
		Expect(findings).To(ContainElement(And(HaveKeyWithValue("check", "Ledger"), HaveKeyWithValue("status", "not seen"))))
	}, NodeTimeout(pollTimeout))
})
