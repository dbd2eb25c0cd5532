//go:build cluster

package rollouts

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/argo"
	"github.com/kick-dev/kick/test/internal/fixture"
	"github.com/kick-dev/kick/test/internal/pluginwait"
	"github.com/kick-dev/kick/test/testbed"
)

// scenario is one test in a namespace of its own, which has the Secret db.
type scenario struct {
	*WithT
	t         *testing.T
	namespace string
	// values numbers the contents of Secrets, and the barriers.
	values int
}

// newScenario starts a scenario that runs beside the others.
func newScenario(t *testing.T) *scenario {
	t.Helper()
	t.Parallel()
	return newSerialScenario(t)
}

// newSerialScenario starts a scenario that has the cluster to itself.
func newSerialScenario(t *testing.T) *scenario {
	t.Helper()
	s := &scenario{WithT: NewWithT(t), t: t}
	s.SetDefaultEventuallyTimeout(pollTimeout)
	s.SetDefaultEventuallyPollingInterval(pollInterval)
	namespace := &corev1.Namespace{GenerateName: "story-"}
	s.create(namespace)
	s.namespace = namespace.Name
	s.create(s.secret("db"))
	t.Cleanup(s.end)
	return s
}

// end checks what holds in every scenario: nobody has refused a request of Argo's controller.
func (s *scenario) end() {
	if s.t.Failed() {
		state, _ := bed.Kubectl(context.Background(), "get", "kickrequests", "--namespace", s.namespace, "--output=yaml")
		s.t.Log(state)
	}
	s.Expect(bed.Audit().Events(testbed.AuditFilter{
		User: testbed.UserArgoRollouts, Namespace: s.namespace, Match: func(e testbed.AuditEvent) bool {
			return slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusInternalServerError}, e.Code)
		},
	})).To(BeEmpty(), "requests of the controller that were refused")
}

func (s *scenario) named(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: s.namespace, Name: name, Labels: map[string]string{"app": name}}
}

func (s *scenario) secret(name string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: s.named(name)}
}

// deployment has two Pods that read a Secret. They need a moment to start: otherwise the count of available Pods may never change, and
// Argo's controller then rests for 30 seconds between two evictions.
func (s *scenario) deployment(name, source string) *appsv1.Deployment {
	d := fixture.Deployment(s.named(name), fixture.FromSecret(source))
	d.Spec.Replicas = ptr.To[int32](2)
	d.Spec.Template.Annotations = map[string]string{testbed.LabelStartDelay: "1s"}
	return d
}

// policy manages all Deployments and Rollouts, and acts at once.
func (s *scenario) policy() *v1alpha1.KickPolicy {
	return &v1alpha1.KickPolicy{ObjectMeta: s.named("all"), Spec: v1alpha1.KickPolicySpec{
		Discovery: v1alpha1.Discovery{Kinds: []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.ArgoRollout}},
		Restart:   v1alpha1.Restart{QuietPeriod: &v1alpha1.Duration{}, MinInterval: &v1alpha1.Duration{}},
	}}
}

func (s *scenario) create(objects ...client.Object) {
	s.t.Helper()
	for _, object := range objects {
		s.Expect(k8s.Create(s.t.Context(), object)).To(Succeed())
	}
}

func (s *scenario) refresh(object client.Object) error {
	return k8s.Get(s.t.Context(), client.ObjectKeyFromObject(object), object)
}

func merge(format string, arguments ...any) client.Patch {
	return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, arguments...))
}

func (s *scenario) patch(object client.Object, format string, arguments ...any) {
	s.t.Helper()
	s.Expect(k8s.Patch(s.t.Context(), object, merge(format, arguments...))).To(Succeed())
}

// rewrite gives a Secret a new value, and returns the second in which the API server stored it.
func (s *scenario) rewrite(name string) time.Time {
	s.t.Helper()
	s.values++
	source := s.secret(name)
	s.patch(source, `{"stringData":{"key":"%d"}}`, s.values)
	return source.ManagedFields[len(source.ManagedFields)-1].Time.Time
}

