package changes

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// How often KICK checks the record of a deleted source that only old Pods keep, or only the followers of a failed canary. The first check
// lists Pods, and the second reads caches.
const (
	oldPodsRecheckInterval   = time.Hour
	followersRecheckInterval = 10 * time.Second
)

// deleteRecordIfUnused keeps the record of a deleted source while any workload or one of its Pods refers to it. The source may be
// recreated, and so may a deleted policy.
func (c *Controller) deleteRecordIfUnused(ctx context.Context, key source.Key) (ctrl.Result, error) {
	if used, err := c.usedByWorkload(ctx, key); err != nil || used {
		return ctrl.Result{}, err
	}
	switch blocks, err := c.blocksFollowers(ctx, key); {
	case err != nil:
		return ctrl.Result{}, err
	case blocks:
		return ctrl.Result{RequeueAfter: followersRecheckInterval}, nil
	}
	switch used, err := c.usedByOldPod(ctx, key); {
	case err != nil:
		return ctrl.Result{}, err
	case used:
		return ctrl.Result{RequeueAfter: oldPodsRecheckInterval}, nil
	default:
		return ctrl.Result{}, c.Ledger.Delete(ctx, key)
	}
}

// usedByWorkload reports whether the Pod template or an annotation of a workload names a source.
func (c *Controller) usedByWorkload(ctx context.Context, key source.Key) (bool, error) {
	if consumed, err := c.Resolver.Workloads.HasConsumers(ctx, key.Namespace, key.Source); err != nil || consumed {
		return consumed, err
	}
	// A pattern keeps no record, because it may match a new name with every release.
	if literal, err := c.Resolver.Workloads.NamedInAnnotation(ctx, key.Namespace, key.Source); err != nil || literal {
		return literal, err
	}
	consumers, err := c.Resolver.AnnotationConsumers(ctx, key) // Only the policies know renamed annotations.
	return slices.ContainsFunc(consumers, func(consumer facts.Consumer) bool {
		literal, _ := consumer.Policy.NamedSources()
		return slices.Contains(literal, key.Source)
	}), err
}

// usedByOldPod reports whether a Pod of an older template names a source. It lists the Pods only of workloads that can have such Pods.
func (c *Controller) usedByOldPod(ctx context.Context, key source.Key) (bool, error) {
	workloads, err := c.Resolver.Workloads.InNamespace(ctx, key.Namespace)
	if err != nil {
		return false, err
	}
	usesSource := func(pod *corev1.Pod) bool {
		return slices.ContainsFunc(sourceref.Extract(&pod.Spec), func(r sourceref.Reference) bool { return r.Source == key.Source })
	}
	for _, w := range workloads {
		if !w.RolloutState().MayHaveOldPods() {
			continue
		}
		if used, err := c.Resolver.Workloads.Inspect(w).AnyPod(ctx, usesSource); err != nil || used {
			return used, err
		}
	}
	return false, nil
}
