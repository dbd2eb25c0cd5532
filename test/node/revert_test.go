//go:build cluster

package node

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/node/internal/truth"
	"github.com/kick-dev/kick/test/testbed"
)

// copiedFile, in the folder of the spec, has what the sidecar has last passed on.
const copiedFile = "copied"

// copyingSidecar mounts the ConfigMap only in a sidecar, which keeps copying it to the file that the application reads at its start.
func copyingSidecar(pod *corev1.PodSpec) {
	mountFolder(pod, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	pod.Volumes = append(pod.Volumes, corev1.Volume{
		Name: "source", ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: theSource},
	})
	script := fmt.Sprintf("trap exit TERM; while :; do cp /source/%s %[2]s.new && mv %[2]s.new %[2]s && cp %[2]s %s; sleep 1; done",
		sourceKey, truth.ValueFile, path.Join(string(truth.Mounted), copiedFile))
	pod.InitContainers = []corev1.Container{{
		Name: "copy", Image: testbed.BusyboxImage, RestartPolicy: new(corev1.ContainerRestartPolicyAlways), Command: []string{"sh", "-c", script},
		VolumeMounts: append([]corev1.VolumeMount{{Name: "source", MountPath: "/source"}}, app(pod).VolumeMounts...),
		StartupProbe: &corev1.Probe{
			Exec:          &corev1.ExecAction{Command: []string{"sh", "-c", "test -f " + truth.ValueFile}},
			PeriodSeconds: 1, TimeoutSeconds: 60, FailureThreshold: 600,
		},
	}}
}

// awaitCopy waits until the sidecar has passed a value on. Each write to the Pod makes the kubelet refresh the volumes sooner.
func (s *scenario) awaitCopy(w client.Object, value string) {
	GinkgoHelper()
	pod := s.awaitPod(w, beReady())
	Eventually(func() ([]byte, error) {
		s.patch(pod, fmt.Sprintf(`{"metadata": {"annotations": {"refresh": %q}}}`, time.Now().Format(time.RFC3339)))
		return os.ReadFile(filepath.Join(string(s.truth), copiedFile))
	}).WithContext(s.ctx).WithPolling(time.Second).Should(BeEquivalentTo(value))
}

var _ = Describe("A change that is reverted", func() {
	It("restarts a container that has got the temporary value from a sidecar", func(ctx SpecContext) {
		s := newScenario(ctx)
		source := configMap("first")
		web := s.deployment(copyingSidecar)
		s.patch(s.policy, `{"spec": {"suspend": true}}`)
		s.deploy(source, web)
		s.awaitRunning("first", web)

		s.rewrite(source, "temporary")
		s.awaitRequest(web, beDecided())
		s.awaitCopy(web, "temporary")
		s.send(truth.Crash)
		s.awaitReads(web, "first", "temporary")
		s.awaitContainerRestart(web)
		s.rewrite(source, "first")
		s.awaitRequest(web, beDecided())

		s.patch(s.policy, `{"spec": {"suspend": false}}`)
		out, err := s.kick("wait", "deployment/web", "--timeout", pollTimeout.String())
		Expect(err).NotTo(HaveOccurred(), out)
		s.awaitOneRestart(web, "first", "temporary", "first")
	})
})