// rewriteAfterRelease changes a Secret too late for the last release. Without a quiet period, a release includes the changes of the second
// in which it began, and of the next one.
func (s *scenario) rewriteAfterRelease(name string) {
	s.t.Helper()
	time.Sleep(2 * time.Second)
	s.rewrite(name)
}

// nextSecond waits until a new second begins. KICK takes a Pod from the second of a change for stale.
func nextSecond() { time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) }

// request reads the request of a workload, such as rollout/web.
func (s *scenario) request(workload string) (*v1alpha1.KickRequest, error) {
	found := &v1alpha1.KickRequest{ObjectMeta: s.named(strings.ReplaceAll(workload, "/", "-"))}
	return found, s.refresh(found)
}

// waitForPhase waits for a phase, and for a reason unless that is empty. It returns the message.
func (s *scenario) waitForPhase(workload string, phase v1alpha1.Phase, reason string) (message string) {
	s.t.Helper()
	s.Eventually(func(g Gomega) {
		found, err := s.request(workload)
		g.Expect(err).NotTo(HaveOccurred())
		ready := meta.FindStatusCondition(found.Status.Conditions, v1alpha1.ConditionReady)
		g.Expect(ready).NotTo(BeNil())
		g.Expect(found.Status.Phase).To(Equal(phase), "%s: %s", workload, ready.Message)
		if reason != "" {
			g.Expect(ready.Reason).To(Equal(reason), "%s: %s", workload, ready.Message)
		}
		message = ready.Message
	}).Should(Succeed())
	return message
}

// barrier returns when KICK has restarted a Deployment for a later change. It stands in for "wait, and nothing happens".
func (s *scenario) barrier() {
	s.t.Helper()
	s.values++
	name := fmt.Sprint("barrier-", s.values)
	d := s.deployment(name, name)
	d.Spec.Replicas = nil
	d.Spec.Template.Annotations = nil
	s.create(s.secret(name), d)
	s.serving(d, 1)
	s.waitForPhase("deployment/"+name, v1alpha1.PhaseNoLongerRequired, "")
	s.rewrite(name)
	s.waitForPhase("deployment/"+name, v1alpha1.PhaseSucceeded, "")
}

// writes are KICK's writes to workloads and Pods, except those to barriers.
func (s *scenario) writes() []string {
	s.t.Helper()
	writes, err := argo.Writes(bed.Audit(), s.namespace, kickUser)
	s.Expect(err).NotTo(HaveOccurred())
	return slices.DeleteFunc(writes, func(write string) bool { return strings.Contains(write, "/barrier-") })
}

func (s *scenario) plugin(arguments ...string) *exec.Cmd {
	command := exec.CommandContext(s.t.Context(), "../../bin/kubectl-kick", append(arguments, "--namespace", s.namespace)...)
	command.Env = []string{"KUBECONFIG=" + bed.Kubeconfig(), "HOME=" + s.t.TempDir(), "PATH=" + os.Getenv("PATH")}
	return command
}

// kick runs the plugin, and returns all that it printed.
func (s *scenario) kick(arguments ...string) (string, error) {
	output, err := s.plugin(arguments...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, output)
	}
	return string(output), err
}

// waitSucceeds runs kubectl kick wait.
func (s *scenario) waitSucceeds(workload string) {
	s.t.Helper()
	s.Expect(s.kick("wait", workload, "--timeout", pollTimeout.String())).To(ContainSubstring("have every change"))
}

// waitFails runs a kubectl kick wait that has to fail by itself, and returns its output.
func (s *scenario) waitFails(workload string) string {
	s.t.Helper()
	output, err := s.kick("wait", workload, "--timeout", pollTimeout.String())
	s.Expect(err).To(HaveOccurred(), output)
	s.Expect(output).NotTo(ContainSubstring("timed out"))
	return output
}

// keepsWaiting runs kubectl kick wait until its output matches a pattern, and expects it to be waiting still.
func (s *scenario) keepsWaiting(workload, pattern string) {
	s.t.Helper()
	_, _, err := pluginwait.Interrupt(s.plugin("wait", workload, "--timeout", pollTimeout.String()), pattern)
	s.Expect(err).NotTo(HaveOccurred())
}
