package main

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/report"
)

// cluster is the client by which the benchmark creates and changes objects.
type cluster struct {
	client.Client
	// revision numbers the values that sources are changed to.
	revision atomic.Int64
}

// create makes objects, batch by batch.
func (c *cluster) create(ctx context.Context, batches ...[]client.Object) error {
	for _, batch := range batches {
		err := parallel(ctx, len(batch), func(i int) error { return c.Create(ctx, batch[i]) })
		if err != nil {
			return fmt.Errorf("load the shape: %w", err)
		}
	}
	return nil
}

// patch formats a merge patch and applies it to the object.
func (c *cluster) patch(ctx context.Context, object client.Object, format string, values ...any) error {
	if err := c.Patch(ctx, object, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, values...))); err != nil {
		return fmt.Errorf("patch %T %s: %w", object, client.ObjectKeyFromObject(object), err)
	}
	return nil
}

// changeShared gives the shared ConfigMap a new value and returns the time of the API server's answer.
func (c *cluster) changeShared(ctx context.Context) (time.Time, error) {
	err := c.patch(ctx, configMap(sharedNamespace, sharedName, 0), `{"data":{"value":"%d"}}`, c.revision.Add(1))
	return time.Now(), err
}

// change gives the Secrets a new value and returns the time of the API server's first answer.
func (c *cluster) change(ctx context.Context, keys ...client.ObjectKey) (time.Time, error) {
	answered := make([]time.Time, len(keys))
	err := parallel(ctx, len(keys), func(i int) error {
		err := c.patch(ctx, secret(keys[i].Namespace, keys[i].Name, 0), `{"stringData":{"value":"%d"}}`, c.revision.Add(1))
		answered[i] = time.Now()
		return err
	})
	if err != nil {
		return time.Time{}, fmt.Errorf("change Secrets: %w", err)
	}
	return slices.MinFunc(answered, time.Time.Compare), nil
}

// longWaitsSince counts the restarts that KICK has reported as delayed.
func (c *cluster) longWaitsSince(ctx context.Context, since time.Time) (int, error) {
	var events corev1.EventList
	if err := c.List(ctx, &events, client.MatchingFields{"reason": report.EventKickDelayed}); err != nil {
		return 0, fmt.Errorf("list the events: %w", err)
	}
	return len(slices.DeleteFunc(events.Items, func(event corev1.Event) bool { return event.EventTime.Time.Before(since) })), nil
}
