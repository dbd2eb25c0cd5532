package ledger_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The specs test the ledger on a real API server. These tests cover the failures that a server does not produce on demand.

func newClient(t *testing.T, funcs interceptor.Funcs) client.WithWatch {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return interceptor.NewClient(fake.NewClientBuilder().WithScheme(scheme).Build(), funcs)
}

func loaded(t *testing.T, c client.Client) *ledger.Store {
	t.Helper()
	store := ledger.NewStore(c, c, "kick-system")
	if err := store.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	return store
}

func key(name string) source.Key {
	return source.Key{Namespace: "shop", Kind: v1alpha1.Secret, Name: name}
}

// put changes what is on record.
func put(t *testing.T, store *ledger.Store, key source.Key, record sourcerecord.Record) error {
	t.Helper()
	return store.Put(t.Context(), key, store.Get(key), record)
}

func record(version string, pending bool) sourcerecord.Record {
	at := time.Date(2026, 8, 6, 12, 0, 0, 123456000, time.UTC)
	return sourcerecord.Record{
		ResourceVersion: version, ChangedAt: at, LastWrite: at.Truncate(time.Second), CreatedAt: at.Truncate(time.Second),
		Fingerprint: []byte{1, 2}, KeyID: "k", Encoding: 1, Pending: pending,
	}
}

func TestARecordSurvivesTheProcess(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	if err := put(t, loaded(t, c), key("db"), record("7", true)); err != nil {
		t.Fatal(err)
	}
	newLeader := loaded(t, c)
	got := newLeader.Get(key("db"))
	if got == nil || got.ResourceVersion != "7" || !got.Pending || !got.ChangedAt.Equal(record("7", true).ChangedAt) {
		t.Fatalf("the new leader finds %+v", got)
	}
	first := loaded(t, c).Key()
	second := newLeader.Key()
	if first.ID != second.ID {
		t.Errorf("the fingerprint key was recreated: %s, %s", first.ID, second.ID)
	}
}

func TestTheKeysOfARecordSurviveTheProcess(t *testing.T) {
	at := time.Date(2026, 8, 6, 12, 0, 0, 123456000, time.UTC)
	for name, keys := range map[string]sourcerecord.Keys{
		"none":                   {},
		"too many":               nil,
		"one, and a removed one": {{Name: "a", Digest: []byte{1}, ChangedAt: at}, {Name: "b", ChangedAt: at}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, interceptor.Funcs{})
			want := record("7", false)
			want.Keys = keys
			if err := put(t, loaded(t, c), key("db"), want); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(&want, loaded(t, c).Get(key("db"))); diff != "" {
				t.Errorf("the new leader finds (-want +got):\n%s", diff)
			}
		})
	}
}

// A ledger object has to stay below what etcd accepts, however many keys the sources have.
func TestSourcesOfManyKeysAreSpreadOverLedgers(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	big := record("7", false)
	big.Keys = sourcerecord.Keys{}
	for i := range 250 {
		big.Keys = append(big.Keys, sourcerecord.KeyRecord{
			Name: fmt.Sprintf("a-rather-long-name-of-a-key-%03d", i), Digest: make([]byte, 8), ChangedAt: big.ChangedAt,
		})
	}
	const sources = 60
	var group sync.WaitGroup
	for i := range sources {
		group.Go(func() {
			if err := put(t, store, key(fmt.Sprintf("s%d", i)), big); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	var list v1alpha1.KickLedgerList
	if err := c.List(t.Context(), &list); err != nil {
		t.Fatal(err)
	}
	records := 0
	for i := range list.Items {
		records += len(list.Items[i].Records)
		if encoded, _ := json.Marshal(list.Items[i]); len(encoded) > 1<<20 {
			t.Errorf("ledger %s has %d bytes", list.Items[i].Name, len(encoded))
		}
	}
	if len(list.Items) < 2 || records != sources {
		t.Errorf("%d ledgers with %d records", len(list.Items), records)
	}
}

func TestARecordIsNotSeenBeforeItIsDurable(t *testing.T) {
	boom := errors.New("boom")
	c := newClient(t, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			if _, ok := object.(*v1alpha1.KickLedger); ok {
				return boom
			}
			return c.Create(ctx, object, options...)
		},
	})
	store := loaded(t, c)
	if err := put(t, store, key("db"), record("7", true)); !errors.Is(err, boom) {
		t.Fatalf("put: %v", err)
	}
	if got := store.Get(key("db")); got != nil {
		t.Errorf("a record that was not stored is seen: %+v", got)
	}
}

func TestWritesOfOneNamespaceAreGrouped(t *testing.T) {
	release := make(chan struct{})
	writes := 0
	c := newClient(t, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			if _, ok := object.(*v1alpha1.KickLedger); ok {
				<-release
			}
			return c.Create(ctx, object, options...)
		},
	})
	store := loaded(t, c)
	store.OnWrite = func() { writes++ }
	const sources = 50
	var started, group sync.WaitGroup
	started.Add(sources)
	for i := range sources {
		group.Go(func() {
			started.Done()
			if err := put(t, store, key(fmt.Sprint(i)), record("1", true)); err != nil {
				t.Error(err)
			}
		})
	}
	started.Wait()
	close(release)
	group.Wait()
	if got := len(store.Keys()); got != sources {
		t.Errorf("%d records, want %d", got, sources)
	}
	if writes > sources/2 {
		t.Errorf("%d writes for %d records that were put together", writes, sources)
	}
}

