//go:build cluster

package integration

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/test/testbed"
)

// pluginFails runs the plugin, expects a failure and returns all its output.
func pluginFails(ctx context.Context, arguments ...string) string {
	GinkgoHelper()
	out, stderr, err := kick(ctx, arguments...)
	Expect(err).To(HaveOccurred(), out)
	return out + stderr
}

// scanned runs scan or explain, and returns the state of each consumer by "source owner".
func scanned(ctx context.Context, arguments ...string) map[string]scan.State {
	GinkgoHelper()
	var report scan.Report
	Expect(json.Unmarshal([]byte(pluginOutput(ctx, append(arguments, "-o", "json")...)), &report)).To(Succeed())
	states := map[string]scan.State{}
	for _, source := range report.Sources {
		for _, consumer := range source.Consumers {
			states[source.Entry()+" "+consumer.Owner] = consumer.State
		}
	}
	return states
}

func job(namespace, name string, uses ...templateOption) *batchv1.Job {
	pod := template(name, uses)
	pod.Spec.RestartPolicy = corev1.RestartPolicyNever
	return &batchv1.Job{ObjectMeta: metadata(namespace, name), Spec: batchv1.JobSpec{Template: pod}}
}

func barePod(namespace, name string, uses ...templateOption) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metadata(namespace, name), Spec: template(name, uses).Spec}
}

// podsStarted waits until a namespace has so many Pods, which have all started. What follows has a later timestamp.
func podsStarted(ctx context.Context, namespace string, count int) {
	GinkgoHelper()
	Eventually(func(g Gomega) {
		var pods corev1.PodList
		g.Expect(k8s.List(ctx, &pods, client.InNamespace(namespace))).To(Succeed())
		g.Expect(pods.Items).To(And(HaveLen(count), HaveEach(HaveField("Status.Phase", Not(Equal(corev1.PodPending))))))
	}).WithContext(ctx).Should(Succeed())
	nextSecond()
}

