package changes

import (
	"context"
	"errors"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// maxVersions is how many versions of a source KICK reads to catch up with it.
const maxVersions = 10

// read compares the content of a source with its record, nil for none. The next record is nil if the source is gone or unreadable.
func (c *Controller) read(
	ctx context.Context, key source.Key, record *sourcerecord.Record,
) (next *sourcerecord.Record, result sourcerecord.Result, err error) {
	recorded := ""
	if record != nil {
		recorded = record.ResourceVersion
	}
	c.Metrics.SourceReads.Inc()
	state, found, err := c.Resolver.Sources.ReadState(ctx, key, c.Ledger.Key(), recorded)
	if err != nil || !found {
		return nil, result, err
	}
	states := []sourcerecord.SourceState{state}
	if record == nil {
		states[0].PolicyExisted, err = c.policyExistedAtCreation(ctx, key, state)
	} else {
		states, err = c.versionsSince(ctx, key, record, state)
	}
	if err != nil {
		return nil, result, err
	}
	observed, result := sourcerecord.ObserveAll(record, states, c.Now())
	if result == sourcerecord.ContentChanged {
		observed.KeepTried(record, c.Ledger.Trials(key.Namespace).Of(key.Source).SharedDuring)
	}
	c.Metrics.RecordObservation(result)
	return &observed, result, nil
}

func (c *Controller) policyExistedAtCreation(ctx context.Context, key source.Key, state sourcerecord.SourceState) (bool, error) {
	policies, err := c.Resolver.Policies(ctx, key.Namespace)
	return slices.ContainsFunc(policies, func(p policy.Policy) bool { return !p.RestrictOnly && !p.CreatedAt.After(state.CreatedAt) }), err
}

// versionsSince returns the versions of a source that followed its record, oldest first, as far as the API server still has them. A Pod
// may have started with content that was replaced before KICK could read it, and that matters if the old content returns.
//
// The search ends at a version that has the content and the timestamp of the record, so a heartbeat in an annotation costs no more reads.
// Usually the watch has shown that KICK has missed no version, and there is no search.
func (c *Controller) versionsSince(
	ctx context.Context, key source.Key, record *sourcerecord.Record, latest sourcerecord.SourceState,
) ([]sourcerecord.SourceState, error) {
	states := []sourcerecord.SourceState{latest}
	for states[0].Differs(record) {
		if c.updates.adjacent(key, record.ResourceVersion, states[0].ResourceVersion) {
			states[0].PreviousVersion = record.ResourceVersion
			break
		}
		if len(states) == maxVersions {
			states[0].MayFollowUnread = true
			break
		}
		previous, found, err := c.Resolver.Sources.ReadStateBefore(ctx, key, c.Ledger.Key(), states[0].ResourceVersion)
		if errors.Is(err, source.ErrVersionExpired) {
			states[0].MayFollowUnread = true
			break
		}
		if err != nil {
			return nil, err
		}
		states[0].PreviousVersion = previous.ResourceVersion
		if !found || !sourcerecord.IsOlder(record.ResourceVersion, previous.ResourceVersion) {
			break
		}
		states = slices.Insert(states, 0, previous)
	}
	for i := range states {
		states[i].LastDeletion = c.deletions.of(key)
	}
	return states, nil
}
