package facts

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/policy"
)

// AnySource stands for the names that a pattern may match, if the sources of a kind may not be listed.
const AnySource = "*"

// References resolves the sources of a workload: those that it consumes or declares, and those that the honoured annotations name.
func (s *Scopes) References(ctx context.Context, w *workload.Workload, scope policy.Scope) ([]deps.Reference, error) {
	listed, open := scope.Listed()
	for _, kind := range open {
		if !scope.Wants(kind) {
			continue
		}
		if scope.CannotRead(kind) {
			listed = append(listed, deps.Source{Kind: kind, Name: AnySource})
			continue
		}
		all, err := s.Sources.InNamespace(ctx, w.Key.Namespace, kind)
		if apierrors.IsForbidden(err) && s.Unseen != nil {
			s.Unseen(source.Key{Namespace: w.Key.Namespace, Source: deps.Source{Kind: kind, Name: AnySource}}, err)
		} else if err != nil {
			return nil, err
		}
		listed = append(listed, slices.DeleteFunc(all, func(name deps.Source) bool { return !scope.Lists(name) })...)
	}
	return deps.With(w.References(), deps.Foreign, slices.DeleteFunc(listed, w.ReadsCopyOf)...), nil
}

// Consumers returns the workloads for which the changes of a source count.
func (s *Scopes) Consumers(ctx context.Context, key source.Key, metadata metav1.Object) ([]Consumer, error) {
	policies, err := s.Policies(ctx, key.Namespace)
	if err != nil || len(policies) == 0 {
		return nil, err
	}
	return s.consumersUnder(ctx, policies, key, metadata)
}

func (s *Scopes) consumersUnder(ctx context.Context, policies []policy.Policy, key source.Key, metadata metav1.Object) ([]Consumer, error) {
	workloads, err := s.Workloads.Consumers(ctx, key.Namespace, key.Source)
	if err != nil {
		return nil, err
	}
	honors := slices.ContainsFunc(policies, policy.Policy.Honors)
	if honors {
		listers, err := s.Workloads.Listers(ctx, key.Namespace, key.Source, slices.ContainsFunc(policies, policy.Policy.Renames))
		if err != nil {
			return nil, err
		}
		workloads = workload.Union(workloads, listers)
	}
	var consumers []Consumer
	for _, w := range workloads {
		reference := deps.Reference{Source: key.Source}
		if honors { // Other policies do not ask for the origin, which is costly to find.
			reference = w.Reference(key.Source)
		}
		if scope := policy.ScopeOf(policies, w.Described()); scope.AdmitsSource(source.Described(reference, metadata)) {
			consumers = append(consumers, Consumer{Workload: w, Scope: scope})
		}
	}
	return consumers, nil
}

// Listers returns the workloads whose honoured annotations name a source, in full or by a pattern.
func (s *Scopes) Listers(ctx context.Context, key source.Key) (listers []Consumer, err error) {
	policies, err := s.Policies(ctx, key.Namespace)
	if !slices.ContainsFunc(policies, policy.Policy.Honors) {
		return nil, err
	}
	workloads, err := s.Workloads.Listers(ctx, key.Namespace, key.Source, slices.ContainsFunc(policies, policy.Policy.Renames))
	for _, w := range workloads {
		if scope := policy.ScopeOf(policies, w.Described()); scope.Lists(key.Source) {
			listers = append(listers, Consumer{Workload: w, Scope: scope})
		}
	}
	return listers, err
}

// Consumer is a managed workload with its scope.
type Consumer struct {
	Workload *workload.Workload
	Scope    policy.Scope
}
