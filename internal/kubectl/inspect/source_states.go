package inspect

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// sourceStates finds out why a source of a workload does not count.
type sourceStates struct {
	records  *records
	bySource map[sourceref.Source]explain.SourceState
	// anyForbidden is true if the user may not read some source.
	anyForbidden bool
	owners       []metav1.OwnerReference
	// warnings name the annotations of the workload that have no effect.
	warnings []string
	// nearMisses are the policies that almost select an unmanaged workload.
	nearMisses []explain.NearMiss
}

// read reads the metadata of each source and determines its state.
func (s *sourceStates) read(ctx context.Context, resolver *facts.Resolver, target *workload.Workload) error {
	effective, err := resolver.EffectivePolicy(ctx, target)
	if err != nil {
		return err
	}
	references, err := resolver.References(ctx, target, effective)
	if err != nil {
		return err
	}
	policies, err := resolver.Policies(ctx, target.Key.Namespace)
	if err != nil {
		return err
	}
	s.owners = target.ForPolicy().Owners
	s.warnings = policy.AnnotationWarnings(policies, target.ForPolicy())
	if !effective.Managed() {
		s.nearMisses = explain.NearMissesOf(policies, target.ForPolicy(), target.PodLabels())
	}
	for _, miss := range s.nearMisses {
		s.warnings = append(s.warnings, miss.Why)
	}
	for _, reference := range references {
		if effective.KindForbidden(reference.Kind) {
			state := explain.SourceState{Status: explain.NotCovered, Detail: policy.SecretsNotFollowed}
			if !effective.IncludesSourceKind(reference.Kind) {
				state = excludedState(policy.KindNotFollowed)
			}
			s.bySource[reference.Source] = state
			continue
		}
		key := source.Key{Namespace: target.Key.Namespace, Source: reference.Source}
		metadata, err := resolver.Sources.Metadata(ctx, key)
		if apierrors.IsForbidden(err) {
			if !effective.Managed() {
				s.bySource[reference.Source] = s.unmanaged()
			} else if !effective.IncludesSourceKind(reference.Kind) { // For any other source, the gatherer calls onForbidden.
				s.bySource[reference.Source] = s.excluded(policy.KindNotFollowed)
			}
			continue
		}
		if err != nil {
			return err
		}
		if metadata != nil {
			s.records.written[reference.Source] = metadata
		}
		if state := s.stateOf(reference, key, metadata, effective); state != (explain.SourceState{Status: explain.Followed}) {
			s.bySource[reference.Source] = state
		}
	}
	return nil
}

func (s *sourceStates) stateOf(
	reference sourceref.Reference, key source.Key, metadata *metav1.PartialObjectMetadata, effective policy.Effective,
) explain.SourceState {
	switch {
	case metadata == nil && reference.Required:
		return explain.SourceState{Status: explain.Missing, Detail: "does not exist, and new Pods cannot start without it"}
	case metadata == nil:
		return explain.SourceState{Status: explain.Missing, Detail: "does not exist, and is optional", Deleted: s.records.existed(key)}
	case metadata.Labels[policy.IgnoreLabel] == "true":
		return explain.SourceState{Status: explain.Ignored, Detail: "has the label " + policy.IgnoreLabel}
	case !effective.Managed():
		return s.unmanaged()
	}
	forPolicy := source.ForPolicy(reference, metadata)
	state := s.recorded(key, metadata)
	if exclusion := effective.Exclusion(forPolicy); exclusion != policy.Included {
		state = s.excluded(exclusion)
	}
	if owner := policy.GeneratingOwner(s.owners, forPolicy); owner != nil {
		state.GeneratedBy = textutil.ObjectName(owner.Kind, owner.Name)
	}
	return state
}

// excluded is the state of a source that the readable policies leave out.
func (s *sourceStates) excluded(exclusion policy.Exclusion) explain.SourceState {
	state := excludedState(exclusion)
	if len(s.records.policies.forbiddenReads) > 0 {
		state.Detail += "; a policy that you cannot read may follow it"
	}
	return state
}

// unmanaged is the state of a source whose workload none of the readable policies selects.
func (s *sourceStates) unmanaged() explain.SourceState {
	if len(s.records.policies.forbiddenReads) > 0 {
		return explain.SourceState{Status: explain.Forbidden, Detail: "depends on policies that you cannot read"}
	}
	return explain.SourceState{Status: explain.NotCovered, Detail: "no policy selects the workload"}
}

func excludedState(exclusion policy.Exclusion) explain.SourceState {
	return explain.SourceState{
		Status: explain.NotCovered, Detail: exclusionDetails[exclusion], KindExcluded: exclusion == policy.KindNotFollowed,
	}
}

var exclusionDetails = map[policy.Exclusion]string{
	policy.KindNotFollowed:      "discovery.sourceKinds of the policies leaves out this kind",
	policy.NotSelected:          "no dependencySelector of the policies selects it",
	policy.NotRequested:         "the workload's Reloader or Wave annotations do not ask for it",
	policy.ExcludedByAnnotation: "an annotation of Reloader excludes or ignores it",
	policy.GeneratedByOwner:     "an owner of the workload generates it, and the policies have generatedSources: Ignore",
}

var (
	neverRead          = explain.SourceState{Status: explain.NeverRead, Detail: "KICK has not read it yet"}
	newerVersionUnread = explain.SourceState{Status: explain.NewerVersionUnread, Detail: "written since KICK last read it"}
)

// recorded is the state of a source that counts.
func (s *sourceStates) recorded(key source.Key, metadata *metav1.PartialObjectMetadata) explain.SourceState {
	record := s.records.Get(key)
	switch {
	case record == nil && s.records.ledger == nil && s.records.answer == nil:
		return explain.SourceState{Status: explain.Forbidden, Detail: "its change time is in the ledger"}
	case record == nil:
		return neverRead
	case record.ResourceVersion != metadata.ResourceVersion:
		return newerVersionUnread
	default:
		return explain.SourceState{Status: explain.Followed}
	}
}

// onForbidden notes that the user may not read a source, and returns its record if there is one.
func (s *sourceStates) onForbidden(key source.Key, forbiddenErr error) *sourcerecord.Record {
	s.bySource[key.Source] = explain.SourceState{Status: explain.Forbidden, Detail: reasonOf(forbiddenErr)}
	s.anyForbidden = true
	if key.Name == facts.AnySource {
		return nil
	}
	record := s.records.Get(key)
	switch unread := s.records.answer.isUnread(key.Source); {
	case unread && record == nil:
		s.bySource[key.Source] = neverRead
	case unread:
		s.bySource[key.Source] = newerVersionUnread
	case record != nil:
		s.bySource[key.Source] = explain.SourceState{Status: explain.Followed, Detail: "you cannot read it; KICK recorded this time"}
	}
	return record
}

// forbiddenKinds names the kinds of sources that a pattern may match, and that the user may not list.
func (s *sourceStates) forbiddenKinds() (notes []string) {
	for _, kind := range source.Kinds() {
		if _, forbidden := s.bySource[sourceref.Source{Kind: kind, Name: facts.AnySource}]; forbidden {
			notes = append(notes, "which "+string(kind)+"s the patterns in the annotations match: you may not list them")
		}
	}
	return notes
}
