package facts

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/stored"
)

// observeSources takes the records of the sources in the workload's scope.
func (g *Gathering) observeSources(ctx context.Context) error {
	references, err := g.Scopes.References(ctx, g.Workload, g.Facts.Scope)
	g.Facts.Observed, g.Facts.References = newObserved(), references
	if err != nil || !g.Facts.Scope.Managed() {
		return err
	}
	for _, reference := range g.Facts.References {
		if g.Facts.Scope.CannotRead(reference.Kind) {
			if g.Facts.Scope.Wants(reference.Kind) {
				g.Facts.Unreadable = append(g.Facts.Unreadable, reference.String())
			}
			continue
		}
		key := source.Key{Namespace: g.Workload.Key.Namespace, Source: reference.Source}
		switch metadata, err := g.Scopes.Sources.Metadata(ctx, key); {
		case apierrors.IsForbidden(err) && g.Scopes.Unseen != nil && !g.Facts.Scope.Wants(key.Kind): // It would not count anyway.
		case apierrors.IsForbidden(err) && g.Scopes.Unseen != nil:
			if record := g.Scopes.Unseen(key, err); record != nil {
				g.Facts.Changes[key.Source] = record.ChangedAt
			}
		case err != nil:
			return err
		case metadata == nil && reference.Required:
			g.Facts.Missing = append(g.Facts.Missing, fmt.Sprintf("the %s %s", key.Kind, key.Name))
			g.keepCause(key.Source)
		case metadata != nil && g.Facts.Scope.AdmitsSource(source.Described(reference, metadata)):
			g.observe(reference, metadata, g.Scopes.Records.Get(key))
		}
	}
	return nil
}

// keepCause lets a waiting request keep the change of a source that is missing, or back and unread. Helm, for one, deletes the Secret
// of a hook and creates it again, and the Pods are stale all the while.
func (g *Gathering) keepCause(name deps.Source) {
	if g.Request == nil || !stored.StageOf(g.Request).Waiting() {
		return
	}
	if at, found := stored.Changes(g.Request.Causes)[name]; found {
		g.Facts.Changes[name] = at
	}
}

func (g *Gathering) observe(reference deps.Reference, metadata *metav1.PartialObjectMetadata, record *observation.Record) {
	observed, name := &g.Facts.Observed, reference.Source
	if record == nil {
		observed.Unobserved = append(observed.Unobserved, fmt.Sprintf("the %s %s", name.Kind, name.Name))
		g.keepCause(name)
		return
	}
	key := source.Key{Namespace: g.Workload.Key.Namespace, Source: name}
	if g.Notes.awaitsRead(key, metadata.ResourceVersion, record.ResourceVersion, g.Now()) {
		observed.Unread = append(observed.Unread, fmt.Sprintf("the %s %s", name.Kind, name.Name))
	}
	if record.Emptied && reference.Required {
		observed.Missing = append(observed.Missing, fmt.Sprintf("the data of the emptied %s %s", name.Kind, name.Name))
	} else if lacks := record.Lacks(reference); lacks != "" {
		observed.Missing = append(observed.Missing, missingKey(lacks, name))
	} else if record.Keys == nil && len(reference.RequiredKeys) > 0 {
		observed.Unchecked = append(observed.Unchecked, reference)
	}
	reading, keys := ReadingOf(g.Facts.Scope, reference, metadata, record)
	reading.addTo(observed)
	observed.Keys[name], observed.Writers[name], observed.Renewals[name] = keys, source.Writers(metadata), record.Renewals(reference)
	reference.Whole = keys == nil
	observed.LastChanges[name] = record.LastChanges(reference)
	if g.Sighting.follows(record.ResourceVersion, g.Workload) {
		g.Facts.Preceding[name] = reading.ChangedAt
	}
}

// supplyKeys looks for required keys in the sources whose keys the ledger does not list.
func (g *Gathering) supplyKeys(ctx context.Context) error {
	for _, reference := range g.Facts.Unchecked {
		key := source.Key{Namespace: g.Facts.Namespace, Source: reference.Source}
		lacks, err := g.Scopes.Sources.Lacks(ctx, key, reference.RequiredKeys)
		if err != nil {
			return err
		}
		if lacks != "" {
			g.Facts.Missing = append(g.Facts.Missing, missingKey(lacks, reference.Source))
		}
	}
	g.Facts.Unchecked = nil
	return nil
}

func missingKey(key string, of deps.Source) string {
	return fmt.Sprintf("the key %s of the %s %s", key, of.Kind, of.Name)
}

func newObserved() assess.Observed {
	return assess.Observed{
		Changes: freshness.Changes{}, FirstSights: freshness.Changes{}, Debuts: map[deps.Source]*observation.Debut{},
		Keys: map[deps.Source]map[string]time.Time{}, Writers: map[deps.Source]string{}, LastChanges: map[deps.Source][]time.Time{},
		FoundAt:  freshness.Changes{},
		Returned: map[deps.Source][]observation.Span{}, Renewals: map[deps.Source][]observation.Certificate{},
	}
}
