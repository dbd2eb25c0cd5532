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
	return &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "KickLedger"}}
}

// Restore writes a ledger object again after its deletion. It does nothing for an object without records, which KICK has deleted itself.
func (s *Store) Restore(ctx context.Context, name string) error {
	namespace, _, _ := strings.Cut(name, ".")
	if trials := s.Trials(namespace); name == namespace+trialsSuffix && len(trials) > 0 {
		s.UpdateTrialsInMemory(namespace, slices.Clone)
		return s.UpdateTrials(ctx, namespace, slices.Clone)
	}
	nsLedger := s.ledgerFor(namespace, false)
	if nsLedger == nil {
		return nil
	}
	nsLedger.mu.Lock()
	for _, shard := range nsLedger.shards {
		if shard.name == name && len(shard.records) > 0 {
			shard.updates++
		}
	}
	nsLedger.mu.Unlock()
	return nsLedger.flush(ctx)
}
