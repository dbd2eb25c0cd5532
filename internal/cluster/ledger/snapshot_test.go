package ledger_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestASnapshotHoldsTimesAndKeysButNoDigest(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	changed := time.Date(2026, 8, 6, 12, 0, 0, 1000, time.UTC)
	stored := sourcerecord.Record{
		ResourceVersion: "7", ChangedAt: changed, Fingerprint: []byte("digest-of-all"), KeyID: "k", Pending: true,
		Previous: sourcerecord.PreviousVersions{
			{Digest: []byte("digest-of-all"), Until: changed.Add(-time.Hour)}, {Digest: []byte("digest-between")},
		},
		Tried: sourcerecord.PreviousVersions{{Digest: []byte("digest-tried")}},
		Keys:  sourcerecord.Keys{{Name: "gone", ChangedAt: changed}, {Name: "user", Digest: []byte("digest-u"), ChangedAt: changed}},
	}
	if err := put(t, store, key("db"), stored); err != nil {
		t.Fatal(err)
	}
	snapshot, err := ledger.Read(t.Context(), c, "kick-system", "shop")
	if err != nil {
		t.Fatal(err)
	}
	read := snapshot.Get(key("db"))
	if read == nil || !read.ChangedAt.Equal(changed) || read.ResourceVersion != "7" {
		t.Fatalf("read %+v", read)
	}
	reference := sourceref.Reference{Kind: v1alpha1.Secret, Name: "db", RequiredKeys: []string{"user"}}
	if missing := read.MissingKey(reference); missing != "" {
		t.Errorf("missing key %q, which exists", missing)
	}
	reference.RequiredKeys = []string{"gone"}
	if missing := read.MissingKey(reference); missing != "gone" {
		t.Errorf("missing key %q, want the removed key", missing)
	}
	if spans := read.SameContentPeriods(sourceref.Reference{AllKeys: true}); len(spans) != 1 {
		t.Fatalf("the content was there before in %v, of %v", spans, read.Previous)
	}
	if revert, _ := read.Revert(); !revert.ToOlderContent {
		t.Errorf("the order of the contents is lost: %v", read.Previous)
	}
	if text := fmt.Sprintf("%s %+v %s %s", read.Fingerprint, read.Keys, read.Previous[0].Digest, read.Previous[1].Digest); strings.Contains(text, "digest") {
		t.Errorf("a digest is leaked: %s", text)
	}
	if read.Tried != nil {
		t.Errorf("a digest is leaked: %+v", read.Tried)
	}
	if snapshot.Size() != 1 || snapshot.Pending() != 1 || snapshot.Ledgers() != 1 {
		t.Errorf("%d records, %d pending, in %d ledgers", snapshot.Size(), snapshot.Pending(), snapshot.Ledgers())
	}
	other, err := ledger.Read(t.Context(), c, "kick-system", "bank")
	if err != nil || other.Size() != 0 || other.Get(key("db")) != nil {
		t.Errorf("of another namespace: %d records, %v", other.Size(), err)
	}
}