// labelAsAnother labels a source under a field manager that owns no content.
func labelAsAnother(ctx context.Context, source client.Object) {
	GinkgoHelper()
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"after":"`+source.GetResourceVersion()+`"}}}`))
	Expect(k8s.Patch(ctx, source, patch, client.FieldOwner("labeller"))).To(Succeed())
}

var _ = Describe("kubectl kick scan", func() {
	It("works on a cluster that has never seen KICK, and only reads metadata of sources", func(ctx SpecContext) {
		useNewTestbed(ctx, testbed.Options{})
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		settings := secret(namespace, "settings", "1")
		db.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: secretValue}
		create(ctx, db, settings, deployment(namespace, "web", envFromSecret("db"), envFromSecret("settings")))
		podsStarted(ctx, namespace, 1)
		labelAsAnother(ctx, settings)
		Expect(pluginOutput(ctx, "scan", "-n", namespace, "--exit-code")).To(ContainSubstring("is up to date"))

		rewrite(ctx, db, secretValue)
		mark := bed.Audit().Mark()
		out := pluginOutput(ctx, "scan", "-A")
		GinkgoWriter.Println(out)
		Expect(out).To(And(MatchRegexp(namespace+` +secret/db +written \S+ ago +deployment/web +1/1 +old if changed\n`),
			Not(ContainSubstring("settings")),
			MatchRegexp(`Next: only if the write to secret/db changed a value, run with the role edit:\s+kubectl rollout restart deployment/web -n `+namespace+`\n$`)))
		Expect(out).NotTo(ContainSubstring("RESTARTED BY"))
		Expect(pluginFails(ctx, "scan", "-A", "--exit-code", "-o", "json")).To(And(ContainSubstring(`"old"`), Not(ContainSubstring(secretValue))))
		Expect(bed.Audit().Events(testbed.AuditFilter{From: mark, Match: func(e testbed.AuditEvent) bool {
			return strings.HasPrefix(e.UserAgent, "kubectl-kick")
		}})).To(And(ContainElement(HaveField("Resource", "secrets")), HaveEach(HaveField("Verb", BeElementOf("get", "list")))))
		for _, command := range []string{"scan -A", "explain secret/db -n " + namespace} {
			Expect(formatsOfSources(ctx, strings.Fields(command))).To(HaveEach(ContainSubstring("as=PartialObjectMetadata")))
		}

		By("counting a label from the field manager of the content as a write")
		label(ctx, settings, "touched", "yes")
		Expect(pluginOutput(ctx, "scan", "-n", namespace)).To(MatchRegexp(`secret/settings +written`))
	}, longSpec, NodeTimeout(pollTimeout*3))

	It("goes by the ledger, which tells a label from a change", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		labelAsAnother(ctx, source)
		nextSecond()
		label(ctx, source, "touched", "yes")
		Expect(pluginOutput(ctx, "scan", "-n", namespace)).NotTo(ContainSubstring("deployment/web"))
		Eventually(func() error { _, _, err := kick(ctx, "scan", "-n", namespace, "--exit-code"); return err }).WithContext(ctx).Should(Succeed())
		night, _ := nextNight()
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		policyHasOpenings(ctx, namespace)
		rewrite(ctx, source, "2")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)
		Expect(pluginOutput(ctx, "scan", "-n", namespace)).To(And(
			MatchRegexp(`secret/db +changed \S+ ago +deployment/web +1/1 +old +KICK \(OutsideSchedule\)`),
			ContainSubstring(`"changed" time is that of a real change`), MatchRegexp(`Next: run with .*:\s+kubectl kick wait secret/db`)))
	}, NodeTimeout(pollTimeout))

	It("names every running Pod with its owner, and tells a viewer what RBAC forbids", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		settings := configMap(namespace, "settings", "1")
		reads := envFromSecret("db")
		foreign := barePod(namespace, "cache-0", reads, envFromConfigMap("settings"))
		foreign.OwnerReferences = []metav1.OwnerReference{{APIVersion: "example.com/v1", Kind: "Cache", Name: "hot", UID: "1", Controller: new(true)}}
		finished := job(namespace, "finished", reads)
		create(ctx, db, settings, barePod(namespace, "bare", reads), foreign, finished,
			job(namespace, "running", reads, podLabel(testbed.LabelNeverReady, "true")))
		Eventually(func() int32 { refresh(ctx, finished); return finished.Status.Succeeded }).WithContext(ctx).Should(BeEquivalentTo(1))
		podsStarted(ctx, namespace, 4)
		rewrite(ctx, db, "2")
		Expect(scanned(ctx, "scan", "-n", namespace)).To(Equal(map[string]scan.State{
			"secret/db pod/bare": scan.Old, "secret/db job/running": scan.Old, "secret/db cache/hot": scan.Old,
		}))
		Expect(scanned(ctx, "scan", "-n", namespace, "-l", "app=bare")).To(HaveLen(1))
		Expect(scanned(ctx, "explain", "pod/cache-0", "-n", namespace)).To(And(
			HaveKeyWithValue("secret/db cache/hot", scan.Old), HaveKeyWithValue("configmap/settings cache/hot", scan.UpToDate)))
		GinkgoWriter.Println(pluginOutput(ctx, "scan", "-n", namespace, "-o", "wide"), pluginOutput(ctx, "explain", "secret", "db", "-n", namespace))

		viewer := append(bindUserRole(ctx, namespace, "victor", "view"), "scan", "-n", namespace)
		out := pluginFails(ctx, append(viewer, "--exit-code")...)
		GinkgoWriter.Println(out)
		Expect(out).To(And(MatchRegexp(`Not seen:\n  - Secrets`), Not(ContainSubstring("up to date"))))
		rewrite(ctx, settings, "2")
		Expect(pluginOutput(ctx, viewer...)).To(MatchRegexp(`configmap/settings .* cache/hot +1/1 +old`))
	}, NodeTimeout(pollTimeout))

	It("agrees with wait and explain, also after a quick restart and after a revert", func(ctx SpecContext) {
		namespace, source, w := adoptedWeb(ctx)
		editor := bindUserRole(ctx, namespace, "edith", "edit")
		agreeOnFresh := func(condition string, users ...[]string) {
			GinkgoHelper()
			waited := pluginOutput(ctx, "wait", "secret/db", condition, "--strict", "-n", namespace, "--timeout", pollTimeout.String())
			Expect(waited).To(ContainSubstring("no Pod in namespace " + namespace + " has an old value"))
			pluginOutput(ctx, "wait", "deployment/web", "--strict", "-n", namespace, "--timeout", pollTimeout.String())
			Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace, "-o", "json")).To(ContainSubstring(`"outcome": "Fresh"`))
			for _, user := range append(users, nil) {
				Expect(scanned(ctx, append(user, "scan", "-n", namespace)...)).NotTo(HaveKey("secret/db deployment/web"), "as %v", user)
			}
		}
		since := rotationBegins() // The restart then probably falls into the second of the change.
		rewrite(ctx, source, "2")
		agreeOnFresh(since, editor)

		night, _ := nextNight()
		change(ctx, selectAllPolicy(namespace), func(p *v1alpha1.KickPolicy) { p.Spec.Schedule = night })
		policyHasOpenings(ctx, namespace)
		nextSecond()
		rewrite(ctx, source, "3")
		blocked(ctx, v1alpha1.ReasonOutsideSchedule, w)
		Expect(scanned(ctx, "scan", "-n", namespace)).To(HaveKeyWithValue("secret/db deployment/web", scan.Old))
		Expect(pluginOutput(ctx, "explain", "deployment/web", "-n", namespace, "-o", "json")).To(ContainSubstring(`"outcome": "Stale"`))
		keepsWaiting(ctx, []string{"wait", "secret/db", "-n", namespace}, "deployment/web has the old value")

		rewrite(ctx, source, "2")
		agreeOnFresh(expecting("2")) // Only the value shows that the revert is intended.
		expectRestarts(ctx, 1, w)
	}, NodeTimeout(pollTimeout*2))
})

// policyHasOpenings waits until KICK knows the schedule. The watches of policies and of sources are not in step.
func policyHasOpenings(ctx context.Context, namespace string) {
	GinkgoHelper()
	Eventually(func() []v1alpha1.Opening {
		policy := selectAllPolicy(namespace)
		refresh(ctx, policy)
		return policy.Status.NextOpenings
	}).WithContext(ctx).ShouldNot(BeEmpty())
}

// forwarder forwards requests to the testbed's API server.
func forwarder() http.Handler {
	GinkgoHelper()
	server, err := url.Parse(bed.RESTConfig().Host)
	Expect(err).NotTo(HaveOccurred())
	forward := httputil.NewSingleHostReverseProxy(server)
	forward.Transport, err = rest.TransportFor(bed.RESTConfig())
	Expect(err).NotTo(HaveOccurred())
	return forward
}

// formatsOfSources runs the plugin through a proxy, and returns the preferred format of each request for sources. The audit log has none.
func formatsOfSources(ctx context.Context, arguments []string) (formats []string) {
	GinkgoHelper()
	forward := forwarder()
	asked := make(chan string, 100)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/secrets") || path.Base(r.URL.Path) == "configmaps" {
			preferred, _, _ := strings.Cut(r.Header.Get("Accept"), ",")
			asked <- preferred
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	pluginOutput(ctx, append(arguments, "--kubeconfig", os.DevNull, "--server", proxy.URL)...)
	for len(asked) > 0 {
		formats = append(formats, <-asked)
	}
	return formats
}

var _ = Describe("kubectl kick wait for a source", func() {
	It("names the Pods that nothing will restart, and succeeds once they are gone", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		reads := envFromSecret("db")
		web := deployment(namespace, "web", reads)
		legacy := deployment(namespace, "legacy", secretVolume("db"))
		export := job(namespace, "export", reads, podLabel(testbed.LabelNeverReady, "true"))
		policy := selectAllPolicy(namespace)
		policy.Spec.Discovery.WorkloadSelector = *selecting("web")
		create(ctx, db, web, legacy, export)
		podsStarted(ctx, namespace, 3)
		create(ctx, policy)
		waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, web)
		rewrite(ctx, db, "2")
		pluginOutput(ctx, "wait", "deployment/web", "-n", namespace, "--strict", "--timeout", pollTimeout.String())

		wait := []string{"wait", "secret/db", "-n", namespace, "--timeout"}
		Eventually(func() string { return pluginFails(ctx, append(wait, "3s")...) }).WithContext(ctx).Should(And(
			ContainSubstring("2 of 3 Pods"), MatchRegexp(`job/export has the old value.*nothing will restart it`),
			MatchRegexp(`(?s)deployment/legacy may have the old value.*nothing will restart it.*kubectl rollout restart deployment/legacy`)))
		pipeline := bindUserRole(ctx, namespace, "ci", "kick-restart")
		startPlugin(ctx, append(pipeline, "wait", "secret/db", "-n", namespace)...).prints(ctx, "job/export has the old value")
		Expect(pluginFails(ctx, append(pipeline, "wait", "secret/unfollowed", "-n", namespace)...)).To(And(
			ContainSubstring("cannot check"), ContainSubstring("Secrets: you do not have permission")))

		Expect(k8s.Delete(ctx, export, client.PropagationPolicy(metav1.DeletePropagationBackground))).To(Succeed())
		deletePods(ctx, legacy)
		out := pluginOutput(ctx, append(wait, pollTimeout.String(), "--strict")...)
		GinkgoWriter.Println(out)
		Expect(out).To(And(ContainSubstring("has an old value ("), Not(ContainSubstring("Not checked")), Not(ContainSubstring("safe"))))
	}, NodeTimeout(pollTimeout*2))

	It("sees the removal of a key without the ledger, for every consumer", func(ctx SpecContext) {
		namespace, source, _ := adoptedWeb(ctx)
		editor := bindUserRole(ctx, namespace, "edith", "edit")
		setKey(ctx, source, "former", new("1"))
		wait := append(editor, "wait", "secret/db", "-n", namespace, "--strict", "--timeout")
		pluginOutput(ctx, append(wait, pollTimeout.String())...)
		nextSecond()
		bare := barePod(namespace, "bare", envFromSecret("db"))
		create(ctx, bare)
		Eventually(func() corev1.PodPhase { refresh(ctx, bare); return bare.Status.Phase }).WithContext(ctx).Should(Equal(corev1.PodRunning))
		nextSecond()
		setKey(ctx, source, "former", nil)
		Eventually(func() string { return pluginFails(ctx, append(wait, "3s")...) }).WithContext(ctx).Should(ContainSubstring("pod/bare has the old value"))
		Eventually(func() map[string]scan.State { return scanned(ctx, append(editor, "scan", "-n", namespace)...) }).
			WithContext(ctx).Should(HaveKeyWithValue("secret/db pod/bare", scan.Old))
	}, NodeTimeout(pollTimeout*2))

	It("prints no log line when its timeout cuts off an answer", func(ctx SpecContext) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(r.URL.Path, "/namespaces/shop/") {
				forwarder().ServeHTTP(w, r)
				return
			}
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}))
		defer server.Close()
		Expect(pluginFails(ctx, "wait", "secret/db", "-n", "shop", "--timeout", "2s", "--kubeconfig", os.DevNull, "--server", server.URL)).
			To(Equal("error: timed out waiting for secret/db\n"))
		for _, workloads := range []string{"deployment/web", "--selector=team=shop"} {
			Expect(pluginFails(ctx, "wait", workloads, "-n", "shop", "--timeout", "1s", "--kubeconfig", os.DevNull, "--server", server.URL)).
				To(HavePrefix("error: timed out waiting for the API server: "))
		}
	}, NodeTimeout(pollTimeout))

	It("ends when the source and its last consumer are deleted", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		bare := barePod(namespace, "bare", envFromSecret("db"))
		create(ctx, db, bare)
		podsStarted(ctx, namespace, 1)
		rewrite(ctx, db, "2")
		var reads atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if isWatch(r) { // The proxy ends a watch with a panic, which Ginkgo would report.
				w.WriteHeader(http.StatusForbidden)
				return
			}
			defer GinkgoRecover()
			if strings.HasSuffix(r.URL.Path, "/secrets/db") && reads.Add(1) == 2 {
				Expect(errors.Join(k8s.Delete(ctx, db), k8s.Delete(ctx, bare))).To(Succeed())
			}
			forwarder().ServeHTTP(w, r)
		}))
		defer server.Close()
		Expect(pluginFails(ctx, "wait", "secret/db", "-n", namespace, "--kubeconfig", os.DevNull, "--server", server.URL)).
			To(ContainSubstring("no Pod was checked"))
	}, NodeTimeout(pollTimeout))

	It("counts what a Job declares, and takes no empty scan for a success", func(ctx SpecContext) {
		namespace := newNamespace(ctx)
		db := secret(namespace, "db", "1")
		export := job(namespace, "export", podLabel(testbed.LabelNeverReady, "true"))
		export.Annotations = map[string]string{"kick.dev/extra-sources": "secret/db"}
		create(ctx, db, export)
		podsStarted(ctx, namespace, 1)
		rewrite(ctx, db, "2")
		Expect(scanned(ctx, "explain", "secret/db", "-n", namespace)).To(HaveKeyWithValue("secret/db job/export", scan.PossiblyOld))
		Expect(pluginFails(ctx, "scan", "-n", namespace, "-l", "app=none", "--exit-code")).To(ContainSubstring("no running Pod"))
		Expect(pluginFails(ctx, "scan", "-n", namespace+"x")).To(ContainSubstring("was not found"))
	}, NodeTimeout(pollTimeout))

	It("waits for every copy, and tells a mistake from a success", func(ctx SpecContext) {
		first := newNamespace(ctx)
		second := newNamespace(ctx)
		third := newNamespace(ctx)
		name := "copy-of-" + first
		copies := []client.Object{secret(first, name, "1"), secret(second, name, "1"), secret(third, name, "1")}
		for _, source := range copies {
			parked := deployment(source.GetNamespace(), "parked", envFromSecret(name))
			parked.Spec.Replicas = new(int32(0))
			adopted(ctx, source.GetNamespace(), source, parked)
		}
		nextSecond()
		wait := []string{"wait", "secret/" + name, "-A", "--changed-since", time.Now().Format(time.RFC3339), "--timeout"}
		rewrite(ctx, copies[0], "2")
		rewrite(ctx, copies[1], "2")
		Eventually(func() string { return pluginFails(ctx, append(wait, "3s")...) }).WithContext(ctx).Should(ContainSubstring("in 1 namespace: " + third))
		rewrite(ctx, copies[2], "2")
		Expect(pluginOutput(ctx, append(wait, pollTimeout.String())...)).To(And(
			ContainSubstring("no running Pod in any namespace refers to it"), Not(ContainSubstring("has an old value"))))

		Expect(pluginFails(ctx, "wait", "secret/"+name+"x", "-A")).To(ContainSubstring("was not found"))
		Expect(pluginFails(ctx, "explain", "configmap/"+name, "-n", first)).To(ContainSubstring("was not found"))
		editor := bindUserRole(ctx, first, "edith", "edit")
		pluginOutput(ctx, append(editor, "wait", "secret/"+name, "-n", first)...)
		Expect(pluginFails(ctx, append(editor, "wait", "secret/"+name, "-n", second)...)).To(ContainSubstring("forbidden"))
		Expect(pluginFails(ctx, append(editor, "wait", "secret/"+name, "-A")...)).To(ContainSubstring("forbidden"))
	}, NodeTimeout(pollTimeout))
})
