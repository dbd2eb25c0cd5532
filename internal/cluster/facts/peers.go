package facts

import (
	"context"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/request"
)

// Requests returns the request of a workload, nil for none.
type Requests func(context.Context, workload.Key) (*v1alpha1.KickRequest, error)

// AskPeers takes the workloads that share a change with this one. It answers request.NeedPeers.
func (g *Gathering) AskPeers(ctx context.Context, requests Requests) (err error) {
	self := g.Workload.Key
	peers := &request.Peers{Self: self.ID(), Of: map[deps.Source][]request.SharedChange{}}
	for _, name := range g.Facts.Changes.Newest() {
		if peers.Of[name], err = g.sharedChanges(ctx, source.Key{Namespace: self.Namespace, Source: name}, requests); err != nil {
			return err
		}
	}
	g.Facts.Peers = peers
	return nil
}

func (g *Gathering) sharedChanges(ctx context.Context, key source.Key, requests Requests) ([]request.SharedChange, error) {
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
	var readers []reader
	for _, consumer := range slices.DeleteFunc(consumers, func(c Consumer) bool { return !c.InTrials() }) {
		w := consumer.Workload
		r := reader{Peer: request.Peer{ID: w.Key.ID(), Labelled: w.Canary(), Scope: consumer.Scope, Rollout: w.Rollout(), Stamp: w.Stamp()}}
		r.reference, _ = w.Reference(key.Source)
		r.last, _ = ChangeFor(consumer.Scope, r.reference, metadata, record)
		if r.Request, err = requests(ctx, w.Key); err != nil {
			return nil, err
		}
		if r.Request == nil && record.Pending {
			r.Request = &v1alpha1.KickRequest{} // It is about to get one.
		}
		readers = append(readers, r)
	}
	var changes []request.SharedChange
	for _, at := range g.lackedChanges(key.Source, record, readers) {
		changes = append(changes, request.SharedChange{At: at, Peers: ableToTry(at, record, readers)})
	}
	return changes, nil
}

// reader is a peer with its use of one source, and the last change that counts for it.
type reader struct {
	request.Peer
	reference deps.Reference
	last      time.Time
}

// lackedChanges dates the last change of a source for this workload, and earlier changes of its other keys that it still lacks.
func (g *Gathering) lackedChanges(name deps.Source, record *observation.Record, readers []reader) []time.Time {
	dates := []time.Time{g.Facts.Changes[name]}
	i := slices.IndexFunc(readers, func(r reader) bool { return r.ID == g.Workload.Key.ID() })
	if i < 0 || readers[i].Request == nil {
		return dates
	}
	after := request.LackedAfter(&readers[i].Request.Status, name, g.Now())
	for _, key := range record.Keys {
		at := key.ChangedAt
		if readers[i].reference.Reads(key.Name) && at.After(after) && at.Before(dates[0]) && !slices.ContainsFunc(dates, at.Equal) {
			dates = append(dates, at)
		}
	}
	return dates
}

// ableToTry lists the peers that restart for a change. A peer that reads none of the changed keys would prove nothing, so it counts
// only by its label, or if no peer reads them.
func ableToTry(change time.Time, record *observation.Record, readers []reader) []request.Peer {
	var concerned, able []request.Peer
	for _, r := range readers {
		if r.last.Before(change) {
			continue
		}
		concerned = append(concerned, r.Peer)
		reads := func(key observation.KeyRecord) bool {
			return key.ChangedAt.Equal(change) && r.reference.Reads(key.Name)
		}
		if r.Labelled || slices.ContainsFunc(record.Keys, reads) {
			able = append(able, r.Peer)
		}
	}
	if slices.ContainsFunc(able, func(p request.Peer) bool { return !p.Labelled }) {
		return able
	}
	return concerned
}

// InTrials reports whether the workload can be a canary or wait for one.
func (c Consumer) InTrials() bool {
	return c.Workload.Object().GetDeletionTimestamp() == nil && (c.Scope.Canaries() > 0 || c.Workload.Canary())
}
