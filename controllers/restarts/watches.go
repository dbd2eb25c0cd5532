package restarts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/wish"
)

type rule = queue.Rule[workload.Key]

// Loop describes the controller and its watches.
func (c *Controller) Loop() queue.Loop[workload.Key] {
	watches := slices.Concat(
		c.workloadRule().On(workload.Objects()...),
		rule{Keys: c.awaitingReleaseOf, Matters: appliedByHelm, SkipInitial: true}.On(workload.Objects()...),
		rule{Keys: targetOf, Matters: requestMatters, Seen: c.sawRequest, Creations: c.priorityOf}.On(&v1alpha1.KickRequest{}),
		queue.ForPolicies(c.inReachOf).On(c.Gatherer.Scopes.PolicyObjects()...),
	)
	for _, kind := range source.Kinds() {
		consumers := func(ctx context.Context, object client.Object) ([]workload.Key, error) {
			keys, err := c.concerned(ctx, source.KeyOf(kind, object))
			waiting, failure := c.awaiting(ctx, helm.Recorded(object.GetNamespace(), object.GetLabels()))
			return append(keys, waiting...), errors.Join(err, failure)
		}
		watches = append(watches, rule{Keys: consumers, Matters: sourceMatters, SkipInitial: true}.On(source.Metadata(kind))...)
	}
	return queue.Loop[workload.Key]{
		Name: "kickrequest", Workers: c.Workers, Reconciler: queue.RetryRaces(c.reconcile), Watches: watches, Waker: &c.Waker,
		LogValues: func(key workload.Key) []any { return []any{"workload", key.String(), "request", nameOf(key).String()} },
	}
}

// sourceMatters selects what policies tell sources by, and every write to a record of Helm.
func sourceMatters(before, after client.Object) bool {
	if helm.Recorded(after.GetNamespace(), after.GetLabels()) != (helm.ID{}) {
		return queue.Written(before, after)
	}
	return queue.Redescribed(before, after)
}

// stepBatch is how long the steps of a rollout are collected. Each decision lists the Pods, and a rollout has several steps for each Pod.
const stepBatch = 10 * time.Second

// workloadRule queues a workload when it changes. Most updates concern a rollout, which can wait for the restarts that are due.
func (c *Controller) workloadRule() rule {
	pace := func(before, after client.Object) priorityqueue.AddOpts {
		switch {
		case c.redirecting(after):
			return priorityqueue.AddOpts{}
		case c.isStep(before, after):
			return priorityqueue.AddOpts{Priority: new(queue.Low), After: stepBatch}
		default:
			return priorityqueue.AddOpts{Priority: new(queue.Low)}
		}
	}
	priority := func(object client.Object, initial bool) int {
		if initial && object.GetAnnotations()[wish.Annotation] == "" {
			return queue.Background
		}
		return queue.Normal
	}
	return rule{Keys: c.itself, Matters: queue.Written, Seen: c.sawWorkload, Creations: priority, Updates: pace}
}

// redirecting reports whether a manual restart is moving from a workload to its request. Each step is an update of the workload.
func (c *Controller) redirecting(object client.Object) bool {
	w, _ := workload.Of(object)
	present, _ := c.latest(context.Background(), w.Key)
	asked := present != nil && justAsked(present)
	return asked || object.GetAnnotations()[wish.Annotation] != ""
}

func justAsked(present *v1alpha1.KickRequest) bool {
	return present.Spec.Manual != nil && present.Status.ObservedGeneration < present.Generation
}

// priorityOf ranks a request that the watch shows for the first time. Thousands may be waiting for a window when the leader changes.
func (c *Controller) priorityOf(object client.Object, initial bool) int {
	seen := object.(*v1alpha1.KickRequest)
	switch phase := seen.Status.Phase; {
	case justAsked(seen), stored.Restarting(&seen.Status), stored.StageOf(&seen.Status) == stored.Collecting:
		return queue.Normal
	case !initial:
		return int(c.memory.recall(keyOf(seen)).createdWith)
	case phase == "", phase.Terminal():
		return queue.Background
	default:
		return queue.Low
	}
}

