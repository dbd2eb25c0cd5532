package facts

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// copiesOf returns the copies of a source, for each policy of the workload that lists it in sharedSources.
func (g *Gathering) copiesOf(ctx context.Context, name sourceref.Source) (found []canary.Copies, err error) {
	for _, p := range g.Facts.Policy.Policies {
		if !p.SharesSource(name) {
			continue
		}
		copies := canary.Copies{Policy: p, Forbidden: !g.ComparesCopies}
		if g.ComparesCopies {
			if err := g.addCopies(ctx, &copies, name); err != nil {
				return nil, err
			}
		}
		found = append(found, copies)
	}
	return found, nil
}

func (g *Gathering) addCopies(ctx context.Context, copies *canary.Copies, name sourceref.Source) error {
	var namespaces corev1.NamespaceList
	if err := g.Resolver.Cache.List(ctx, &namespaces, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list the namespaces: %w", err)
	}
	isOwnCanaryNamespace := func(namespace corev1.Namespace) bool {
		return namespace.Name == g.Facts.Namespace && copies.Policy.IsCanaryNamespace(labels.Set(namespace.Labels))
	}
	followsOthers := !slices.ContainsFunc(namespaces.Items, isOwnCanaryNamespace)
	for i := range namespaces.Items {
		key := source.Key{Namespace: namespaces.Items[i].Name, Source: name}
		set := labels.Set(namespaces.Items[i].Labels)
		found := canary.Copy{Record: g.Resolver.Records.Get(key), InCanaryNamespace: copies.Policy.IsCanaryNamespace(set)}
		if found.Record == nil || !copies.Policy.SelectsNamespace(set) {
			continue
		}
		if found.InCanaryNamespace {
			var err error
			found.SourceConsumers, err = g.consumersOfCopy(ctx, key, copies.Policy)
			goesFirst := func(c canary.Consumer) bool { return followsOthers || c.HasCanaryLabel }
			if err == nil && key.Namespace != g.Facts.Namespace && slices.ContainsFunc(found.Consumers, goesFirst) {
				err = g.awaitReadOfCopy(ctx, key, found.Record)
			}
			if err != nil {
				return err
			}
		}
		copies.All = append(copies.All, found)
		if key.Namespace == g.Facts.Namespace {
			copies.Own = found
		}
	}
	if copies.Own.Record == nil {
		return workload.ErrWorkloadChanged // The cache does not show the namespace yet, or the source was just deleted.
	}
	stored, err := g.Resolver.ListPolicies(ctx, g.Facts.Namespace)
	copies.Former = g.formerCopies(copies.Policy, PolicyNames(stored), name, namespaces.Items)
	return err
}

// formerCopies finds in the ledger the trials of namespaces that no longer supply the canaries of a policy.
func (g *Gathering) formerCopies(
	p policy.Policy, existingPolicies []string, name sourceref.Source, namespaces []corev1.Namespace,
) (former []canary.Copy) {
	existing := make(map[string]labels.Set, len(namespaces))
	for i := range namespaces {
		existing[namespaces[i].Name] = namespaces[i].Labels
	}
	for _, namespace := range g.TrialNamespaces() {
		set, exists := existing[namespace]
		if exists && p.SelectsNamespace(set) && p.IsCanaryNamespace(set) {
			continue
		}
		trials := g.Resolver.trialsIn(namespace).Of(name).SharedBy(p.Name, existingPolicies, exists)
		if record := g.Resolver.Records.Get(source.Key{Namespace: namespace, Source: name}); record != nil && len(trials) > 0 {
			consumers := canary.SourceConsumers{Namespace: namespace, Trials: trials}
			former = append(former, canary.Copy{Record: record, SourceConsumers: consumers})
		}
	}
	return former
}

// awaitReadOfCopy returns ErrWorkloadChanged if the copy of a workload that goes first was written after KICK read it. Until then, the
// new content of another namespace would look like its own change, and skip the wait.
func (g *Gathering) awaitReadOfCopy(ctx context.Context, key source.Key, record *sourcerecord.Record) error {
	metadata, err := g.Resolver.Sources.Metadata(ctx, key)
	if metadata != nil && g.ReconcileCache.awaitsRead(key, metadata.ResourceVersion, record.ResourceVersion, g.Now()) {
		return workload.ErrWorkloadChanged
	}
	return err
}

// consumersOfCopy returns the consumers that the policy p selects. A workload that only another policy selects cannot be a canary for p.
func (g *Gathering) consumersOfCopy(ctx context.Context, key source.Key, p policy.Policy) (shared canary.SourceConsumers, err error) {
	lookup, err := g.lookupIn(ctx, key.Namespace)
	if err != nil {
		return shared, err
	}
	shared, err = g.sharedSource(ctx, key, lookup)
	unselected := func(c canary.Consumer) bool { return !slices.Contains(c.Policy.Names(), p.Name) }
	shared.Consumers = slices.DeleteFunc(shared.Consumers, unselected)
	if errors.Is(err, workload.ErrWorkloadChanged) {
		return shared, nil // The record of a deleted source stays for a while.
	}
	return shared, err
}
