package facts

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
)

// Requests returns the request of a workload, nil for none.
type Requests func(context.Context, workload.Key) (*v1alpha1.KickRequest, error)

// AskPeers takes the workloads that share a source with this one. It answers assess.NeedPeers.
func (g *Gathering) AskPeers(ctx context.Context, requests Requests) (err error) {
	self := g.Workload.Key
	peers := &canary.Peers{Self: self.ID(), Of: map[deps.Source]canary.Shared{}}
	for _, name := range g.Facts.Changes.Newest() {
		if peers.Of[name], err = g.shared(ctx, source.Key{Namespace: self.Namespace, Source: name}, requests); err != nil {
			return err
		}
	}
	g.Facts.Peers = peers
	return nil
}

func (g *Gathering) shared(ctx context.Context, key source.Key, requests Requests) (shared canary.Shared, err error) {
	record := g.Scopes.Records.Get(key)
	metadata, err := g.Scopes.Sources.Metadata(ctx, key)
	if apierrors.IsForbidden(err) && g.Scopes.Unseen != nil {
		metadata, err = source.Metadata(key.Kind), nil // It counts as unlabelled.
	}
	if err != nil {
		return shared, err
	}
	if metadata == nil || record == nil {
		return shared, workload.ErrMoved // The source was deleted during this pass.
	}
	consumers, err := g.Scopes.Consumers(ctx, key, metadata.Labels)
	if err != nil {
		return shared, err
	}
	shared.Keys = record.Keys
	for _, consumer := range consumers {
		if consumer.Workload.Object().GetDeletionTimestamp() != nil {
			continue
		}
		peer := consumer.Peer()
		peer.Reference, _ = consumer.Workload.Reference(key.Source)
		peer.ChangedAt, _ = ChangeFor(consumer.Scope, peer.Reference, metadata, record)
		if peer.Request, err = requests(ctx, consumer.Workload.Key); err != nil {
			return shared, err
		}
		if peer.Request == nil && record.Pending {
			peer.Request = &v1alpha1.KickRequest{} // It is about to get one.
		}
		shared.Consumers = append(shared.Consumers, peer)
	}
	return shared, nil
}

// Peer describes the workload to the rules of canaries, without its request and its use of a source.
func (c Consumer) Peer() canary.Consumer {
	w := c.Workload
	return canary.Consumer{ID: w.Key.ID(), Labelled: w.Canary(), Scope: c.Scope, Rollout: w.Rollout(), Stamp: w.Stamp()}
}
