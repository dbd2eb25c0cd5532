//go:build cluster

package integration

import (
	"context"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// failingOwner plays a GitOps tool whose deploys fail. Each step takes a value for the Secret db.
type failingOwner struct {
	// hang applies everything, and waits for another workload, which never becomes ready.
	hang func(string)
	// revert fails that deploy and restores the value. The owner stays out of sync.
	revert func(string)
	// failAtOnce applies everything, and has failed before KICK decides, as on a Deployment that is past its progress deadline.
	failAtOnce func(string)
}

type installFailingOwner func(ctx context.Context, web client.Object) failingOwner

type failureStory int

const (
	failsElsewhere failureStory = iota
	failsAtOnce
)

// failingHelmRelease runs the real Helm. Its rollback waits for the Pods.
func failingHelmRelease(ctx context.Context, web client.Object) failingOwner {
	namespace := web.GetNamespace()
	chart := newHelmFixture(ctx, namespace, namespace, "hooked=false,phase=,checksum=true")
	owner := fluxOwner(ctx, helmReleases, namespace, web)
	fail := func(reason string) {
		report(ctx, owner, conditions(condition("Ready", "False", reason, owner.GetGeneration())))
	}
	return failingOwner{
		hang: func(value string) {
			report(ctx, owner, progressing())
			upgrading, stop := context.WithCancel(ctx)
			defer stop() // The revision stays pending.
			chart.upgrade(upgrading, "value="+value, "--wait")
			Eventually(complete).WithContext(ctx).WithArguments(deployment(namespace, "client")).Should(BeFalse())
		},
		revert: func(string) {
			fail("UpgradeFailed")
			helm(ctx, "rollback", "shop", "1", "--namespace", namespace, "--wait")
			fail("RollbackSucceeded")
		},
		failAtOnce: func(value string) {
			fail("UpgradeFailed")
			Eventually(chart.upgrade(ctx, "value="+value, "--wait", "--timeout=1s")).WithContext(ctx).Should(Receive(HaveOccurred()))
		},
	}
}

// failingApplication has a PostSync hook, so its sync waits for health. A newer commit queues behind that sync.
func failingApplication(ctx context.Context, web client.Object) failingOwner {
	namespace := web.GetNamespace()
	commit{namespace: namespace, workloads: []client.Object{web}}.install(ctx)
	owner := application(namespace, "shop", web)
	create(ctx, project(namespace, "default"), owner)
	sync := func(value, message, health string) {
		change(ctx, owner, func(o *unstructured.Unstructured) {
			withRunningOperation("Running", message)(o)
			put(o, []any{object{
				"group": "apps", "kind": "Deployment", "namespace": namespace, "name": web.GetName(), "status": "Synced", "hookPhase": health,
			}}, "status", "operationState", "syncResult", "resources")
		})
		nextSecond()
		rewrite(ctx, &corev1.Secret{ObjectMeta: metadata(namespace, "db")}, value)
	}
	hang := func(value string) { sync(value, "waiting for healthy state of apps/Deployment/worker", "Succeeded") }
	return failingOwner{
		hang: hang,
		revert: func(value string) {
			change(ctx, owner, withField("OutOfSync", "status", "sync", "status"))
			change(ctx, owner, withEndedOperation("Failed", "OutOfSync"))
			blocked(ctx, v1alpha1.ReasonOutOfSync, web)
			hang(value)
			change(ctx, owner, withEndedOperation("Failed", "OutOfSync"))
		},
		failAtOnce: func(value string) {
			sync(value, "one or more synchronization tasks completed unsuccessfully. Retrying", "Failed")
		},
	}
}
