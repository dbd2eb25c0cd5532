package ledger

import (
	"context"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/fingerprint"
)

// LiveReader reads the stored ledger for the webhooks. The webhooks also run on replicas that are not the leader, and these have no Store.
type LiveReader struct {
	Live client.Reader
	// Namespace is KICK's own.
	Namespace string
}

// Key reads the key of the fingerprints.
func (r LiveReader) Key(ctx context.Context) (fingerprint.Key, error) {
	key, _, err := NewStore(r.Live, nil, r.Namespace).readKey(ctx)
	return key, err
}

// Snapshot reads the records of one namespace. Unlike Read, it loads no ledgers of other namespaces.
func (r LiveReader) Snapshot(ctx context.Context, namespace string) (*Snapshot, error) {
	var names metav1.PartialObjectMetadataList
	names.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("KickLedgerList"))
	if err := r.Live.List(ctx, &names, client.InNamespace(r.Namespace)); err != nil {
		return nil, fmt.Errorf("list the ledgers: %w", err)
	}
	snapshot := newSnapshot()
	for _, named := range names.Items {
		if prefix, _, _ := strings.Cut(named.Name, "."); prefix != namespace {
			continue
		}
		object := &v1alpha1.KickLedger{}
		if err := r.Live.Get(ctx, client.ObjectKeyFromObject(&named), object); err != nil {
			return nil, fmt.Errorf("read ledger %s: %w", named.Name, err)
		}
		snapshot.add(object)
	}
	return snapshot, nil
}
