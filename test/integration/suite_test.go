//go:build cluster

// Package integration tests KICK as its users run it: installed by Helm with the chart's defaults and the permissions for other projects'
// kinds, on a real control plane, with the certificate of its webhook from the real cert-manager.
package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

const (
	kickNamespace = "kick-system"
	kickSelector  = "app.kubernetes.io/name=kick"
	image         = "ghcr.io/kick-dev/kick"
)

// Limits of the polls. They only end a test that has failed; nothing is asserted about time.
const (
	pollTimeout  = 2 * time.Minute
	pollInterval = 100 * time.Millisecond
)

// onEveryVersion is for one spec of each way into KICK: `make test-versions` runs these on several versions of Kubernetes.
var onEveryVersion = Label("every-version")

// coreSpec is for the main job and the webhooks. `make test` runs these specs, and those of onEveryVersion.
var coreSpec = Label("core")

// longSpec marks specs that mostly wait for real timers, or that repeat another spec at scale. `make test-long` runs them.
var longSpec = Label("long")

// startsFirst marks the slowest containers, so that no process begins one when the other processes are almost done.
const startsFirst = SpecPriority(1)

// integrations are the values of the shared installation. A spec that resets the values has to set them again.
const integrations = "argoRollouts.enabled=true,secretsStoreCSI.enabled=true"

// bed is the testbed of the suite, k8s an administrator's client to it.
var (
	bed *testbed.Testbed
	k8s client.Client
)

func TestIntegration(t *testing.T) {
	RegisterFailHandler(Fail)
	ctrllog.SetLogger(GinkgoLogr)
	RunSpecs(t, "KICK on a real control plane")
}

var _ = BeforeSuite(func(ctx context.Context) {
	SetDefaultEventuallyTimeout(pollTimeout)
	SetDefaultEventuallyPollingInterval(pollInterval)
	EnforceDefaultTimeoutsWhenUsingContexts()

	Expect(v1alpha1.AddToScheme(clientgoscheme.Scheme)).To(Succeed())
	Expect(certmanagerv1.AddToScheme(clientgoscheme.Scheme)).To(Succeed())
	startTestbed(ctx)
	DeferCleanup(stopTestbed)

	helm(ctx, "install", "kick", "../../charts/kick", "--namespace", kickNamespace, "--create-namespace",
		"--set", integrations, "--wait", "--timeout", "3m")
}, NodeTimeout(15*time.Minute))

// The spec before may have replaced the manager. A leader that did not watch a deploy cannot tell the order of its writes within a second,
// and may restart the workload once more.
var _ = BeforeEach(awaitWatchingLeader, OncePerOrdered, NodeTimeout(pollTimeout))

// startTestbed starts a control plane and points bed and k8s at it.
func startTestbed(ctx context.Context) {
	GinkgoHelper()
	startTestbedWith(ctx, map[string]string{})
}

// startTestbedWith is startTestbed with the executables of further images.
func startTestbedWith(ctx context.Context, images map[string]string) {
	GinkgoHelper()
	manager, err := filepath.Abs("../../bin/manager")
	Expect(err).NotTo(HaveOccurred())
	Expect(manager).To(BeAnExistingFile(), "run `make build`, or `make test-integration`, which does")
	images[image] = manager

	binaries, err := testbed.Build(ctx, testbed.BuildOptions{Out: GinkgoWriter})
	Expect(err).NotTo(HaveOccurred())
	dir, err := os.MkdirTemp("", "kick-integration-")
	Expect(err).NotTo(HaveOccurred())
	bed, err = testbed.Start(ctx, testbed.Options{
		Dir: dir, Binaries: binaries, CertManager: true, Out: GinkgoWriter,
		Images: images,
	})
	Expect(err).NotTo(HaveOccurred())
	config := bed.RESTConfig()
	config.WarningHandler = rest.NoWarnings{}
	k8s, err = client.New(config, client.Options{Scheme: clientgoscheme.Scheme})
	Expect(err).NotTo(HaveOccurred())
}

// stopTestbed keeps the logs of a run that failed.
func stopTestbed(ctx context.Context) {
	Expect(bed.Stop(ctx)).To(Succeed())
	if CurrentSpecReport().Failed() || suiteFailed {
		fmt.Fprintln(os.Stderr, "logs of the failed run:", filepath.Join(bed.Dir(), "logs"))
		return
	}
	Expect(os.RemoveAll(bed.Dir())).To(Succeed())
}

// suiteFailed is set once a spec has failed.
var suiteFailed bool

var _ = ReportAfterEach(func(report SpecReport) {
	suiteFailed = suiteFailed || report.Failed()
})
