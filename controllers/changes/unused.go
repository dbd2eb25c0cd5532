package changes

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// unusedRecheckInterval applies while only old Pods or a failed canary keep the record of a deleted source.
const unusedRecheckInterval = time.Hour

// deleteRecordIfUnused keeps the record of a deleted source while any workload or one of its Pods refers to it. The source may be
// recreated, and so may a deleted policy.
func (c *Controller) deleteRecordIfUnused(ctx context.Context, key source.Key) (ctrl.Result, error) {
	if used, err := c.usedByWorkload(ctx, key); err != nil || used {
		return ctrl.Result{}, err
	}
	switch used, err := c.usedByOldPod(ctx, key); {
	case err != nil:
		return ctrl.Result{}, err
	case used, c.blocksCopies(key):
		return ctrl.Result{RequeueAfter: unusedRecheckInterval}, nil
	default:
		return ctrl.Result{}, c.Ledger.Delete(ctx, key)
	}
}

// blocksCopies reports whether a canary has failed with the source, and another namespace still has one of its versions, or
// relies on that canary and may get the bad version later.
func (c *Controller) blocksCopies(key source.Key) bool {
	record := c.Ledger.Get(key)
	troubled := c.Ledger.Trials(key.Namespace).Of(key.Source).Where(func(trial v1alpha1.Trial) bool { return trial.Troubled })
	if record == nil || len(troubled) == 0 {
		return false
	}
	recovered := !slices.ContainsFunc(troubled, func(trial v1alpha1.Trial) bool { return trial.Result != v1alpha1.TrialPassed })
	shared := slices.ContainsFunc(troubled, func(trial v1alpha1.Trial) bool { return len(trial.SharedBy) > 0 })
	return slices.ContainsFunc(c.Ledger.Keys(), func(other source.Key) bool {
		copied := c.Ledger.Get(other)
		if other == key || other.Source != key.Source || copied == nil {
			return false
		}
		period, had := record.LastPeriodWith(copied.Fingerprint)
		if recovered { // It may have recovered only with a correction that the other namespace lacks.
			return had && troubled.FailedDuring(period)
		}
		mayFollow := shared && copied.ChangedAt.Before(record.ChangedAt)
		return mayFollow || had || slices.Equal(record.Fingerprint, copied.Fingerprint)
	})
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
	usesSource := func(pod corev1.Pod) bool {
		return slices.ContainsFunc(sourceref.Extract(&pod.Spec), func(r sourceref.Reference) bool { return r.Source == key.Source })
	}
	for _, w := range workloads {
		if !w.RolloutState().MayHaveOldPods() {
			continue
		}
		inspection := c.Resolver.Workloads.Inspect(w)
		if err := inspection.ListPods(ctx); err != nil {
			return false, err
		}
		if slices.ContainsFunc(inspection.Pods, usesSource) {
			return true, nil
		}
	}
	return false, nil
}
