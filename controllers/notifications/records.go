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

// finish records that an event was delivered or dropped.
func (d *delivery) finish(ctx context.Context, event notify.Event) error {
	d.unsent = slices.DeleteFunc(d.unsent, func(unsent notify.Event) bool { return unsent.ID == event.ID })
	d.state.removeCompletion(event.ID)
	request := d.owners[event.ID]
	return d.writeRecord(ctx, request, d.state.record(request, d.notification.Name).Finish(event))
}

// storePending stores the unsent events on their requests, so that they survive a restart of the manager and a reopening of the request.
func (d *delivery) storePending(ctx context.Context) error {
	for _, event := range d.unsent {
		request := d.owners[event.ID]
		before := d.state.record(request, d.notification.Name)
		record, changed := before.AddPending(event, d.notification.Spec.Format)
		if !changed {
			continue
		}
		for range len(before.Pending) + 1 - len(record.Pending) {
			d.Metrics.RecordNotification(d.notification.Spec.Format, report.MessageDropped)
			ctrl.LoggerFrom(ctx).Error(nil, "dropped a message", "request", request.Name, "workload", event.Workload.Name,
				"reason", "the KickRequest has too many undelivered messages, and KICK keeps the newer ones")
		}
		if err := d.writeRecord(ctx, request, record); err != nil {
			return err
		}
		d.state.removeCompletion(event.ID)
	}
	return nil
}

// writeRecord stores a record on its request. The record is also kept in memory, so that a failed write does not repeat a message.
func (d *delivery) writeRecord(ctx context.Context, request *v1alpha1.KickRequest, record notify.Record) error {
	d.state.records[request.UID] = cachedRecord{Record: record}
	text, err := record.Text()
	if err != nil {
		return err
	}
	// The UID keeps the patch from being applied to a recreated request.
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid": request.UID, "annotations": map[string]string{notify.AnnotationOf(d.notification.Name): text},
	}})
	if err != nil {
		return err
	}
	target := &v1alpha1.KickRequest{Namespace: request.Namespace, Name: request.Name}
	err = d.Client.Patch(ctx, target, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(v1alpha1.FieldManager))
	if err != nil && !queue.IsWriteConflict(err) { // A deleted request needs no record.
		return fmt.Errorf("record the deliveries on request %s: %w", client.ObjectKeyFromObject(request), err)
	}
	d.state.records[request.UID] = cachedRecord{Record: record, written: true}
	return nil
}

// retryWrites retries the failed writes of records.
func (d *delivery) retryWrites(ctx context.Context) error {
	for uid, cached := range d.state.records {
		if cached.written {
			continue
		}
		if err := d.writeRecord(ctx, d.requests[uid], cached.Record); err != nil {
			return err
		}
	}
	return nil
}

func (d *delivery) log(ctx context.Context, event notify.Event) logr.Logger {
	return ctrl.LoggerFrom(ctx).WithValues("request", event.Request, "workload", event.Workload.Name, "event", event.Type, "id", event.ID)
}