// isStep reports whether an update only takes a rollout further without completing it. KICK's own stamp is the first such step.
// The controller's first answer to somebody else's change is no step: an autoscaler could otherwise keep KICK from ever seeing that answer.
func (c *Controller) isStep(before, after client.Object) bool {
	old, _ := workload.Of(before)
	current, _ := workload.Of(after)
	switch {
	case current.Rollout().Complete, workload.Redescribed(before, after):
		return false
	case old.Stamp() != current.Stamp(), old.Unseen():
		present, _ := c.latest(context.Background(), current.Key)
		if present == nil || !stored.Restarting(&present.Status) {
			return false
		}
		return present.Status.CurrentRollout != nil && present.Status.CurrentRollout.Stamp == current.Stamp()
	default:
		return old.Generation() == current.Generation() && !old.Rollout().Complete
	}
}

// itself includes the workload whose template this one runs, which KICK must not restart meanwhile, and its own Flagger primary.
func (c *Controller) itself(ctx context.Context, object client.Object) ([]workload.Key, error) {
	w, _ := workload.Of(object)
	if lender, has := w.Lender(); has {
		return []workload.Key{w.Key, lender}, nil
	}
	return c.andPrimaries(ctx, w.Key)
}

// andPrimaries adds the Flagger primaries of some workloads, because a primary has the declarations and the owner of its target.
func (c *Controller) andPrimaries(ctx context.Context, targets ...workload.Key) ([]workload.Key, error) {
	keys := slices.Clone(targets)
	for _, target := range targets {
		primary, err := c.workloads.Primary(ctx, target)
		if err != nil {
			return keys, err
		}
		if primary != nil {
			keys = append(keys, primary.Key)
		}
	}
	return keys, nil
}

// WakeOwned queues the workloads that an object of Argo CD or Flux lists. At a start all objects appear, and may list every workload.
func (c *Controller) WakeOwned(ctx context.Context, listed []workload.Key, appeared bool) {
	keys, err := c.andPrimaries(ctx, listed...)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot find the Flagger primaries of an owner's workloads")
	}
	priority := queue.Normal
	if appeared {
		priority = queue.Background
	}
	c.WakeWith(priority, 0, keys...)
}

func targetOf(_ context.Context, object client.Object) ([]workload.Key, error) {
	return []workload.Key{keyOf(object.(*v1alpha1.KickRequest))}, nil
}

func (c *Controller) inReachOf(ctx context.Context, object client.Object) ([]workload.Key, error) {
	return keysOf(c.workloads.InNamespace(ctx, facts.Reach(object)))
}

func keysOf(workloads []*workload.Workload, err error) ([]workload.Key, error) {
	keys := make([]workload.Key, len(workloads))
	for i, w := range workloads {
		keys[i] = w.Key
	}
	return keys, err
}

func (c *Controller) sawWorkload(object client.Object, _ bool) {
	w, _ := workload.Of(object)
	c.memory.update(w.Key, func(r *remembered) { r.sighting = r.sighting.Next(w, c.Gatherer.Local.Now()) })
}

// requestMatters ignores KICK's own status writes, with one exception. The news of an owner or a release misses a request until the
// cache shows it waiting, so the start of such a wait counts.
func requestMatters(before, after client.Object) bool {
	orphaned := len(before.GetOwnerReferences()) != len(after.GetOwnerReferences())
	return queue.Respecified(before, after) || orphaned || !awaitsOwner(before) && awaitsOwner(after) ||
		!awaitsHelm(before) && awaitsHelm(after)
}

func awaitsHelm(object client.Object) bool {
	_, waits := stored.ReleaseWait(&object.(*v1alpha1.KickRequest).Status)
	return waits
}

// appliedByHelm reports whether Helm has changed a workload. That shows the other workloads of the release that its hooks have ended.
func appliedByHelm(before, after client.Object) bool {
	old, _ := workload.Of(before)
	current, _ := workload.Of(after)
	return current.AppliedByHelm().After(old.AppliedByHelm())
}

func (c *Controller) awaitingReleaseOf(ctx context.Context, object client.Object) ([]workload.Key, error) {
	return c.awaiting(ctx, helm.Owning(object))
}

