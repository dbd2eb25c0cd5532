//go:build cluster

package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/test/testbed"
)

// forKick returns the options of a testbed on which the chart can be installed.
func forKick() testbed.Options {
	GinkgoHelper()
	manager, err := filepath.Abs("../../bin/manager")
	Expect(err).NotTo(HaveOccurred())
	Expect(manager).To(BeAnExistingFile(), "run `make build`, or `make test-integration`, which does")
	return testbed.Options{CertManager: true, Images: map[string]string{image: manager}}
}

// useNewTestbed starts a control plane, and points bed and k8s at it until the caller's cleanup. If it does not start, the later specs keep
// the testbed that they had.
func useNewTestbed(ctx context.Context, options testbed.Options) {
	GinkgoHelper()
	var err error
	options.Out = GinkgoWriter
	options.Binaries, err = testbed.Build(ctx, testbed.BuildOptions{Out: GinkgoWriter})
	Expect(err).NotTo(HaveOccurred())
	options.Dir, err = os.MkdirTemp("", "kick-integration-")
	Expect(err).NotTo(HaveOccurred())
	started, err := testbed.Start(ctx, options)
	if err != nil {
		Fail(fmt.Sprintf("A control plane did not start. If this machine is busy or short of memory, add PROCS=1 to the make command, "+
			"so that fewer control planes run at the same time. The cause: %v", err))
	}
	previous := bed
	previousClient := k8s
	DeferCleanup(func(ctx context.Context) {
		bed = previous
		k8s = previousClient
		stopTestbed(ctx, started)
	})
	config := started.RESTConfig()
	config.WarningHandler = rest.NoWarnings{}
	bed = started
	k8s = clientOf(config)
}

// stopTestbed keeps the logs of a run that failed.
func stopTestbed(ctx context.Context, running *testbed.Testbed) {
	Expect(running.Stop(ctx)).To(Succeed())
	if CurrentSpecReport().Failed() || suiteFailed {
		fmt.Fprintln(os.Stderr, "logs of the failed run:", filepath.Join(running.Dir(), "logs"))
		return
	}
	Expect(os.RemoveAll(running.Dir())).To(Succeed())
}

// suiteFailed is set once a spec has failed.
var suiteFailed bool

var _ = ReportAfterEach(func(report SpecReport) {
	suiteFailed = suiteFailed || report.Failed()
})
