package ledger

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// The writer of a source's content has changed a label. The next leader has to know that write, or it would mistake its timestamp for the
// time of a change.
func TestANewLeaderKnowsTheWritesThatWereSeen(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	at := func(minutes int) time.Time { return noon.Add(time.Duration(minutes) * time.Minute) }
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c := fake.NewClientBuilder().WithScheme(scheme).Build()
	lead := func() *Store {
		store := NewStore(c, c, "kick-system")
		if err := store.Load(t.Context()); err != nil {
			t.Fatal(err)
		}
		return store
	}
	key := source.Key{Namespace: "shop", Kind: v1alpha1.Secret, Name: "db"}
	state := func(version, content, keyID string, lastWrite time.Time) sourcerecord.SourceState {
		return sourcerecord.SourceState{ResourceVersion: version, Fingerprint: []byte(content), KeyID: keyID, LastWrite: lastWrite}
	}

	store := lead()
	first, _ := sourcerecord.Observe(nil, state("1", "both", "k", at(0)), at(0))
	first.Pending = false // delivered
	if err := store.Put(t.Context(), key, nil, first); err != nil {
		t.Fatal(err)
	}
	labelled, result := sourcerecord.Observe(store.Get(key), state("2", "both", "k", at(60)), at(60))
	if result != sourcerecord.MetaOnly {
		t.Fatal(result)
	}
	store.UpdateInMemory(key, *store.Get(key), labelled)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := NewFlusher(store, clocktesting.NewFakeClock(noon)).Start(stopped); err != nil {
		t.Fatal(err)
	}

	// The Pods were started after that, at 90 minutes.
	known := lead().Get(key)
	t.Run("a key removed meanwhile is no older than the Pods", func(t *testing.T) {
		// The API server updates no timestamp for such a write.
		removed, _ := sourcerecord.Observe(known, state("3", "one", "k", at(60)), at(120))
		if !removed.ChangedAt.Equal(at(120)) {
			t.Errorf("changed at %s: the change is lost", removed.ChangedAt)
		}
	})
	t.Run("an upgrade to another encoding restarts nothing", func(t *testing.T) {
		same, _ := sourcerecord.Observe(known, state("2", "as another digest", "another", at(60)), at(120))
		if same.Pending || !same.ChangedAt.Equal(at(0)) {
			t.Errorf("delivered as a change of %s", same.ChangedAt)
		}
	})
}
