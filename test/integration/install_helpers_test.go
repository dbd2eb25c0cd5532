//go:build cluster

package integration

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/test/testbed"
)

const (
	chart   = "../../charts/kick"
	release = "kick"
)

// kubectl runs kubectl as the administrator and returns its output. An error fails the spec.
func kubectl(ctx context.Context, arguments ...string) string {
	GinkgoHelper()
	output, err := bed.Kubectl(ctx, arguments...)
	Expect(err).NotTo(HaveOccurred(), output)
	return output
}

// helm runs helm as the administrator and returns its output. An error fails the spec.
func helm(ctx context.Context, arguments ...string) string {
	GinkgoHelper()
	output, err := bed.Helm(ctx, arguments...)
	Expect(err).NotTo(HaveOccurred(), output)
	return output
}

// kickPods lists the running replicas of the installation in a namespace.
func kickPods(home string) []testbed.PodProcess {
	GinkgoHelper()
	running, err := bed.Pods(home, kickSelector)
	Expect(err).NotTo(HaveOccurred())
	return running
}

// awaitWatchingLeader returns when a replica of the shared installation leads and has started its watches. Helm only waits until the
// replicas are ready, and the new ones take over the Lease after that.
func awaitWatchingLeader(ctx context.Context) {
	GinkgoHelper()
	Eventually(func() bool { return slices.ContainsFunc(kickPods(kickNamespace), watchesRequests) }).WithContext(ctx).Should(
		BeTrue(), "no replica has started the controller of the requests")
}

// watchesRequests reads the log of a replica, because no metric tells when the watches of a controller have started.
func watchesRequests(replica testbed.PodProcess) bool {
	GinkgoHelper()
	log, err := os.ReadFile(replica.Log)
	Expect(err).NotTo(HaveOccurred())
	processStarted := bytes.LastIndex(log, []byte(`"msg":"starting",`))
	return bytes.LastIndex(log, []byte(`"msg":"Starting workers","controller":"kickrequest"`)) > processStarted
}

// configureKick sets values of KICK's release and waits until the old replicas are gone and a new one leads.
func configureKick(ctx context.Context, values string, flags ...string) {
	GinkgoHelper()
	output, err := upgradeKick(ctx, values, flags...)
	Expect(err).NotTo(HaveOccurred(), output)
	manager := &appsv1.Deployment{ObjectMeta: metadata(kickNamespace, release)}
	refresh(ctx, manager)
	Eventually(func() int { return len(kickPods(kickNamespace)) }).WithContext(ctx).Should(BeEquivalentTo(*manager.Spec.Replicas))
	awaitWatchingLeader(ctx)
	extendWebhookTimeouts(ctx)
}

// upgradeKick sets values of KICK's release.
func upgradeKick(ctx context.Context, values string, flags ...string) (string, error) {
	arguments := []string{
		"upgrade", release, chart, "--namespace", kickNamespace, "--reuse-values", "--set", values,
		// Other specs have edited the webhook configurations, and Helm would otherwise leave those fields to their new managers.
		"--force-conflicts", "--wait", "--timeout", "3m",
	}
	return bed.Helm(ctx, append(arguments, flags...)...)
}

// install installs KICK into a namespace, and uninstalls it after the spec. The values are YAML.
func install(ctx context.Context, home, chart, values string) {
	GinkgoHelper()
	DeferCleanup(uninstall, home)
	helm(ctx, "install", release, chart, "--namespace", home, "--values", rawManifest(values),
		"--take-ownership", "--wait", "--timeout", "3m") // The CRDs are those of an installation before.
}

// uninstall removes KICK from a namespace, if it is there, and waits until its Pods are gone.
func uninstall(ctx context.Context, home string) {
	GinkgoHelper()
	helm(ctx, "uninstall", release, "--namespace", home, "--ignore-not-found", "--wait", "--timeout", "3m")
	Eventually(func() ([]testbed.PodProcess, error) { return bed.Pods(home, kickSelector) }).WithContext(ctx).Should(BeEmpty())
}

// uninstallCRDs removes the CRDs, which helm uninstall keeps.
func uninstallCRDs(ctx context.Context) {
	GinkgoHelper()
	kubectl(ctx, "delete", "crd", "kickpolicies.kick.dev", "kickrequests.kick.dev", "kickledgers.kick.dev",
		"kicknotifications.kick.dev", "clusterkickpolicies.kick.dev", "--ignore-not-found")
}

// removeCertManager stops cert-manager and removes its API.
func removeCertManager(ctx context.Context) {
	GinkgoHelper()
	bed.Component(testbed.CertManager).Stop()
	names := kubectl(ctx, "get", "crd", "--output", "name")
	for name := range strings.FieldsSeq(names) {
		if strings.HasSuffix(name, "cert-manager.io") {
			kubectl(ctx, "delete", name)
		}
	}
}

// previousChart returns a made-up older chart, whose policies have another field in place of dryRun.
func previousChart() string {
	GinkgoHelper()
	former := filepath.Join(GinkgoT().TempDir(), "kick")
	Expect(os.CopyFS(former, os.DirFS(chart))).To(Succeed())
	crd := filepath.Join(former, "templates", "generated", "crd.kickpolicies.yaml")
	present, err := os.ReadFile(crd)
	Expect(err).NotTo(HaveOccurred())
	const field = "\n              dryRun:\n"
	Expect(string(present)).To(ContainSubstring(field))
	changed := strings.Replace(string(present), field, "\n              formerRun:\n", 1)
	Expect(os.WriteFile(crd, []byte(changed), 0o600)).To(Succeed())
	return former
}
