//go:build cluster

package node

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/selfsigned"
)

// runsLast marks a spec that leaves the installation changed.
const runsLast = SpecPriority(-1)

// groupsOfProcesses returns the main group and the other groups of each process of a user, as the kernel shows them.
func groupsOfProcesses(user string) (groups [][]string) {
	files, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, file := range files {
		text, _ := os.ReadFile(file) // The process may have ended.
		status := map[string][]string{}
		for line := range strings.Lines(string(text)) {
			key, values, _ := strings.Cut(line, ":")
			status[key] = strings.Fields(values)
		}
		if strings.Join(status["Name"], "") == "manager" && status["Uid"][0] == user {
			groups = append(groups, append(status["Gid"][:1], status["Groups"]...))
		}
	}
	return groups
}

var _ = Describe("The manager", func() {
	// The values stand in for OpenShift's admission, which writes the ids into the Pod. The second upgrade has no spare node.
	It("works under an arbitrary user id with group 0, on the network of its node", Serial, runsLast, func(ctx SpecContext) {
		const user = "1000680000"
		certificate, key, err := selfsigned.Issue("kick-webhook."+kickNamespace+".svc", time.Now(), rand.Reader)
		Expect(err).NotTo(HaveOccurred())
		Expect(k8s.Create(ctx, &corev1.Secret{
			Namespace: kickNamespace, Name: "mounted",
			Data: map[string][]byte{corev1.TLSCertKey: certificate, corev1.TLSPrivateKeyKey: key},
		})).To(Succeed())
		upgrade := func(values string) {
			GinkgoHelper()
			out, err := node.Client(ctx, node.Binaries().Helm, "upgrade", "kick", released("kick-*.tgz"), "--namespace", kickNamespace,
				"--reset-then-reuse-values", "--server-side=true", "--force-conflicts", "--wait", "--timeout", pollTimeout.String(), "--set", values)
			Expect(err).NotTo(HaveOccurred(), out)
		}
		awaitOnlyPod := func(groups ...any) {
			GinkgoHelper()
			Eventually(func(g Gomega) {
				var pods corev1.PodList
				g.Expect(k8s.List(ctx, &pods, client.InNamespace(kickNamespace))).To(Succeed())
				g.Expect(pods.Items).To(HaveExactElements(HaveField("Status.ContainerStatuses", ConsistOf(HaveField("Ready", true)))))
				g.Expect(groupsOfProcesses(user)).To(ContainElement(And(ContainElements(groups...), HaveEach(BeElementOf(groups...)))))
			}).WithContext(ctx).Should(Succeed())
		}

		upgrade(fmt.Sprintf("platform=OpenShift,hostNetwork=true,replicas=1,podSecurityContext.runAsUser=%s,podSecurityContext.runAsGroup=0,"+
			"webhook.existingSecret=mounted,webhook.caBundle=%s", user, base64.StdEncoding.EncodeToString(certificate)))
		awaitOnlyPod("0")
		s := newScenario(ctx)
		source := secret("old")
		web := s.deployment(secretKeyRef)
		s.deploy(source, web)
		s.awaitRunning("old", web)
		s.rewrite(source, "new")
		s.awaitOneRestart(web, "old", "new")

		upgrade("podSecurityContext.fsGroup=" + user)
		awaitOnlyPod("0", user)
		newScenario(ctx) // Its policy needs the webhook, and so the mounted certificate.
	})
})
