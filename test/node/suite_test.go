//go:build cluster

// Package node tests a release of KICK under a real kubelet. The specs believe only what their containers really read.
package node

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

const (
	kickNamespace = "kick-system"
	appImage      = testbed.NodeRegistry + "/app:1"
)

// Limits of the polls. They only end a spec that has failed; nothing is asserted about time.
const (
	pollTimeout  = 4 * time.Minute
	pollInterval = 250 * time.Millisecond
)

// startsFirst marks the specs that wait for minutes, so that all others run meanwhile.
const startsFirst = SpecPriority(1)

// All processes of the suite share one node. k8s is an administrator's client, and watched reads from watches.
var (
	node    *testbed.RealNode
	k8s     client.Client
	watched client.Reader
)

func TestMain(m *testing.M) {
	testbed.PlayRole()
	os.Exit(m.Run())
}

func TestNode(t *testing.T) {
	RegisterFailHandler(Fail)
	ctrllog.SetLogger(GinkgoLogr)
	RunSpecs(t, "KICK on a real node")
}

var _ = SynchronizedBeforeSuite(func(ctx context.Context) []byte {
	startNode(ctx)
	pushApp(ctx)
	installKICK(ctx)
	return []byte(owned.Dir())
}, func(dir []byte) {
	SetDefaultEventuallyTimeout(pollTimeout)
	SetDefaultEventuallyPollingInterval(pollInterval)
	EnforceDefaultTimeoutsWhenUsingContexts()
	connect(string(dir))
}, NodeTimeout(30*time.Minute))

// owned is the node in the process that has started it.
var owned *testbed.RealNode

func startNode(ctx context.Context) {
	Expect(testbed.CheckRealNode(os.TempDir())).To(Succeed())
	binaries, err := testbed.BuildRealNode(ctx, testbed.BuildOptions{Out: GinkgoWriter})
	Expect(err).NotTo(HaveOccurred())
	dir, err := os.MkdirTemp("", "kick-node-")
	Expect(err).NotTo(HaveOccurred())
	owned, err = testbed.StartRealNode(ctx, testbed.RealNodeOptions{Dir: dir, Binaries: binaries, Out: GinkgoWriter})
	Expect(err).NotTo(HaveOccurred())
	// Ginkgo runs this after the specs of all processes.
	DeferCleanup(owned.Stop)
}

// The logs of a run that failed stay.
var _ = ReportAfterSuite("logs", func(report Report) {
	switch {
	case owned == nil:
	case report.SuiteSucceeded:
		Expect(os.RemoveAll(owned.Dir())).To(Succeed())
	default:
		AddReportEntry("logs of the failed run", fmt.Sprintf("%[1]s/logs, and those of Pods in %[1]s/node/log/pods", owned.Dir()))
	}
})

func pushApp(ctx context.Context) {
	image, err := testbed.ImageOf("../../bin/node-app")
	Expect(err).NotTo(HaveOccurred(), "run `make test-node`, which builds the application")
	Expect(owned.Push(ctx, appImage, image)).To(Succeed())
}

func installKICK(ctx context.Context) {
	Expect(owned.Load(ctx, released("kick-image_*_linux_"+runtime.GOARCH+".tar"))).To(Succeed())
	_, err := owned.Client(ctx, owned.Binaries().Helm, "install", "kick", released("kick-*.tgz"),
		"--namespace", kickNamespace, "--create-namespace", "--wait", "--timeout", pollTimeout.String())
	Expect(err).NotTo(HaveOccurred())
}

// released finds a file of the release under test.
func released(pattern string) string {
	GinkgoHelper()
	files, err := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("KICK_TEST_RELEASE"), "../../bin/release"), pattern))
	Expect(err).NotTo(HaveOccurred())
	Expect(files).To(HaveLen(1), "run `make test-node`, which builds %s", pattern)
	return files[0]
}

func connect(dir string) {
	Expect(v1alpha1.AddToScheme(clientgoscheme.Scheme)).To(Succeed())
	var err error
	node, err = testbed.AttachRealNode(dir)
	Expect(err).NotTo(HaveOccurred())
	config, err := node.RESTConfig()
	Expect(err).NotTo(HaveOccurred())
	config.WarningHandler = rest.NoWarnings{}
	k8s, err = client.New(config, client.Options{})
	Expect(err).NotTo(HaveOccurred())

	watches, err := cache.New(config, cache.Options{})
	Expect(err).NotTo(HaveOccurred())
	ctx, stop := context.WithCancel(context.Background())
	DeferCleanup(stop)
	go func() { _ = watches.Start(ctx) }()
	Expect(watches.WaitForCacheSync(ctx)).To(BeTrue())
	watched = watches
}
