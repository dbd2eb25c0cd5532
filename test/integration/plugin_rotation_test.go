//go:build cluster

package integration

import (
	"context"
	"slices"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/gbytes"
	"github.com/onsi/gomega/gexec"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/prose"
	"github.com/kick-dev/kick/test/testbed"
)

// pluginProcess is the plugin in the background, with both of its outputs in one buffer.
type pluginProcess struct {
	*gexec.Session
	output *gbytes.Buffer
}

func startPlugin(ctx context.Context, arguments ...string) pluginProcess {
	GinkgoHelper()
	command := pluginCommand(ctx, GinkgoT().TempDir(), arguments...)
	output := gbytes.NewBuffer()
	session, err := gexec.Start(command, output, output)
	Expect(err).NotTo(HaveOccurred())
	DeferCleanup(func() { session.Kill() })
	return pluginProcess{session, output}
}

func (p pluginProcess) text() string { return prose.Unwrapped(string(p.output.Contents())) }

// prints waits for a text, and expects the plugin to be running still.
func (p pluginProcess) prints(ctx context.Context, text string) {
	GinkgoHelper()
	Eventually(func() string {
		Expect(p.Session).NotTo(gexec.Exit(), p.text) // An exit fails the spec at once.
		return p.text()
	}).WithContext(ctx).Should(ContainSubstring(text))
}

// exits waits for the end of the plugin, and returns its output.
func (p pluginProcess) exits(ctx context.Context, code int) string {
	GinkgoHelper()
	Eventually(p.Exited).WithContext(ctx).Should(BeClosed(), p.text)
	Expect(p.ExitCode()).To(Equal(code), p.text())
	return p.text()
}

// rotationBegins returns the flag --changed-since with a time that follows all earlier writes.
func rotationBegins() string {
	nextSecond()
	return "--changed-since=" + time.Now().UTC().Format(time.RFC3339)
}

// withCopy makes a namespace in which KICK has read the Secret db of the Deployment web. The Secret has the keys key and user.
func withCopy(ctx context.Context, edit func(*v1alpha1.KickPolicySpec)) (*corev1.Secret, client.Object) {
	GinkgoHelper()
	namespace := newNamespace(ctx)
	source := secret(namespace, "db", "old")
	web := deployment(namespace, "web", envFromSecret("db"))
	source.Data["user"] = []byte("first")
	adoptConsumers(ctx, edit, source, web)
	nextSecond()
	return source, web
}

// cronJob is between two runs for years.
func cronJob(namespace, name string, uses ...templateOption) *batchv1.CronJob {
	template := batchv1.JobTemplateSpec{Spec: job(namespace, name, uses...).Spec}
	return &batchv1.CronJob{ObjectMeta: metadata(namespace, name), Spec: batchv1.CronJobSpec{Schedule: "0 0 29 2 *", JobTemplate: template}}
}

func duringFreeze(spec *v1alpha1.KickPolicySpec) {
	spec.Schedule = windows(v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: "2020-01-01", Until: time.Now().AddDate(0, 0, 8).Format(time.DateOnly)})
}

