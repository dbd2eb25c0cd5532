//go:build cluster

package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/node/internal/truth"
)

// scenario is the namespace of one spec, with a policy that has only defaults. Its methods act; those of observer only read.
type scenario struct {
	observer
	policy *v1alpha1.KickPolicy
}

func newScenario(ctx context.Context) *scenario {
	GinkgoHelper()
	namespace := &corev1.Namespace{GenerateName: "spec-"}
	Expect(k8s.Create(ctx, namespace)).To(Succeed())
	folder := truth.Folder(filepath.Join(node.Dir(), "truth", namespace.Name))
	Expect(os.MkdirAll(string(folder), 0o755)).To(Succeed())
	s := &scenario{
		ctx: ctx, namespace: namespace.Name, truth: folder, verifier: startVerifier(namespace.Name, folder),
		policy: &v1alpha1.KickPolicy{Name: "everything"},
	}
	DeferCleanup(s.describeFailure)
	// The API server reaches the webhook only once kube-proxy has caught up.
	s.policy.Namespace = s.namespace
	s.eventually(func(g Gomega) { g.Expect(k8s.Create(ctx, s.policy)).To(Succeed()) })
	return s
}

func (s *scenario) create(objects ...client.Object) {
	GinkgoHelper()
	for _, object := range objects {
		object.SetNamespace(s.namespace)
		Expect(k8s.Create(s.ctx, object)).To(Succeed())
	}
}

func (s *scenario) remove(object client.Object) {
	GinkgoHelper()
	object.SetNamespace(s.namespace)
	Expect(k8s.Delete(s.ctx, object)).To(Succeed())
}

// deploy creates a source and its readers, and returns when KICK knows them.
func (s *scenario) deploy(source client.Object, workloads ...client.Object) {
	GinkgoHelper()
	s.create(source)
	nextSecond()
	s.create(workloads...)
	s.awaitSourceOnRecord()
}

// change gives the source a new value by some write. From then on, a claim that Pods are up to date is a claim about this value.
func (s *scenario) change(value string, write func()) {
	nextSecond()
	s.verifier.expect(value)
	write()
	nextSecond()
}

// rewrite changes a source in place.
func (s *scenario) rewrite(source client.Object, value string) {
	GinkgoHelper()
	field := "data"
	if _, isSecret := source.(*corev1.Secret); isSecret {
		field = "stringData"
	}
	s.change(value, func() { s.patch(source, fmt.Sprintf(`{%q: {%q: %q}}`, field, sourceKey, value)) })
}

func (s *scenario) patch(object client.Object, patch string) {
	GinkgoHelper()
	Expect(k8s.Patch(s.ctx, object, client.RawPatch(types.MergePatchType, []byte(patch)))).To(Succeed())
}

func (s *scenario) closeWindow() {
	GinkgoHelper()
	s.patch(s.policy, `{"spec": {"schedule": {"windows": [{"kind": "Deny", "cron": "0 0 * * *", "duration": "48h"}]}}}`)
}

func (s *scenario) openWindow() {
	GinkgoHelper()
	s.patch(s.policy, `{"spec": {"schedule": null}}`)
}

func (s *scenario) send(signal truth.Signal) {
	GinkgoHelper()
	Expect(s.truth.Send(signal)).To(Succeed())
}

// kick runs the release's plugin.
func (s *scenario) kick(arguments ...string) (string, error) {
	return node.Client(s.ctx, releasedPlugin(), append(arguments, "--namespace", s.namespace)...)
}

func releasedPlugin() string { return released("kubectl-kick_linux_*[0-9]") }

// describeFailure shows what the containers read, and what the cluster reports.
func (s *scenario) describeFailure(ctx context.Context) {
	if !CurrentSpecReport().Failed() {
		return
	}
	runs, _ := s.truth.Runs()
	GinkgoWriter.Printf("runs in %s: %+v\n", s.namespace, runs)
	for _, arguments := range [][]string{{"get", "pods"}, {"get", "kickrequests", "--output=yaml"}, {"events"}} {
		out, err := node.Client(ctx, node.Binaries().Kubectl, append(arguments, "--namespace", s.namespace)...)
		GinkgoWriter.Println(out, err)
	}
}

// nextSecond orders two writes for everybody, because the API server keeps whole seconds.
func nextSecond() {
	next := time.Now().Truncate(time.Second).Add(time.Second)
	Eventually(time.Now).WithPolling(10 * time.Millisecond).Should(BeTemporally(">=", next))
}
