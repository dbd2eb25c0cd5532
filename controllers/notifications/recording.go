package notifications

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/report"
)

// settle records that an event is done with.
func (t *telling) settle(ctx context.Context, event notify.Event) error {
	t.untold = slices.DeleteFunc(t.untold, func(left notify.Event) bool { return left.ID == event.ID })
	t.state.unsee(event.ID)
	request := t.owners[event.ID]
	return t.write(ctx, request, t.state.record(request, t.notification.Name).Settle(event))
}

// keep records what could not be told, so that it is not lost with this manager, or when the request goes on.
func (t *telling) keep(ctx context.Context) error {
	for _, event := range t.untold {
		request := t.owners[event.ID]
		before := t.state.record(request, t.notification.Name)
		record, news := before.Defer(event)
		if !news {
			continue
		}
		if len(record.Pending) == len(before.Pending) {
			t.Metrics.Notified(t.notification.Spec.Format, report.MessageDropped)
			ctrl.LoggerFrom(ctx).Info("gave a message up", "request", request.Name, "workload", event.Workload.Name,
				"reason", "there are newer ones, and the request has no room for more")
		}
		if err := t.write(ctx, request, record); err != nil {
			return err
		}
		t.state.unsee(event.ID)
	}
	return nil
}

// write makes a record durable. Until that has succeeded it is remembered: what was told is not told again because the API
// server did not answer.
func (t *telling) write(ctx context.Context, request *v1alpha1.KickRequest, record notify.Record) error {
	t.state.remember(request.UID, record, false)
	text, err := record.Text()
	if err != nil {
		return err
	}
	// The UID keeps it off a later request of the same name.
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid": request.UID, "annotations": map[string]string{notify.AnnotationOf(t.notification.Name): text},
	}})
	if err != nil {
		return err
	}
	target := &v1alpha1.KickRequest{}
	target.Namespace, target.Name = request.Namespace, request.Name
	err = t.Client.Patch(ctx, target, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(v1alpha1.FieldManager))
	if err != nil && !queue.LostRace(err) { // A request that is gone has nothing to be recorded on.
		return fmt.Errorf("record on request %s what was told: %w", client.ObjectKeyFromObject(request), err)
	}
	t.state.remember(request.UID, record, true)
	return nil
}

// flush writes what could not be written before.
func (t *telling) flush(ctx context.Context) error {
	for uid, record := range t.state.unwritten() {
		if err := t.write(ctx, t.requests[uid], record); err != nil {
			return err
		}
	}
	return nil
}

func (t *telling) log(ctx context.Context, event notify.Event) logr.Logger {
	return ctrl.LoggerFrom(ctx).WithValues("request", event.Request, "workload", event.Workload.Name, "event", event.Type, "id", event.ID)
}