func TestADeletedLedgerIsRecreatedFromMemory(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	for _, name := range []string{"a", "b"} {
		if err := put(t, store, key(name), record("1", false)); err != nil {
			t.Fatal(err)
		}
	}
	object := &v1alpha1.KickLedger{}
	if err := c.Get(t.Context(), types.NamespacedName{Namespace: "kick-system", Name: "shop"}, object); err != nil {
		t.Fatal(err)
	}
	if err := c.Delete(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	if err := put(t, store, key("a"), record("2", true)); err != nil {
		t.Fatal(err)
	}
	if newLeader := loaded(t, c); newLeader.Get(key("a")) == nil || newLeader.Get(key("b")) == nil {
		t.Error("records were lost with the object")
	}
}

func TestAnUnreadableRecordIsIgnored(t *testing.T) {
	for name, text := range map[string]string{
		"no JSON":          `"Secret db"`,
		"another type":     `{"kind":"Secret","name":"db"}`,
		"a field is wrong": `"{\"kind\":\"Secret\",\"name\":\"db\",\"changedAt\":\"yesterday\"}"`,
		"no name":          `"{\"kind\":\"Secret\"}"`,
		"unknown kind":     `"{\"kind\":\"Pod\",\"name\":\"db\"}"`,
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, interceptor.Funcs{})
			for _, source := range []string{"db", "cache"} {
				if err := put(t, loaded(t, c), key(source), record("7", false)); err != nil {
					t.Fatal(err)
				}
			}
			object := &v1alpha1.KickLedger{}
			if err := c.Get(t.Context(), types.NamespacedName{Namespace: "kick-system", Name: "shop"}, object); err != nil {
				t.Fatal(err)
			}
			if err := json.Unmarshal([]byte(text), &object.Records[1]); err != nil {
				t.Fatal(err)
			}
			if err := c.Update(t.Context(), object); err != nil {
				t.Fatal(err)
			}
			store := loaded(t, c)
			if store.Get(key("db")) != nil || store.Get(key("cache")) == nil || store.Size() != 1 {
				t.Errorf("on record are %v, want the other source alone", store.Keys())
			}
			snapshot, err := ledger.Read(t.Context(), c, "kick-system", "shop")
			if err != nil || snapshot.Size() != 1 {
				t.Errorf("a snapshot holds %d records (%v), want that of the other source", snapshot.Size(), err)
			}
			if err := put(t, store, key("db"), record("8", false)); err != nil {
				t.Errorf("the source cannot be recorded again: %v", err)
			}
		})
	}
}

func TestDeliveredChangesAreFlushedOnce(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	if err := put(t, store, key("db"), record("1", true)); err != nil {
		t.Fatal(err)
	}
	writes := 0
	store.OnWrite = func() { writes++ }
	store.UpdateInMemory(key("db"), *store.Get(key("db")), record("1", false))
	for range 2 {
		if err := store.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if writes != 1 {
		t.Errorf("%d writes, want 1", writes)
	}
	if got := loaded(t, c).Get(key("db")); got.Pending {
		t.Error("the change is still pending")
	}
}

func TestManyVersionsOfASourceShareOneWrite(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	if err := put(t, store, key("db"), record("1", false)); err != nil {
		t.Fatal(err)
	}
	writes := 0
	store.OnWrite = func() { writes++ }
	store.UpdateInMemory(key("db"), *store.Get(key("db")), record("2", false))
	store.UpdateInMemory(key("db"), *store.Get(key("db")), record("3", false))
	if err := store.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if stored := loaded(t, c).Get(key("db")).ResourceVersion; writes != 1 || stored != "3" {
		t.Errorf("%d writes, version %s in the ledger", writes, stored)
	}
}

func TestALedgerIsShardedAndDeletedWithItsLastRecord(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	const sources = 1001
	var group sync.WaitGroup
	for i := range sources {
		group.Go(func() {
			if err := put(t, store, key(fmt.Sprint(i)), record("1", false)); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	count := func() (objects, records int) {
		var list v1alpha1.KickLedgerList
		if err := c.List(t.Context(), &list); err != nil {
			t.Fatal(err)
		}
		for i := range list.Items {
			records += len(list.Items[i].Records)
		}
		return len(list.Items), records
	}
	if objects, records := count(); objects != 2 || records != sources {
		t.Errorf("%d objects hold %d records, want 2 and %d", objects, records, sources)
	}
	newLeader := loaded(t, c)
	for i := range sources {
		group.Go(func() {
			if err := newLeader.Delete(t.Context(), key(fmt.Sprint(i))); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if objects, records := count(); objects != 0 {
		t.Errorf("%d objects with %d records are left", objects, records)
	}
}

func TestRecordsThatComeTogetherAreWrittenTogether(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	writes := 0
	store.OnWrite = func() { writes++ }
	records := map[sourceref.Source]sourcerecord.Record{}
	for i := range 20 {
		records[key(fmt.Sprintf("s%d", i)).Source] = record("7", true)
	}
	if err := store.PutAll(t.Context(), "shop", records); err != nil {
		t.Fatal(err)
	}
	if got := len(loaded(t, c).Keys()); got != 20 || writes != 1 {
		t.Errorf("%d records after %d writes, want 20 after one", got, writes)
	}
}
