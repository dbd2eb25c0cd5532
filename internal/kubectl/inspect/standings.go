package inspect

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// standings finds out why a source of a workload does not count.
type standings struct {
	records  *records
	bySource map[deps.Source]explain.SourceState
	// guessed is true if the user may not read some source.
	guessed bool
}

// read reads the metadata of each source and determines its standing.
func (s *standings) read(ctx context.Context, scopes *facts.Scopes, target *workload.Workload) error {
	scope, err := scopes.Of(ctx, target)
	if err != nil {
		return err
	}
	for _, reference := range target.References() {
		key := source.Key{Namespace: target.Key.Namespace, Source: reference.Source}
		metadata, err := scopes.Sources.Metadata(ctx, key)
		if apierrors.IsForbidden(err) {
			continue // The gatherer calls unseen for this source.
		}
		if err != nil {
			return err
		}
		if metadata != nil {
			s.records.written[reference.Source] = metadata
		}
		if state := s.standing(reference, key, metadata, scope); state.Standing != explain.Counts {
			s.bySource[reference.Source] = state
		}
	}
	return nil
}

func (s *standings) standing(
	reference deps.Reference, key source.Key, metadata *metav1.PartialObjectMetadata, scope policy.Scope,
) explain.SourceState {
	switch {
	case metadata == nil && reference.Required:
		return explain.SourceState{Standing: explain.Missing, Detail: "does not exist, and new Pods do not start without it"}
	case metadata == nil:
		return explain.SourceState{Standing: explain.Missing, Detail: "does not exist, and is optional"}
	case metadata.Labels[policy.IgnoreLabel] == "true":
		return explain.SourceState{Standing: explain.Ignored, Detail: "has the label " + policy.IgnoreLabel}
	case !scope.Managed():
		return explain.SourceState{Standing: explain.NotCovered, Detail: "no policy selects the workload"}
	case !scope.AdmitsSource(source.Described(key.Source, metadata)):
		return explain.SourceState{Standing: explain.NotCovered, Detail: "no dependencySelector of the policies selects it"}
	}
	record := s.records.Get(key)
	switch {
	case record == nil && s.records.ledger == nil:
		return explain.SourceState{Standing: explain.Unseen, Detail: "its change time is in the ledger"}
	case record == nil:
		return explain.SourceState{Standing: explain.Unobserved, Detail: "KICK has yet to read it for the first time"}
	case record.ResourceVersion != metadata.ResourceVersion:
		return explain.SourceState{Standing: explain.Unread, Detail: "written since KICK last read it"}
	default:
		return explain.SourceState{Standing: explain.Counts}
	}
}

// unseen notes that the user may not read a source, and returns its record if there is one.
func (s *standings) unseen(key source.Key, refusal error) *observation.Record {
	s.bySource[key.Source] = explain.SourceState{Standing: explain.Unseen, Detail: reasonOf(refusal)}
	s.guessed = true
	record := s.records.Get(key)
	if record == nil {
		return nil
	}
	s.bySource[key.Source] = explain.SourceState{Standing: explain.Counts, Detail: "you may not read its metadata; the time is KICK's"}
	return record
}
