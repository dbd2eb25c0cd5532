package ledger

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Metadata returns an empty KickLedger that holds metadata alone, for watches.
func Metadata() *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{APIVersion: v1alpha1.GroupVersion.String(), Kind: "KickLedger"}
}

// Restore makes a ledger object match the memory: it writes a deleted object again, and deletes an empty one.
func (s *Store) Restore(ctx context.Context, name string) error {
	namespace, _, _ := strings.Cut(name, ".")
	if name == namespace+trialsSuffix {
		s.UpdateTrialsInMemory(namespace, slices.Clone)
		return s.UpdateTrials(ctx, namespace, slices.Clone)
	}
	nsLedger := s.ledgerFor(namespace)
	if nsLedger == nil {
		return nil
	}
	nsLedger.mu.Lock()
	for _, shard := range nsLedger.shards {
		if shard.name == name {
			shard.updates++
		}
	}
	nsLedger.mu.Unlock()
	return nsLedger.flush(ctx)
}

// EmptyLedgers names the ledger objects that hold nothing. Older releases have left them behind.
func (s *Store) EmptyLedgers() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for namespace, stored := range s.trials {
		if len(stored.trials) == 0 {
			names = append(names, namespace+trialsSuffix)
		}
	}
	for _, nsLedger := range s.ledgers {
		names = append(names, nsLedger.emptyShards()...)
	}
	slices.Sort(names)
	return names
}
