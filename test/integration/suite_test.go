//go:build cluster

// Package integration tests KICK as its users run it: installed by Helm with the chart's defaults and the permissions for other projects'
// kinds, on a real control plane, with the certificate of its webhook from the real cert-manager. Only the webhooks'
// timeouts are longer.
package integration

import (
	"context"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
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
	bootTimeout  = 15 * time.Minute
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
	useNewTestbed(ctx, forKick())

	helm(ctx, "install", "kick", "../../charts/kick", "--namespace", kickNamespace, "--create-namespace",
		"--set", integrations, "--wait", "--timeout", "3m")
}, NodeTimeout(bootTimeout))

// The spec before may have replaced the manager. A leader that did not watch a deploy cannot tell the order of its writes within a second,
// and may restart the workload once more.
var _ = BeforeEach(awaitWatchingLeader, OncePerOrdered, NodeTimeout(pollTimeout))

var _ = BeforeEach(extendWebhookTimeouts, OncePerOrdered, NodeTimeout(pollTimeout))
