package changes

import (
	"context"
	"slices"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

const (
	// maxBaselines bounds the work that a crash would repeat: about so many sources get their first record together.
	maxBaselines = 500
	// baselineReads is how many sources of one namespace are read at the same time.
	baselineReads = 8
)

// recordBaselines makes the first record of a source, and of all others in its namespace that have no record (their first read). New
// sources appear together, with a policy or a release. One by one, each would cost a ledger write and a check of its consumers.
func (c *Controller) recordBaselines(ctx context.Context, key source.Key) error {
	defer c.baselineLocks.Lock(key.Namespace)()
	if c.Ledger.Get(key) != nil {
		return nil // Another worker has included it.
	}
	first, _, err := c.read(ctx, key, nil)
	if first == nil {
		return err // The other sources would probably fail for the same reason.
	}
	others, err := c.otherUnrecordedSources(ctx, key)
	if err != nil {
		return err
	}
	read := make([]*sourcerecord.Record, len(others))
	inParallel(ctx, min(baselineReads, c.Workers), len(others), func(i int) {
		read[i], _, _ = c.read(ctx, others[i], nil) // An unreadable source reports its error in its own reconcile.
	})
	records := map[sourceref.Source]sourcerecord.Record{key.Source: *first}
	for i, record := range read {
		if record != nil {
			records[others[i].Source] = *record
		}
	}
	if err := c.Ledger.PutAll(ctx, key.Namespace, records); err != nil {
		return err
	}
	ctrl.LoggerFrom(ctx).Info("observed sources for the first time", "sources", len(records))
	c.EnqueueWith(queue.Background, 0, others...) // Each is delivered in its own reconcile.
	return nil
}

// otherUnrecordedSources lists the other sources of a namespace that a policy covers and that have no record.
func (c *Controller) otherUnrecordedSources(ctx context.Context, first source.Key) ([]source.Key, error) {
	policies, err := c.Resolver.Policies(ctx, first.Namespace)
	if err != nil {
		return nil, err
	}
	workloads, err := c.Resolver.Workloads.InNamespace(ctx, first.Namespace)
	if err != nil {
		return nil, err
	}
	var keys []source.Key
	for _, w := range workloads {
		effective := policy.EffectiveFor(policies, w.ForPolicy())
		if !effective.Managed() || len(keys) >= maxBaselines {
			continue
		}
		references, err := c.Resolver.References(ctx, w, effective)
		if err != nil {
			return nil, err
		}
		for _, reference := range references {
			key := source.Key{Namespace: first.Namespace, Source: reference.Source}
			if key == first || c.Ledger.Get(key) != nil || slices.Contains(keys, key) {
				continue
			}
			metadata, err := c.Resolver.Sources.Metadata(ctx, key)
			if err != nil {
				return nil, err
			}
			if metadata != nil && effective.IncludesSource(source.ForPolicy(reference, metadata)) {
				keys = append(keys, key)
			}
		}
	}
	return keys, nil
}
