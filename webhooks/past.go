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
	"github.com/kick-dev/kick/internal/core/displaced"
)

// past is what is known of a written value from before the write.
type past struct {
	// history holds the values that revisions of the workload carry.
	history []string
	// displacedBy is KICK's latest stamp if KICK has overwritten the value on this workload, and empty otherwise.
	displacedBy string
	// reapplies is true if the writer of a displaced value can do without it.
	reapplies bool
	// issued is true if KICK has stamped some workload with the value. It is looked up only for a write with a new template.
	issued bool
}

// stored decodes the whole workload as it was before the write.
func (g *guard) stored(request admission.Request) (*workload.Workload, error) {
	object, _ := workload.NewObject(v1alpha1.WorkloadKind(request.Kind.Kind)) // review knows the kind.
	if err := g.decoder.DecodeRaw(request.OldObject, object); err != nil {
		return nil, fmt.Errorf("decode the old object: %w", err)
	}
	object.SetNamespace(request.Namespace)
	old, _ := workload.Of(object)
	return old, nil
}

// recall looks up the past of the value that a write brings. Most values need only the list of revisions.
func (g *guard) recall(ctx context.Context, request admission.Request, change *edit) (known past, err error) {
	old, err := g.stored(request)
	if err != nil {
		return known, err
	}
	known.history, err = g.scopes.Workloads.Inspect(old).Stamps(ctx, string(change.place))
	if err != nil || change.place != workload.RestartedAt {
		return known, err
	}
	known.reapplies = change.reapplies(old.Rollout().Complete)
	record := displaced.In(old.Object().GetAnnotations())
	mayKeep := known.reapplies && record.By == old.Stamp() && !change.rolls()
	if slices.Contains(known.history, change.stamp) && !mayKeep {
		return known, nil
	}
	if record.Has(change.stamp) {
		key, err := g.ledger.Key(ctx)
		if err != nil {
			return known, err
		}
		if record.Genuine(key.Secret, old.Key.String()) {
			known.displacedBy = record.By
			return known, nil
		}
	}
	if at, likeOwn := workload.StampTime(change.stamp); likeOwn && change.rolls() {
		known.issued, err = g.issued(ctx, request.Namespace, change.stamp, at)
	}
	return known, err
}

// issued reports whether KICK wrote a stamp: any workload still has it from KICK, or a request of the namespace remembers it.
func (g *guard) issued(ctx context.Context, namespace, stamp string, at time.Time) (bool, error) {
	workloads, err := withoutRollouts(g.scopes.Workloads).InNamespace(ctx, metav1.NamespaceAll)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(workloads, func(w *workload.Workload) bool { return w.Stamp() == stamp && w.OwnStamp() }) {
		return true, nil
	}
	var requests v1alpha1.KickRequestList // A replica that does not lead has no cache of requests.
	if err := g.scopes.Workloads.Live.List(ctx, &requests, client.InNamespace(namespace)); err != nil {
		return false, fmt.Errorf("list the requests of namespace %s: %w", namespace, err)
	}
	began := func(restart v1alpha1.RestartRecord) bool {
		return restart.StartedAt.Time.Equal(at.Truncate(time.Microsecond))
	}
	return slices.ContainsFunc(requests.Items, func(r v1alpha1.KickRequest) bool {
		return r.Status.CurrentRollout != nil && r.Status.CurrentRollout.Stamp == stamp || slices.ContainsFunc(r.Status.History, began)
	}), nil
}
