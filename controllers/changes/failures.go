package changes

import (
	"context"
	"errors"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// deliveryError says which consumers of a change have not got their requests.
type deliveryError struct {
	error
	byWorkload map[workload.Key]error
}

func newDeliveryError(all error, consumers []facts.Consumer, errs []error) error {
	failed := &deliveryError{error: all, byWorkload: map[workload.Key]error{}}
	for i, err := range errs {
		if err != nil {
			failed.byWorkload[consumers[i].Workload.Key] = err
		}
	}
	return failed
}

func (e *deliveryError) Unwrap() error { return e.error }

// Failures lists the workloads that wait for a source which KICK has not been able to process. A failure without a workload concerns the
// ledger.
func (c *Controller) Failures(ctx context.Context) (failures []health.Failure) {
	for key, work := range c.unfinished.Overdue() {
		what := "process " + key.AnnotationEntry()
		consumers := c.consumersOf(ctx, key)
		if len(consumers) == 0 && work.Err != nil {
			failures = append(failures, health.NewFailure(workload.Key{Namespace: c.scopeOf(key)}, work.Since, what, work.Err))
		}
		delivery, partlyDelivered := errors.AsType[*deliveryError](work.Err)
		for _, consumer := range consumers {
			target := consumer.Workload.Key
			switch {
			case !partlyDelivered:
				failures = append(failures, health.NewFailure(target, work.Since, what, work.Err))
			case delivery.byWorkload[target] != nil:
				failures = append(failures, health.NewFailure(target, work.Since, what, delivery.byWorkload[target]))
			}
		}
	}
	return failures
}

// consumersOf returns the managed consumers of a source, as far as the caches show them.
func (c *Controller) consumersOf(ctx context.Context, key source.Key) []facts.Consumer {
	if !source.IsKind(key.Kind) {
		return nil
	}
	metadata, _ := c.Resolver.Sources.Metadata(ctx, key)
	if metadata == nil {
		return nil
	}
	consumers, _ := c.Resolver.Consumers(ctx, key, metadata)
	return consumers
}

// scopeOf returns the namespace that a key concerns. It is empty for KICK's own objects, which concern all namespaces.
func (c *Controller) scopeOf(key source.Key) string {
	if key.Namespace == c.Resolver.OwnNamespace {
		return ""
	}
	return key.Namespace
}
