package ledger_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/testing/skip"
)

// maxRequest is what etcd accepts by default (--max-request-bytes).
const maxRequest = 3 << 19

// Each release of an application replaces a file in its ConfigMap by one of another name: app.<hash>.js. The ledger remembers
// removed keys, and has to stay below what etcd accepts all the same.
func TestSourcesWhoseKeysComeAndGoCanBeRecordedForEver(t *testing.T) {
	skip.IfShort(t)
	largest := 0
	limited := func(object client.Object) error {
		if _, ok := object.(*v1alpha1.KickLedger); !ok {
			return nil
		}
		text, err := json.Marshal(object)
		if err != nil {
			return err
		}
		largest = max(largest, len(text))
		if len(text) > maxRequest {
			return errors.New("etcdserver: request is too large")
		}
		return nil
	}
	c := newClient(t, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			return errors.Join(limited(object), c.Create(ctx, object, options...))
		},
		Update: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.UpdateOption) error {
			if err := limited(object); err != nil {
				return err
			}
			return c.Update(ctx, object, options...)
		},
	})
	store := loaded(t, c)
	const applications, releases = 80, 260
	now := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	records := map[string]*sourcerecord.Record{}
	for release := range releases {
		recorded := release%64 == 0 || release == releases-1 // To save time.
		var group sync.WaitGroup
		for i := range applications {
			name := fmt.Sprintf("application-%d", i)
			now = now.Add(time.Second)
			next, _ := sourcerecord.Observe(records[name], sourcerecord.SourceState{
				ResourceVersion: fmt.Sprint(now.Unix()), LastWrite: now, Fingerprint: fmt.Appendf(nil, "%032d", release), KeyID: "k",
				Keys: map[string][]byte{"index.html": []byte("12345678"), fmt.Sprintf("app.%08x.js", release): []byte("12345678")},
			}, now)
			records[name] = &next
			if recorded {
				group.Go(func() {
					if err := put(t, store, key(name), next); err != nil {
						t.Errorf("release %d of %s cannot be recorded: %v", release, name, err)
					}
				})
			}
		}
		group.Wait()
		if t.Failed() {
			t.Fatalf("the largest ledger would have %d bytes", largest)
		}
	}
	newLeader := loaded(t, c)
	if newLeader.Size() != applications || store.Size() != applications {
		t.Errorf("%d records in memory, %d in the ledgers, want %d", store.Size(), newLeader.Size(), applications)
	}
	for name, want := range records {
		for who, s := range map[string]*ledger.Store{"memory": store, "the ledgers": newLeader} {
			if got := s.Get(key(name)); got == nil || got.ResourceVersion != want.ResourceVersion || len(got.Keys) != len(want.Keys) {
				t.Fatalf("%s of %s is not the last one", who, name)
			}
		}
	}
}

// A record that moves to another ledger, which cannot be written at first, is neither lost nor there twice.
func TestARecordThatMovesToAnotherLedgerSurvivesAFailedWrite(t *testing.T) {
	skip.IfShort(t)
	refuse := false
	c := newClient(t, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			if refuse {
				return errors.New("the API server is away")
			}
			return c.Create(ctx, object, options...)
		},
	})
	store := loaded(t, c)
	with := func(keys int) sourcerecord.Record {
		r := record(fmt.Sprint(keys), false)
		r.Keys = sourcerecord.Keys{}
		for i := range keys {
			r.Keys = append(r.Keys, sourcerecord.KeyRecord{Name: fmt.Sprintf("%0200d", i), Digest: make([]byte, 8), ChangedAt: r.ChangedAt})
		}
		return r
	}
	const sources = 14
	for _, keys := range []int{100, 500} {
		for i := range sources {
			name := key(fmt.Sprintf("s%d", i))
			refuse = keys == 500
			if refuse {
				if put(t, store, name, with(keys)) != nil && store.Get(name).ResourceVersion != "100" {
					t.Errorf("%s is lost after a failed write", name)
				}
				refuse = false
			}
			if err := put(t, store, name, with(keys)); err != nil {
				t.Fatal(err)
			}
		}
	}
	newLeader := loaded(t, c)
	if newLeader.Size() != sources || store.Size() != sources {
		t.Errorf("%d records in memory, %d in the ledgers, want %d", store.Size(), newLeader.Size(), sources)
	}
	for i := range sources {
		if got := newLeader.Get(key(fmt.Sprintf("s%d", i))); got == nil || got.ResourceVersion != "500" {
			t.Errorf("s%d: %+v", i, got != nil)
		}
	}
}
