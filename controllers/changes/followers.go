package changes

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// blocksFollowers reports whether a canary has failed with a deleted source, and a workload in another namespace relies on that result.
func (c *Controller) blocksFollowers(ctx context.Context, key source.Key) (bool, error) {
	record := c.Ledger.Get(key)
	trials := c.Ledger.Trials(key.Namespace).Of(key.Source).Troubled()
	if record == nil || len(trials) == 0 {
		return false, nil
	}
	if !c.Resolver.ClusterWide() { // KICK may have been restricted for a while, and cannot see the followers meanwhile.
		return trials.AnyShared(), nil
	}
	namespaces, err := c.followerNamespaces(ctx, key, trials)
	if err != nil {
		return false, err
	}
	for _, namespace := range namespaces {
		follower, used, err := c.followerCopy(ctx, source.Key{Namespace: namespace, Source: key.Source})
		if err != nil {
			return false, err
		}
		if used && trials.MayBlock(record, follower) {
			return true, nil
		}
	}
	return false, nil
}

// followerNamespaces lists the namespaces that rely on the trials of a source. If the policy of a trial is gone, that may be any namespace,
// because the policy may return under another name. A namespace with the same content may have left the policy only for a moment.
func (c *Controller) followerNamespaces(ctx context.Context, key source.Key, trials canary.Trials) (namespaces []string, err error) {
	stored, err := c.Resolver.ListPolicies(ctx, key.Namespace)
	if err != nil {
		return nil, err
	}
	existing := facts.PolicyNames(stored)
	if len(trials.Orphaned(existing)) > 0 {
		namespaces = c.Ledger.Namespaces()
	}
	for _, object := range stored {
		if p := facts.Parsed(object); !p.SharesSource(key.Source) || len(trials.SharedBy(p.Name, existing, false)) == 0 {
			continue
		}
		selected, err := c.Resolver.NamespacesOf(ctx, object)
		if err != nil {
			return nil, err
		}
		namespaces = slices.Concat(namespaces, selected, c.namespacesWithSameContent(key))
	}
	return namespaces, nil
}

// namespacesWithSameContent lists the namespaces whose copy of a source has one of the versions on record for that source.
func (c *Controller) namespacesWithSameContent(key source.Key) []string {
	record := c.Ledger.Get(key)
	return slices.DeleteFunc(c.Ledger.Namespaces(), func(namespace string) bool {
		copied := c.Ledger.Get(source.Key{Namespace: namespace, Source: key.Source})
		if record == nil || copied == nil {
			return true
		}
		_, had := record.LastPeriodWith(copied.Fingerprint)
		return !had && !slices.Equal(record.Fingerprint, copied.Fingerprint)
	})
}

// followerCopy describes a copy of a shared source. used is false if no workload could wait for a change of the copy.
func (c *Controller) followerCopy(ctx context.Context, key source.Key) (follower canary.FollowerCopy, used bool, err error) {
	metadata, err := c.Resolver.Sources.Metadata(ctx, key)
	var consumers []facts.Consumer
	if metadata != nil {
		consumers, err = c.Resolver.Consumers(ctx, key, metadata)
	}
	record := c.Ledger.Get(key)
	if err != nil || record == nil {
		return canary.FollowerCopy{}, len(consumers) > 0, err
	}
	if len(consumers) == 0 { // The copy or the policy may be about to be created again.
		used, err = c.usedByWorkload(ctx, key)
		return canary.FollowerCopy{Record: record}, used, err
	}
	if record.ResourceVersion != metadata.ResourceVersion {
		return canary.FollowerCopy{}, true, nil
	}
	mayWait := func(consumer facts.Consumer) bool {
		w := consumer.Workload
		changedAt, _ := facts.ChangeFor(consumer.Policy, w.Reference(key.Source), metadata, record)
		deployedLater := w.Object().GetCreationTimestamp().After(changedAt)
		return !deployedLater && !c.Restarts.HasRestartedFor(ctx, w, freshness.Changes{key.Source: changedAt})
	}
	return canary.FollowerCopy{Record: record, Delivered: !slices.ContainsFunc(consumers, mayWait)}, true, nil
}
