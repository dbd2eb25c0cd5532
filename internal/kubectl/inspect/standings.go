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
	owners  []metav1.OwnerReference
	// warnings name the annotations of the workload that have no effect.
	warnings []string
}

// read reads the metadata of each source and determines its standing.
func (s *standings) read(ctx context.Context, scopes *facts.Scopes, target *workload.Workload) error {
	scope, err := scopes.Of(ctx, target)
	if err != nil {
		return err
	}
	references, err := scopes.References(ctx, target, scope)
	if err != nil {
		return err
	}
	policies, err := scopes.Policies(ctx, target.Key.Namespace)
	if err != nil {
		return err
	}
	s.owners, s.warnings = target.Described().Owners, policy.Misread(policies, target.Described())
	for _, p := range policies {
		if !scope.Managed() && p.Honors() && p.Covers(target.Described()) {
			s.warnings = append(s.warnings,
				p.Title()+" follows the annotations of other tools, but no annotation enables this workload, or one disables it")
		}
	}
	for _, reference := range references {
		if scope.CannotRead(reference.Kind) {
			detail := policy.SecretsNotFollowed
			if !scope.Wants(reference.Kind) {
				detail = omissions[policy.Unfollowed]
			}
			s.bySource[reference.Source] = explain.SourceState{Standing: explain.NotCovered, Detail: detail}
			continue
		}
		key := source.Key{Namespace: target.Key.Namespace, Source: reference.Source}
		metadata, err := scopes.Sources.Metadata(ctx, key)
		if apierrors.IsForbidden(err) {
			if !scope.Managed() {
				s.bySource[reference.Source] = s.unmanaged()
			} else if !scope.Wants(reference.Kind) { // For any other source, the gatherer calls unseen.
				s.bySource[reference.Source] = s.omitted(policy.Unfollowed)
			}
			continue
		}
		if err != nil {
			return err
		}
		if metadata != nil {
			s.records.written[reference.Source] = metadata
		}
		if state := s.standing(reference, key, metadata, scope); state != (explain.SourceState{Standing: explain.Counts}) {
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
		return explain.SourceState{Standing: explain.Missing, Detail: "does not exist, and new Pods cannot start without it"}
	case metadata == nil:
		return explain.SourceState{Standing: explain.Missing, Detail: "does not exist, and is optional"}
	case metadata.Labels[policy.IgnoreLabel] == "true":
		return explain.SourceState{Standing: explain.Ignored, Detail: "has the label " + policy.IgnoreLabel}
	case !scope.Managed():
		return s.unmanaged()
	}
	described := source.Described(reference, metadata)
	state := s.recorded(key, metadata)
	if omission := scope.Omission(described); omission != policy.Admitted {
		state = s.omitted(omission)
	}
	if owner := policy.Generator(s.owners, described); owner != nil {
		state.GeneratedBy = owner.Kind + " " + owner.Name
	}
	return state
}

// omitted is the state of a source that the readable policies leave out.
func (s *standings) omitted(omission policy.Omission) explain.SourceState {
	state := explain.SourceState{Standing: explain.NotCovered, Detail: omissions[omission]}
	if len(s.records.policies.unseen) > 0 {
		state.Detail += "; a policy that you cannot read may follow it"
	}
	return state
}

// unmanaged is the state of a source whose workload none of the readable policies selects.
func (s *standings) unmanaged() explain.SourceState {
	if len(s.records.policies.unseen) > 0 {
		return explain.SourceState{Standing: explain.Unseen, Detail: "depends on policies that you cannot read"}
	}
	return explain.SourceState{Standing: explain.NotCovered, Detail: "no policy selects the workload"}
}

var omissions = map[policy.Omission]string{
	policy.Unfollowed: explain.KindLeftOut,
	policy.Unselected: "no dependencySelector of the policies selects it",
	policy.Unasked:    "the workload's Reloader or Wave annotations do not ask for it",
	policy.Excluded:   "an annotation of Reloader excludes or ignores it",
	policy.Generated:  "an owner of the workload generates it, and the policies have generatedSources: Ignore",
}

// recorded is the standing of a source that counts.
func (s *standings) recorded(key source.Key, metadata *metav1.PartialObjectMetadata) explain.SourceState {
	record := s.records.Get(key)
	switch {
	case record == nil && s.records.ledger == nil:
		return explain.SourceState{Standing: explain.Unseen, Detail: "its change time is in the ledger"}
	case record == nil:
		return explain.SourceState{Standing: explain.Unobserved, Detail: "KICK has not read it yet"}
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
	if key.Name == facts.AnySource {
		return nil
	}
	record := s.records.Get(key)
	if record == nil {
		return nil
	}
	s.bySource[key.Source] = explain.SourceState{Standing: explain.Counts, Detail: "you cannot read it; KICK recorded this time"}
	return record
}

// unlisted names the kinds of sources that a pattern may match, and that the user may not list.
func (s *standings) unlisted() (notes []string) {
	for _, kind := range source.Kinds() {
		if _, refused := s.bySource[deps.Source{Kind: kind, Name: facts.AnySource}]; refused {
			notes = append(notes, "which "+string(kind)+"s the patterns in the annotations match: you may not list them")
		}
	}
	return notes
}