var _ = Describe("A rotation that goes wrong", func() {
	const doNotRevoke = "do not revoke"

	It("fails the wait when the old value returns, also for a pipeline with only the restart role", func(ctx SpecContext) {
		source, web := withCopy(ctx, duringFreeze)
		wait := []string{"wait", "secret/db", "-n", source.Namespace, "--strict"}
		users := [][]string{nil, bindUserRole(ctx, source.Namespace, "edith", "edit"), bindUserRole(ctx, source.Namespace, "ci", "kick-restart")}
		since := rotationBegins()
		rewrite(ctx, source, secretValue)
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, web)
		var waits []pluginProcess
		for _, user := range users {
			waits = append(waits, startPlugin(ctx, slices.Concat(wait, user, []string{since})...))
		}
		for _, w := range waits {
			w.prints(ctx, "deployment/web has the old value")
		}
		rewrite(ctx, source, "old")
		for _, w := range waits {
			Expect(w.exits(ctx, 1)).To(And(ContainSubstring("the key key of secret/db in namespace "+source.Namespace+" went back to an earlier value"),
				ContainSubstring(doNotRevoke), Not(ContainSubstring(secretValue))))
		}

		By("failing a wait that begins after the rollback")
		for _, user := range users {
			Expect(pluginFails(ctx, slices.Concat(wait, user, []string{since})...)).To(ContainSubstring(doNotRevoke))
			Expect(pluginFails(ctx, slices.Concat(wait, user)...)).To(ContainSubstring(doNotRevoke))
		}

		By("succeeding for the next attempt")
		change(ctx, selectAllPolicy(source.Namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = v1alpha1.Schedule{} })
		since = rotationBegins()
		rewrite(ctx, source, "new")
		for _, user := range users {
			Expect(pluginOutput(ctx, slices.Concat(wait, user, []string{since})...)).To(And(
				ContainSubstring("has an old value (1 Pod checked)"), Not(ContainSubstring("cannot be ruled out"))))
		}
	}, NodeTimeout(pollTimeout*2))

	It("fails the wait when one key returns in one copy", func(ctx SpecContext) {
		first, _ := withCopy(ctx, duringFreeze)
		second, _ := withCopy(ctx, asIs)
		for _, source := range []*corev1.Secret{first, second} {
			change(ctx, source, func(s *corev1.Secret) { s.Data = map[string][]byte{"key": []byte("new"), "user": []byte("second")} })
		}
		wait := startPlugin(ctx, "wait", "secret/db", "--namespaces", first.Namespace+","+second.Namespace)
		wait.prints(ctx, first.Namespace+": deployment/web has the old value")
		rewrite(ctx, second, "old")
		Expect(wait.exits(ctx, 1)).To(ContainSubstring("the key key of secret/db in namespace " + second.Namespace + " went back"))
	}, NodeTimeout(pollTimeout*2))

	It("goes by the keys that the user names", func(ctx SpecContext) {
		source, web := withCopy(ctx, asIs)
		create(ctx, barePod(source.Namespace, "reads-user", envOfKey("db", "user")))
		podsStarted(ctx, source.Namespace, 2)
		pipeline := bindUserRole(ctx, source.Namespace, "ci", "kick-restart")
		wait := slices.Concat([]string{"wait", "secret/db", "-n", source.Namespace, "--strict", rotationBegins()}, pipeline)
		setKey(ctx, source, "user", new("second"))
		expectRestarts(ctx, 1, web)
		Expect(pluginFails(ctx, append(wait, "--key", "kye")...)).To(ContainSubstring("does not have the key kye"))
		byKey := startPlugin(ctx, append(wait, "--key", "key")...)
		byKey.prints(ctx, "(waiting for the key key)")
		setKey(ctx, source, "user", new("first"))
		rewrite(ctx, source, "new")
		Expect(byKey.exits(ctx, 0)).To(ContainSubstring("has an old value (1 Pod checked)"))
		Expect(pluginFails(ctx, wait...)).To(ContainSubstring("the key user of secret/db"))
	}, NodeTimeout(pollTimeout*2))

	It("fails at a further write if no policy lets KICK compare the contents, and gives no success", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "old")
		web := deployment(namespace, "web", envFromSecret("db"))
		create(ctx, source, web)
		podsStarted(ctx, namespace, 1)
		arguments := []string{"wait", "secret/db", "-n", namespace, "--strict", rotationBegins()}
		wait := startPlugin(ctx, arguments...)
		wait.prints(ctx, "not changed since")
		rewrite(ctx, source, "new")
		wait.prints(ctx, "KICK does not manage it")
		rewrite(ctx, source, "old")
		Expect(wait.exits(ctx, 1)).To(And(ContainSubstring("was written again during the wait"), ContainSubstring(doNotRevoke)))
		nextSecond()
		deletePods(ctx, web)
		Expect(pluginFails(ctx, arguments...)).To(And(ContainSubstring("a rollback cannot be ruled out"), ContainSubstring("--expect")))
	}, NodeTimeout(pollTimeout*2))

	It("is not verified if KICK has seen the new value, and not the write after it", func(ctx SpecContext) {
		source, web := withCopy(ctx, asIs)
		since := rotationBegins()
		rewrite(ctx, source, "new")
		expectRestarts(ctx, 1, web)
		nextSecond()
		change(ctx, source, func(s *corev1.Secret) {
			s.Labels = map[string]string{"kick.dev/ignore": "true"}
			s.Data["key"] = []byte("old")
		})
		pluginOutput(ctx, "restart", "secret/db", "-n", source.Namespace, "--wait")
		Expect(pluginOutput(ctx, "restart", "secret/db", "-n", source.Namespace)).To(ContainSubstring("nothing to restart"))
		expectRestarts(ctx, 2, web)
		Expect(pluginFails(ctx, "wait", "secret/db", "-n", source.Namespace, "--strict", since)).To(ContainSubstring("a rollback cannot be ruled out"))
	}, NodeTimeout(pollTimeout*2))

	It("does not overlook the copy of a CronJob in all namespaces, for a pipeline with only the restart role", func(ctx SpecContext) {
		first := newNamespace(ctx)
		second := newNamespace(ctx)
		name := "copy-of-" + first
		source := secret(first, name, "old")
		adoptConsumers(ctx, asIs, source, deployment(first, "web", envFromSecret(name)))
		kubectl(ctx, "create", "clusterrolebinding", name, "--clusterrole", "kick-restart", "--user", name)
		DeferCleanup(func(ctx SpecContext) { kubectl(ctx, "delete", "clusterrolebinding", name) })
		wait := []string{"wait", "secret/" + name, "-A", "--strict", "--as", name, rotationBegins()}
		rewrite(ctx, source, "new")
		Expect(pluginFails(ctx, wait...)).To(ContainSubstring("the copies that no workload uses are not checked"))
		create(ctx, secret(second, name, "old"), cronJob(second, "nightly", secretVolume(name)))
		Expect(pluginFails(ctx, wait...)).To(ContainSubstring("The copy that cronjob/nightly uses in namespace " + second))
	}, NodeTimeout(pollTimeout*2))

	It("lets a ConfigMap return to earlier content, unless that undoes the awaited change", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		settings := configMap(namespace, "settings", "off")
		web := deployment(namespace, "web", envFromConfigMap("settings"))
		adoptConsumers(ctx, asIs, settings, web)
		since := rotationBegins()
		rewrite(ctx, settings, "on")
		expectRestarts(ctx, 1, web)
		rewrite(ctx, settings, "off")
		pluginOutput(ctx, "wait", "configmap/settings", "-n", namespace, "--strict")
		Expect(pluginFails(ctx, "wait", "configmap/settings", "-n", namespace, since)).To(ContainSubstring("went back to an earlier value"))
	}, NodeTimeout(pollTimeout*2))

	It("counts the Pods of a lagging copy, and leaves out the namespaces that the user has not chosen", func(ctx SpecContext) {
		ours, web := withCopy(ctx, asIs)
		otherCopy, _ := withCopy(ctx, asIs)
		kubectl(ctx, "label", "namespace", ours.Namespace, "team="+ours.Namespace)
		kubectl(ctx, "label", "namespace", ours.Namespace, otherCopy.Namespace, "floor="+ours.Namespace)
		wait := []string{"wait", "secret/db", "--strict", rotationBegins()}
		rewrite(ctx, ours, "new")
		expectRestarts(ctx, 1, web)
		both := startPlugin(ctx, append(wait, "--namespace-selector", "floor="+ours.Namespace)...)
		both.prints(ctx, "1 of 2 Pods may have an old value")
		both.prints(ctx, "in 1 namespace: "+otherCopy.Namespace)
		both.prints(ctx, "choose the right ones with --namespaces")
		pluginOutput(ctx, append(wait, "--namespace-selector", "team="+ours.Namespace)...)
		pluginOutput(ctx, slices.Concat(wait, []string{"--namespaces", ours.Namespace}, bindUserRole(ctx, ours.Namespace, "edith", "edit"))...)

		By("taking no mistake for a success")
		Expect(pluginFails(ctx, append(wait, "--namespace-selector", "team=nobody")...)).To(ContainSubstring("selects no namespace"))
		Expect(pluginFails(ctx, append(wait, "--namespaces", ours.Namespace+",misspelt")...)).To(ContainSubstring("misspelt was not found"))
		Expect(pluginFails(ctx, append(wait, "--namespaces", ours.Namespace+",default")...)).To(ContainSubstring("not found in namespace default"))
		Expect(pluginFails(ctx, append(wait, "--namespaces", ours.Namespace+","+otherCopy.Namespace, "--as", "edith")...)).To(
			ContainSubstring("Namespace " + otherCopy.Namespace + ": you do not have permission"))

		By("choosing the namespaces of scan and of a wait for workloads alike")
		list := "--namespaces=" + ours.Namespace + "," + otherCopy.Namespace
		Expect(pluginOutput(ctx, "scan", list)).To(ContainSubstring("Checked 2 Pods in namespaces "))
		Expect(pluginOutput(ctx, "wait", "deployment/web", list)).To(ContainSubstring("deployment/web in namespace " + otherCopy.Namespace))
	}, NodeTimeout(pollTimeout*2))

	It("names a new Pod that crashes", func(ctx SpecContext) {
		source, w, stamp := deploymentWithBadValue(ctx)
		pod := newPodOf(ctx, w, stamp)
		change(ctx, pod, func(pod *corev1.Pod) { pod.Labels[testbed.LabelFails] = "true" })
		startPlugin(ctx, "wait", "secret/db", "-n", source.Namespace).prints(ctx, "Pod "+pod.Name+" is crashing")
		startPlugin(ctx, "wait", "deployment/web", "-n", source.Namespace).prints(ctx, pod.Name)
	}, NodeTimeout(pollTimeout*2))

	It("does not end a wait while the only Pod has the new value and is not ready", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		source := secret(namespace, "db", "old")
		store := statefulSet(namespace, "store", envFromSecret("db"), unready)
		adoptConsumers(ctx, func(p *v1alpha1.KickPolicySpec) { // The new Pod is then younger than the change by its timestamp.
			p.Restart.QuietPeriod = lasts(2 * time.Second)
			p.Restart.MaxQuiet = lasts(time.Minute)
		}, source, store)
		since := rotationBegins()
		rewrite(ctx, source, "typo")
		wait := startPlugin(ctx, "wait", "secret/db", "-n", namespace, "--strict", since)
		wait.prints(ctx, "statefulset/store has no Pod from before the last change, but its restart is not complete")
		rewrite(ctx, source, "old")
		Expect(wait.exits(ctx, 1)).To(ContainSubstring(doNotRevoke))
	}, NodeTimeout(pollTimeout*2))

	It("can be prepared with a list of all consumers", func(ctx SpecContext) {
		first := newNamespace(ctx)
		second := newNamespace(ctx)
		name := "copy-of-" + first
		idle := deployment(second, "idle", envFromSecret(name))
		idle.Spec.Replicas = new(int32(0))
		nightly := cronJob(second, "nightly", secretVolume(name))
		unrelated := cronJob(second, "unrelated")
		create(ctx, secret(first, name, "1"), secret(second, name, "1"), deployment(first, "web", envFromSecret(name)), idle, nightly, unrelated)
		podsStarted(ctx, first, 1)
		for _, namespaces := range []string{"-A", "--namespaces=" + first + "," + second} {
			Expect(pluginOutput(ctx, "explain", "secret/"+name, namespaces)).To(And(ContainSubstring("Pod web-"),
				ContainSubstring("cronjob/nightly: its next Job"), ContainSubstring("deployment/idle: no running Pod"), Not(ContainSubstring("unrelated"))))
		}
	}, NodeTimeout(pollTimeout))

	It("is not called fine by status where the plugin cannot know", func(ctx SpecContext) {
		source, web := withCopy(ctx, asIs)
		namespace := source.Namespace
		Expect(pluginFails(ctx, "status", "-n", namespace+"x")).To(ContainSubstring("was not found"))
		Expect(pluginFails(ctx, "status", "-n", namespace+"x", "-o", "json")).To(ContainSubstring("was not found"))
		notes := func(user ...string) string {
			_, notes, _ := kick(ctx, append([]string{"status", "-n", namespace}, user...)...)
			return notes
		}
		Expect(notes()).To(ContainSubstring("There are no waiting"))
		Expect(notes(bindUserRole(ctx, namespace, "victor", "kick-view")...)).To(And(
			ContainSubstring("you do not have permission to list Pods"), Not(ContainSubstring("There are no waiting"))))

		By("naming a change that KICK cannot turn into a KickRequest")
		kubectl(ctx, "create", "quota", "none", "-n", namespace, "--hard", "count/kickrequests.kick.dev=0")
		Expect(k8s.Delete(ctx, existingRequest(ctx, web))).To(Succeed())
		kubectl(ctx, "patch", "quota", "none", "-n", namespace, "--subresource=status", "--type=merge", "-p",
			`{"status":{"hard":{"count/kickrequests.kick.dev":"0"},"used":{"count/kickrequests.kick.dev":"0"}}}`)
		nextSecond()
		rewrite(ctx, source, "new")
		Eventually(func() string { return notes() }).WithContext(ctx).Should(ContainSubstring("KICK has not processed a change for deployment/web"))
		Eventually(pluginOutput).WithArguments(ctx, "status", "-n", namespace, "-o", "json").
			Should(ContainSubstring("KICK has not processed a change for deployment/web"))
	}, NodeTimeout(pollTimeout*2))
})
