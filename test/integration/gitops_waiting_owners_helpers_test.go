//go:build cluster

package integration

import (
	"context"
	"fmt"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// commit gives the Secret db a new value, and may also change the image of its consumers web-0 and so on.
type commit struct {
	namespace string
	workloads []client.Object
	newImage  bool
	// unready is how many workloads, from web-0 on, have lost their readiness with the old value.
	unready int
}

// waitingOwner plays a GitOps tool that deploys one commit.
type waitingOwner struct {
	// begin goes as far as possible without applying the workloads. It returns once KICK blocks the restarts that have to wait.
	begin func()
	// apply applies the workloads, and starts to wait for their health.
	apply func()
	// finish ends the deploy once the workloads are healthy.
	finish func()
}

// installOwner installs what precedes the commit, under a policy that KICK has settled on.
type installOwner func(context.Context, commit) waitingOwner

func (c commit) install(ctx context.Context) {
	create(ctx, secret(c.namespace, "db", "one"))
	create(ctx, c.workloads...)
	waitForRollouts(ctx, c.workloads...)
	create(ctx, selectAllPolicy(c.namespace))
	waitForPhase(ctx, v1alpha1.PhaseNoLongerRequired, c.workloads...)
}

func (c commit) applySource(ctx context.Context) {
	nextSecond()
	rewrite(ctx, &corev1.Secret{ObjectMeta: metadata(c.namespace, "db")}, "two")
}

func (c commit) applyWorkloads(ctx context.Context) {
	if !c.newImage {
		return
	}
	for _, w := range c.workloads {
		change(ctx, w.(*appsv1.Deployment), func(d *appsv1.Deployment) { app(&d.Spec.Template).Image = "app:two" })
	}
}

func (c commit) blockedBy(ctx context.Context, reason string) {
	for _, w := range c.workloads {
		blocked(ctx, reason, w)
		Expect(stampOf(ctx, w)).To(BeEmpty(), w.GetName())
	}
}

// waitingApplication has the Secret in an earlier wave than the workloads. Its message never names a workload.
func waitingApplication(ctx context.Context, c commit) waitingOwner {
	c.install(ctx)
	owner := application(c.namespace, "shop", c.workloads...)
	create(ctx, project(c.namespace, "default"), owner)
	var results []any
	applied := func(group, kind, name, phase string) {
		results = append(results, object{
			"group": group, "kind": kind, "namespace": c.namespace, "name": name, "status": "Synced", "hookPhase": phase,
		})
	}
	store := func(o *unstructured.Unstructured) {
		withRunningOperation("Running", "waiting for healthy state of /Secret/db")(o)
		put(o, results, "status", "operationState", "syncResult", "resources")
		put(o, "OutOfSync", "status", "sync", "status")
	}
	return waitingOwner{
		begin: func() {
			applied("", "Secret", "db", "Running")
			change(ctx, owner, store)
			waiting := c
			if c.newImage {
				change(ctx, owner, withResources("OutOfSync"))
			} else {
				waiting.workloads = c.workloads[c.unready:]
			}
			c.applySource(ctx)
			waiting.blockedBy(ctx, v1alpha1.ReasonSyncInProgress)
		},
		apply: func() {
			c.applyWorkloads(ctx)
			for _, w := range c.workloads {
				phase := "Running"
				if complete(ctx, w) {
					phase = "Succeeded"
				}
				applied("apps", "Deployment", w.GetName(), phase)
			}
			change(ctx, owner, store)
			change(ctx, owner, withResources("Synced"))
		},
		finish: func() {
			waitForRollouts(ctx, c.workloads...)
			change(ctx, owner, withEndedOperation("Succeeded", "Synced"))
		},
	}
}

// withResources gives all objects of an Application a sync status.
func withResources(status string) func(*unstructured.Unstructured) {
	return func(o *unstructured.Unstructured) {
		resources, _, _ := unstructured.NestedSlice(o.Object, "status", "resources")
		for _, resource := range resources {
			resource.(object)["status"] = status
		}
		put(o, resources, "status", "resources")
	}
}

func withEndedOperation(phase, syncStatus string) func(*unstructured.Unstructured) {
	return func(o *unstructured.Unstructured) {
		put(o, nil, "operation")
		put(o, phase, "status", "operationState", "phase")
		put(o, syncStatus, "status", "sync", "status")
	}
}

// progressing is the status of a Flux object that works on its current spec. Its observedGeneration stays behind.
func progressing(further ...any) func(*unstructured.Unstructured) {
	return func(o *unstructured.Unstructured) {
		put(o, o.GetGeneration(), "status", "lastAttemptedGeneration")
		conditions(append([]any{
			condition("Ready", "Unknown", "Progressing", o.GetGeneration()),
			condition("Reconciling", "True", "Progressing", o.GetGeneration()),
		}, further...)...)(o)
	}
}

// waitingKustomization has health checks.
func waitingKustomization(ctx context.Context, c commit) waitingOwner {
	c.install(ctx)
	owner := fluxOwner(ctx, kustomizations, c.namespace, c.workloads...)
	return waitingOwner{
		begin: func() {
			report(ctx, owner, progressing())
			c.applySource(ctx)
			c.blockedBy(ctx, v1alpha1.ReasonSyncInProgress)
		},
		apply: func() {
			c.applyWorkloads(ctx)
			report(ctx, owner, progressing(condition("Healthy", "Unknown", "Progressing", owner.GetGeneration())))
		},
		finish: func() {
			waitForRollouts(ctx, c.workloads...)
			report(ctx, owner, ready(c.workloads...))
		},
	}
}

// waitingHelmRelease runs the real helm upgrade --wait, with a migration. For a new image, a hook writes the Secret before the migration.
func waitingHelmRelease(ctx context.Context, c commit) waitingOwner {
	chart := newHelmFixture(ctx, c.namespace, c.namespace, fmt.Sprintf("webs=%d,hooked=%t", len(c.workloads), c.newImage))
	owner := fluxOwner(ctx, helmReleases, c.namespace, c.workloads...)
	var done <-chan error
	return waitingOwner{
		begin: func() {
			change(ctx, owner, withField("two", "spec", "values", "value"))
			report(ctx, owner, progressing())
			if c.newImage {
				done = chart.upgrade(ctx, "value=two,tag=two", "--wait")
				commit{workloads: c.workloads[:c.unready]}.blockedBy(ctx, v1alpha1.ReasonHelmInProgress)
				commit{workloads: c.workloads[c.unready:]}.blockedBy(ctx, v1alpha1.ReasonSyncInProgress)
			} else {
				done = chart.upgrade(ctx, "value=two", "--wait")
			}
			migration := client.ObjectKey{Namespace: c.namespace, Name: "migrate-2"}
			Eventually(func() error { return k8s.Get(ctx, migration, &batchv1.Job{}) }).WithContext(ctx).Should(Succeed())
		},
		apply: func() { chart.endMigration(ctx, 2, migrated) },
		finish: func() {
			helmSucceeds(ctx, done)
			report(ctx, owner, ready(c.workloads...))
		},
	}
}
