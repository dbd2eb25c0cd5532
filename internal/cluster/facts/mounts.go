package facts

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Mounts serves the statuses of the Secrets Store CSI driver.
type Mounts interface {
	In(ctx context.Context, namespace string) (csi.Report, error)
}

// mounted is what a gathering knows of the classes that its workload follows.
type mounted struct {
	classes []deps.Reference
	report  csi.Report
}

// followed returns the classes whose rotations restart a workload.
func followed(w *workload.Workload, scope policy.Scope) []deps.Reference {
	if !scope.FollowsCSI() {
		return nil
	}
	return slices.DeleteFunc(w.Classes(), func(class deps.Reference) bool { return !scope.FollowsClass(class.Name) })
}

// observeMounts takes the statuses of the classes.
func (g *Gathering) observeMounts(ctx context.Context) (err error) {
	m := &g.mounted
	if m.classes, g.Facts.Mounts = followed(g.Workload, g.Facts.Scope), nil; len(m.classes) == 0 {
		return nil
	}
	if m.report, err = g.Mounts.In(ctx, g.Facts.Namespace); err != nil {
		return err
	}
	g.Facts.References = slices.Concat(g.Facts.References, m.classes)
	g.checkMounts()
	return nil
}

// rotationsNeedPods reports whether the changes of the workload depend on its Pods. Only the Pods tell whose a status of the driver is.
func (g *Gathering) rotationsNeedPods() bool {
	if len(g.mounted.classes) == 0 {
		return false
	}
	return g.Request != nil || g.mounted.report.Rotated(g.mounted.classes)
}

// checkMounts enters the rotations among the changes, and marks the Pods that they concern.
func (g *Gathering) checkMounts() {
	m, pods := &g.mounted, g.inspection.Listed
	g.Facts.Mounts = nil
	for _, class := range m.classes {
		found := csi.Judge(class, mounting(g.Workload, pods, g.Request), m.report)
		g.Facts.Mounts, g.Facts.Pods = append(g.Facts.Mounts, found), found.Mark(g.Facts.Pods, pods)
		if delete(g.Facts.Changes, class.Source); !found.ChangedAt.IsZero() {
			g.Facts.Changes[class.Source] = found.ChangedAt
		}
	}
}

func mounting(w *workload.Workload, pods []corev1.Pod, request *v1alpha1.KickRequestStatus) csi.Workload {
	state := w.Rollout()
	return csi.Workload{Pods: pods, Request: request, Stamp: w.Stamp(), Replaced: state.Complete && !state.Partial && !state.OnDelete}
}

// observeSynced notes the synced Secrets that have earlier content again.
func (g *Gathering) observeSynced(ctx context.Context) error {
	g.Facts.Reverts = map[deps.Source]observation.Revert{}
	for name, spans := range g.Facts.Returned {
		if len(spans) == 0 {
			continue
		}
		key := source.Key{Namespace: g.Facts.Namespace, Source: name}
		metadata, err := g.Scopes.Sources.Metadata(ctx, key)
		if err != nil {
			return err
		}
		record := g.Scopes.Records.Get(key)
		if metadata == nil || !observation.Synced(metadata.Labels) || record == nil {
			continue
		}
		if revert, reverted := record.Revert(); reverted {
			revert.At = g.Facts.Changes[name] // Keys that the workload does not read prolong no wait.
			g.Facts.Reverts[name] = revert
		}
	}
	return nil
}

// sharedClass returns the workloads that could be the canaries of a rotation. It lists the Pods of each.
func (g *Gathering) sharedClass(ctx context.Context, own csi.Finding, around *neighbourhood) (shared canary.Shared, err error) {
	workloads, err := g.Scopes.Workloads.InNamespace(ctx, g.Facts.Namespace)
	if err != nil {
		return shared, err
	}
	for _, w := range workloads {
		consumer := Consumer{Workload: w, Scope: policy.ScopeOf(around.policies, w.Described())}
		mounts := csi.Among(followed(w, consumer.Scope), own.Class.Name)
		if !mounts || w.Object().GetDeletionTimestamp() != nil || consumer.Scope.Canaries() == 0 && !w.Canary() {
			continue
		}
		peer := consumer.Peer()
		peer.Reference, peer.ChangedAt = own.Class, own.ChangedAt
		if peer.Request, err = around.requests(ctx, w.Key); err != nil {
			return shared, err
		}
		if w.Key != g.Workload.Key {
			if err := g.datePeer(ctx, own, w, &peer); err != nil {
				return shared, err
			}
		}
		if peer.Releasing, err = g.releasing(ctx, consumer, peer.Request); err != nil {
			return shared, err
		}
		shared.Consumers = append(shared.Consumers, peer)
	}
	return shared, nil
}

// datePeer gives a peer its own date of a rotation.
func (g *Gathering) datePeer(ctx context.Context, own csi.Finding, w *workload.Workload, peer *canary.Consumer) error {
	inspection := g.Scopes.Workloads.Inspect(w)
	if err := inspection.ListPods(ctx); err != nil {
		return err
	}
	var request *v1alpha1.KickRequestStatus
	if peer.Request != nil {
		request = &peer.Request.Status
	}
	part := own.PartOf(csi.Judge(own.Class, mounting(w, inspection.Listed, request), g.mounted.report), g.Now())
	if peer.OwnDate = part.Date; part.Date.IsZero() {
		peer.ChangedAt = part.Date
	}
	if peer.Request == nil && part.Due {
		peer.Request = &v1alpha1.KickRequest{} // It is about to get one.
	}
	g.ExpectsUntil = instant.Earliest(g.ExpectsUntil, part.Until)
	return nil
}
