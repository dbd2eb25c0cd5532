package webhooks

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// stampHistory says where the new stamp of an update has appeared before.
type stampHistory struct {
	// revisionStamps holds the stamps in the revisions of the workload.
	revisionStamps []string
	// overwrittenBy is KICK's latest stamp if KICK has overwritten the value on this workload, and empty otherwise.
	overwrittenBy string
	// reappliesManifest is true if the field manager that writes an overwritten value does not need that value.
	reappliesManifest bool
	// writtenByKICK is true if KICK has restarted some workload with the value. It is looked up only for an update with a new template.
	writtenByKICK bool
}

// decodeOldWorkload decodes the whole workload as it was before the update.
func (g *guard) decodeOldWorkload(request admission.Request) (*workload.Workload, error) {
	object, _ := workload.NewObject(v1alpha1.WorkloadKind(request.Kind.Kind)) // review has checked the kind.
	if err := g.decoder.DecodeRaw(request.OldObject, object); err != nil {
		return nil, fmt.Errorf("decode the old object: %w", err)
	}
	object.SetNamespace(request.Namespace)
	old, _ := workload.Of(object)
	return old, nil
}

// readStampHistory looks up where the new stamp has appeared before. Most values need only the list of revisions.
func (g *guard) readStampHistory(ctx context.Context, request admission.Request, change *stampChange) (history stampHistory, err error) {
	old, err := g.decodeOldWorkload(request)
	if err != nil {
		return history, err
	}
	history.revisionStamps, err = g.resolver.Workloads.Inspect(old).RevisionStamps(ctx, string(change.field))
	if err != nil || change.field != workload.RestartedAt {
		return history, err
	}
	history.reappliesManifest = change.reappliesManifest(old.RolloutState().Complete)
	record := restartannotation.OverwrittenFrom(old.Object().GetAnnotations())
	mayKeep := history.reappliesManifest && record.By == old.Stamp() && !change.templateChanged()
	if slices.Contains(history.revisionStamps, change.stamp) && !mayKeep {
		return history, nil
	}
	if record.Has(change.stamp) {
		key, err := g.ledger.Key(ctx)
		if err != nil {
			return history, err
		}
		if record.Verify(key.Secret, old.Key.String()) {
			history.overwrittenBy = record.By
			return history, nil
		}
	}
	if at, hasKICKFormat := workload.ParseOwnStamp(change.stamp); hasKICKFormat && change.templateChanged() {
		history.writtenByKICK, err = g.writtenByKICK(ctx, request.Namespace, change.stamp, at)
	}
	return history, err
}

// writtenByKICK reports whether KICK wrote a stamp: some workload still has the stamp from KICK, or a request in the namespace records it.
func (g *guard) writtenByKICK(ctx context.Context, namespace, stamp string, at time.Time) (bool, error) {
	workloads, err := withoutArgoRollouts(g.resolver.Workloads).InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(workloads, func(w *workload.Workload) bool { return w.Stamp() == stamp && w.HasOwnStamp() }) {
		return true, nil
	}
	var requests v1alpha1.KickRequestList // A replica that is not the leader has no cache of requests.
	if err := g.resolver.Workloads.Live.List(ctx, &requests, client.InNamespace(namespace)); err != nil {
		return false, fmt.Errorf("list the requests of namespace %s: %w", namespace, err)
	}
	startedAtStamp := func(restart v1alpha1.RestartRecord) bool {
		return restart.StartedAt.Time.Equal(at.Truncate(time.Microsecond))
	}
	return slices.ContainsFunc(requests.Items, func(r v1alpha1.KickRequest) bool {
		isCurrent := r.Status.CurrentRollout != nil && r.Status.CurrentRollout.Stamp == stamp
		return isCurrent || slices.ContainsFunc(r.Status.History, startedAtStamp)
	}), nil
}
