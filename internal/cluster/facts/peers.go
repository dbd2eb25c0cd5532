package facts

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Requests returns the request of a workload, nil for none.
type Requests func(context.Context, workload.Key) (*v1alpha1.KickRequest, error)

// AskPeers takes the workloads that share a source with this one. It answers assess.NeedPeers.
func (g *Gathering) AskPeers(ctx context.Context, requests Requests) (err error) {
	self := g.Workload.Key
	peers := &canary.Peers{
		Self: self.ID(), Of: map[deps.Source]canary.Shared{}, Copies: map[deps.Source][]canary.Copies{},
		Pods: map[canary.ID][]freshness.Pod{},
	}
	around := &neighbourhood{requests: requests, references: map[workload.Key][]deps.Reference{}}
	if around.policies, err = g.Scopes.Policies(ctx, self.Namespace); err != nil {
		return err
	}
	for _, name := range g.Facts.Changes.Newest() {
		if name.Kind == v1alpha1.SecretProviderClass {
			continue
		}
		if peers.Of[name], err = g.shared(ctx, source.Key{Namespace: self.Namespace, Source: name}, around); err != nil {
			return err
		}
		if peers.Copies[name], err = g.copiesOf(ctx, name, requests); err != nil {
			return err
		}
	}
	for _, mount := range g.Facts.Mounts {
		if mount.ChangedAt.IsZero() {
			continue
		}
		if peers.Of[mount.Class.Source], err = g.sharedClass(ctx, mount, around); err != nil {
			return err
		}
	}
	g.Facts.Peers = peers
	return nil
}

// neighbourhood holds what is the same for all sources of a workload. Reading it for each would cost the square of their number.
type neighbourhood struct {
	policies   []policy.Policy
	requests   Requests
	references map[workload.Key][]deps.Reference
}

func (n *neighbourhood) reference(w *workload.Workload, name deps.Source) deps.Reference {
	if n.references[w.Key] == nil {
		n.references[w.Key] = w.References()
	}
	return deps.Find(n.references[w.Key], name)
}

func (g *Gathering) shared(ctx context.Context, key source.Key, around *neighbourhood) (shared canary.Shared, err error) {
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
	consumers, err := g.Scopes.consumersUnder(ctx, around.policies, key, metadata)
	if err != nil {
		return shared, err
	}
	shared.Keys = record.Keys
	for _, consumer := range consumers {
		if consumer.Workload.Object().GetDeletionTimestamp() != nil {
			continue
		}
		peer := consumer.Peer()
		peer.Reference = around.reference(consumer.Workload, key.Source)
		peer.ChangedAt, _ = ChangeFor(consumer.Scope, peer.Reference, metadata, record)
		if peer.Request, err = around.requests(ctx, consumer.Workload.Key); err != nil {
			return shared, err
		}
		if peer.Request == nil && record.Pending {
			peer.Request = &v1alpha1.KickRequest{} // It is about to get one.
		}
		if peer.Request != nil && consumer.Scope.Trusts() {
			reading, _ := ReadingOf(consumer.Scope, peer.Reference, metadata, record)
			peer.Trusts = len(assess.Trusted(&peer.Request.Status, consumer.Scope, ObservedIn([]Reading{reading}), g.Now())) > 0
		}
		if peer.Releasing, err = g.releasing(ctx, consumer, peer.Request); err != nil {
			return shared, err
		}
		shared.Consumers = append(shared.Consumers, peer)
	}
	return shared, nil
}

// Peer describes the workload to the rules of canaries, without its request and its use of a source.
func (c Consumer) Peer() canary.Consumer {
	w := c.Workload
	return canary.Consumer{ID: w.Key.ID(), UID: w.UID(), Labelled: w.Canary(), Scope: c.Scope, Rollout: w.Rollout(), Stamp: w.Stamp()}
}
