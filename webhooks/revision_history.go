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

// stampHistory is what is known of a written value from before the write.
type stampHistory struct {
	// revisionStamps holds the values that revisions of the workload carry.
	revisionStamps []string
	// overwrittenBy is KICK's latest stamp if KICK has overwritten the value on this workload, and empty otherwise.
	overwrittenBy string
	// reappliesManifest is true if the writer of a displaced value can do without it.
	reappliesManifest bool
	// writtenByKICK is true if KICK has stamped some workload with the value. It is looked up only for a write with a new template.
	writtenByKICK bool
}

// decodeOldWorkload decodes the whole workload as it was before the write.
func (g *guard) decodeOldWorkload(request admission.Request) (*workload.Workload, error) {
	object, _ := workload.NewObject(v1alpha1.WorkloadKind(request.Kind.Kind)) // review knows the kind.
	if err := g.decoder.DecodeRaw(request.OldObject, object); err != nil {
		return nil, fmt.Errorf("decode the old object: %w", err)
	}
	object.SetNamespace(request.Namespace)
	old, _ := workload.Of(object)
	return old, nil
}

// readStampHistory looks up the past of the value that a write brings. Most values need only the list of revisions.
func (g *guard) readStampHistory(ctx context.Context, request admission.Request, change *stampChange) (known stampHistory, err error) {
	old, err := g.decodeOldWorkload(request)
	if err != nil {
		return known, err
	}
	known.revisionStamps, err = g.resolver.Workloads.Inspect(old).RevisionStamps(ctx, string(change.field))
	if err != nil || change.field != workload.RestartedAt {
		return known, err
	}
	known.reappliesManifest = change.reappliesManifest(old.RolloutState().Complete)
	record := restartannotation.OverwrittenFrom(old.Object().GetAnnotations())
	mayKeep := known.reappliesManifest && record.By == old.Stamp() && !change.templateChanged()
	if slices.Contains(known.revisionStamps, change.stamp) && !mayKeep {
		return known, nil
	}
	if record.Has(change.stamp) {
		key, err := g.ledger.Key(ctx)
		if err != nil {
			return known, err
		}
		if record.Verify(key.Secret, old.Key.String()) {
			known.overwrittenBy = record.By
			return known, nil
		}
	}
	if at, hasKICKFormat := workload.StampTime(change.stamp); hasKICKFormat && change.templateChanged() {
		known.writtenByKICK, err = g.writtenByKICK(ctx, request.Namespace, change.stamp, at)
	}
	return known, err
}

// writtenByKICK reports whether KICK wrote a stamp: any workload still has it from KICK, or a request of the namespace remembers it.
func (g *guard) writtenByKICK(ctx context.Context, namespace, stamp string, at time.Time) (bool, error) {
	workloads, err := withoutArgoRollouts(g.resolver.Workloads).InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(workloads, func(w *workload.Workload) bool { return w.Stamp() == stamp && w.HasOwnStamp() }) {
		return true, nil
	}
	var requests v1alpha1.KickRequestList // A replica that does not lead has no cache of requests.
	if err := g.resolver.Workloads.Live.List(ctx, &requests, client.InNamespace(namespace)); err != nil {
		return false, fmt.Errorf("list the requests of namespace %s: %w", namespace, err)
	}
	startedAtStamp := func(restart v1alpha1.RestartRecord) bool {
		return restart.StartedAt.Time.Equal(at.Truncate(time.Microsecond))
	}
	return slices.ContainsFunc(requests.Items, func(r v1alpha1.KickRequest) bool {
		return r.Status.CurrentRollout != nil && r.Status.CurrentRollout.Stamp == stamp || slices.ContainsFunc(r.Status.History, startedAtStamp)
	}), nil
}