// awaiting lists the workloads that wait for a Helm release. They may be in any namespace.
func (c *Controller) awaiting(ctx context.Context, release helm.ID) (keys []workload.Key, err error) {
	if release == (helm.ID{}) {
		return nil, nil
	}
	var list v1alpha1.KickRequestList
	if err := c.Client.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list the requests that wait for Helm: %w", err)
	}
	for i := range list.Items {
		if !awaitsHelm(&list.Items[i]) {
			continue
		}
		w, err := c.workloads.Cached(ctx, keyOf(&list.Items[i]))
		if err != nil {
			return keys, err
		}
		if w != nil && slices.Contains(helm.Storages(w.Object()), release) {
			keys = append(keys, w.Key)
		}
	}
	return keys, nil
}

func awaitsOwner(object client.Object) bool {
	phase := object.(*v1alpha1.KickRequest).Status.Phase
	return phase == v1alpha1.PhaseWaitingForOwner || phase == v1alpha1.PhaseWaitingForApplicationSync
}

// WakeWaitingForOwners queues every workload that waits for Argo CD or Flux.
func (c *Controller) WakeWaitingForOwners(ctx context.Context) {
	var list v1alpha1.KickRequestList
	if err := c.Client.List(ctx, &list); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the KickRequests that wait for Argo CD or Flux")
	}
	for i := range list.Items {
		if awaitsOwner(&list.Items[i]) {
			c.Wake(keyOf(&list.Items[i]))
		}
	}
}

// concerned lists the workloads that consume a source, and those whose honoured annotations name it.
func (c *Controller) concerned(ctx context.Context, key source.Key) ([]workload.Key, error) {
	consumers, err := c.workloads.Consumers(ctx, key.Namespace, key.Source)
	listers, failure := c.Gatherer.Scopes.Listers(ctx, key)
	for _, lister := range listers {
		consumers = append(consumers, lister.Workload)
	}
	return keysOf(consumers, errors.Join(err, failure))
}

// WakeConsumers queues every workload that consumes a source.
func (c *Controller) WakeConsumers(ctx context.Context, key source.Key) {
	keys, err := c.concerned(ctx, key)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot find the workloads that use a Secret or ConfigMap", "source", key.String())
	}
	c.Wake(keys...)
}

// WakeUnaware queues the consumers of a source whose request does not show its change yet. Thousands of others may wait for a window.
func (c *Controller) WakeUnaware(ctx context.Context, key source.Key, changedAt time.Time) {
	keys, _ := c.concerned(ctx, key) // Each consumer has its background check too.
	c.Wake(slices.DeleteFunc(keys, func(consumer workload.Key) bool {
		present, _ := c.latest(ctx, consumer)
		shown := present != nil && present.Status.LatestObservedDependencyChange != nil
		return shown && !present.Status.LatestObservedDependencyChange.Time.Before(changedAt)
	})...)
}

// WakeUnder queues every workload whose Pods a budget selects.
func (c *Controller) WakeUnder(namespace string, budget disruption.Budget) {
	workloads, err := c.workloads.InNamespace(context.Background(), namespace)
	if err != nil {
		ctrl.Log.Error(err, "cannot find the workloads under a PodDisruptionBudget", "namespace", namespace, "budget", budget.Name)
	}
	for _, w := range workloads {
		if budget.Selector.Matches(w.PodLabels()) {
			c.Wake(w.Key)
		}
	}
}

// ReserveForDegraded puts the consumers of a change in line that have lost Pods. Judging them takes longer, and healthy consumers
// would take the slots meanwhile. The caller has to wake the returned workloads.
func (c *Controller) ReserveForDegraded(consumers []facts.Consumer) (reserved []workload.Key) {
	for _, consumer := range consumers {
		if key := consumer.Workload.Key; consumer.Workload.Rollout().Degraded() {
			claim := gate.ClaimOf(key.Namespace, consumer.Scope, nil, false)
			claim.Urgent = true
			c.slots.reserve(key, claim)
			reserved = append(reserved, key)
		}
	}
	return reserved
}
