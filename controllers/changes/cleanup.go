package changes

import (
	"context"
	"errors"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/canary"
)

// namespaceKind is the kind in the key of a namespace whose ledger may hold something that is no longer needed.
const namespaceKind v1alpha1.SourceKind = "Namespace"

// cleanupDelay lets workloads that are deleted together share one cleanup.
const cleanupDelay = time.Second

func cleanupKey(namespace string) source.Key {
	return source.Key{Namespace: namespace, Kind: namespaceKind, Name: namespace}
}

// EnqueueCleanup queues a namespace that has lost a workload. The workload's last template does not name all that it has kept in the
// ledger: its old Pods and its annotations may have named other sources.
func (c *Controller) EnqueueCleanup(namespace string) {
	c.EnqueueWith(queue.Background, cleanupDelay, cleanupKey(namespace))
}

// enqueueLeftovers queues what a new leader does not find by reconciling the sources on record: empty ledgers, and the namespaces that may
// have work for deleteIfNoWorkloads.
func (c *Controller) enqueueLeftovers() {
	namespaces := c.Ledger.TrialNamespaces()
	if c.Resolver.WithoutSecrets {
		namespaces = c.Ledger.Namespaces()
	}
	var keys []source.Key
	for _, namespace := range namespaces {
		keys = append(keys, cleanupKey(namespace))
	}
	keys = c.Resolver.FilterWatched(keys)
	for _, name := range c.Ledger.EmptyLedgers() {
		keys = append(keys, source.Key{Namespace: c.Resolver.OwnNamespace, Kind: ledgerKind, Name: name})
	}
	c.EnqueueWith(queue.Background, 0, keys...)
}

// cleanUp queues the deleted sources of a namespace, whose own reconciles decide about their records.
func (c *Controller) cleanUp(ctx context.Context, namespace string) error {
	var forbidden []source.Key
	for _, key := range c.Ledger.KeysIn(namespace) {
		switch metadata, err := c.Resolver.Sources.Metadata(ctx, key); {
		case err != nil:
			return err
		case c.Resolver.Sources.Forbidden(key):
			forbidden = append(forbidden, key)
		case metadata == nil:
			c.EnqueueWith(queue.Background, 0, key)
		}
	}
	return c.deleteIfNoWorkloads(ctx, namespace, forbidden)
}

// deleteIfNoWorkloads deletes what no deletion of a source removes, once a namespace has no workloads: the records of Secrets that KICK
// may not watch, and the trials without a record, such as those of a SecretProviderClass.
func (c *Controller) deleteIfNoWorkloads(ctx context.Context, namespace string, forbidden []source.Key) error {
	workloads, err := c.Resolver.Workloads.InNamespace(ctx, namespace)
	if err != nil || len(workloads) > 0 {
		return err
	}
	if err := c.Ledger.LoadUnknownTrials(ctx, namespace); err != nil {
		return err
	}
	for _, key := range forbidden {
		// KICK cannot see the followers' copies, so a shared failure stays until KICK follows Secrets again.
		if !c.Ledger.Trials(namespace).Of(key.Source).Troubled().AnyShared() {
			err = errors.Join(err, c.Ledger.Delete(ctx, key))
		}
	}
	hasRecord := func(trial v1alpha1.Trial) bool {
		return c.Ledger.Get(source.Key{Namespace: namespace, Source: canary.SourceOf(trial)}) != nil
	}
	return errors.Join(err, c.Ledger.UpdateTrials(ctx, namespace, func(all canary.Trials) canary.Trials { return all.Where(hasRecord) }))
}
