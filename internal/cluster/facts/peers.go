package facts

import (
	"context"
	"maps"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/request"
)

// Requests returns the request of a workload, nil for none.
type Requests func(context.Context, workload.Key) (*v1alpha1.KickRequest, error)

// AskPeers takes the workloads that share a change with this one. It answers request.NeedPeers.
func (g *Gathering) AskPeers(ctx context.Context, requests Requests) (err error) {
	self := g.Workload.Key
	peers := &request.Peers{Self: self.ID(), Of: map[deps.Source][]request.Peer{}}
	for _, name := range g.Facts.Changes.Newest() {
		if peers.Of[name], err = g.peersOf(ctx, source.Key{Namespace: self.Namespace, Source: name}, requests); err != nil {
			return err
		}
	}
	g.Facts.Peers = peers
	return nil
}

func (g *Gathering) peersOf(ctx context.Context, key source.Key, requests Requests) ([]request.Peer, error) {
	record := g.Scopes.Records.Get(key)
	metadata, err := g.Scopes.Sources.Metadata(ctx, key)
	if apierrors.IsForbidden(err) && g.Scopes.Unseen != nil {
		metadata, err = source.Metadata(key.Kind), nil // It counts as unlabelled.
	}
	if err != nil {
		return nil, err
	}
	if metadata == nil || record == nil {
		return nil, workload.ErrMoved // The source was deleted during this pass.
	}
	consumers, err := g.Scopes.Consumers(ctx, key, metadata.Labels)
	if err != nil {
		return nil, err
	}
	var peers []request.Peer
	for _, consumer := range consumers {
		w := consumer.Workload
		reference, _ := w.Reference(key.Source)
		last, keys := ChangeFor(consumer.Scope, reference, metadata, record)
		if !consumer.InTrials() || !concerns(g.Facts.Changes[key.Source], last, keys) {
			continue
		}
		peer := request.Peer{ID: w.Key.ID(), Labelled: w.Canary(), Scope: consumer.Scope, Rollout: w.Rollout(), Stamp: w.Stamp()}
		if peer.Request, err = requests(ctx, w.Key); err != nil {
			return nil, err
		}
		if peer.Request == nil && record.Pending {
			peer.Request = &v1alpha1.KickRequest{} // It is about to get one.
		}
		peers = append(peers, peer)
	}
	return peers, nil
}

// InTrials reports whether the workload can be a canary or wait for one.
func (c Consumer) InTrials() bool {
	return c.Workload.Object().GetDeletionTimestamp() == nil && (c.Scope.Canaries() > 0 || c.Workload.Canary())
}

// concerns reports whether a change is among those of a consumer, given its last change and the keys that count for it.
func concerns(change, last time.Time, keys map[string]time.Time) bool {
	return last.Equal(change) || last.After(change) && (keys == nil || slices.ContainsFunc(slices.Collect(maps.Values(keys)), change.Equal))
}
