package ledger_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
)

func TestAFormerLeaderCannotOverwriteTheNewLeader(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	old := loaded(t, c)
	if err := put(t, old, key("db"), record("1", false)); err != nil {
		t.Fatal(err)
	}
	newLeader := loaded(t, c)
	if err := put(t, newLeader, key("db"), record("2", true)); err != nil {
		t.Fatal(err)
	}
	if err := put(t, old, key("db"), record("3", true)); !apierrors.IsConflict(err) {
		t.Fatalf("the old leader's write: %v, want a conflict", err)
	}
	if got := old.Get(key("db")); got == nil || got.ResourceVersion != "2" {
		t.Errorf("the old leader believes %+v, want what the new leader stored", got)
	}
}

// A leader may stall for longer than its lease. Changes queued behind its failed write rest on the same old records, so they
// must not be written with the reloaded version.
func TestChangesQueuedBehindAConflictFailToo(t *testing.T) {
	writing := make(chan struct{})
	goOn := make(chan struct{})
	slow := false
	c := newClient(t, interceptor.Funcs{
		Update: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.UpdateOption) error {
			if slow {
				slow = false
				close(writing)
				<-goOn
			}
			return c.Update(ctx, object, options...)
		},
	})
	old := loaded(t, c)
	for _, name := range []string{"a", "b"} {
		if err := put(t, old, key(name), record("1", false)); err != nil {
			t.Fatal(err)
		}
	}
	before := old.Get(key("b"))
	errs := make(chan error, 2)
	newLeader := loaded(t, c)
	slow = true
	go func() { errs <- put(t, old, key("a"), record("2", true)) }()
	<-writing
	for _, name := range []string{"a", "b"} {
		if err := put(t, newLeader, key(name), record("3", true)); err != nil {
			t.Fatal(err)
		}
	}
	go func() { errs <- old.Put(t.Context(), key("b"), before, record("2", true)) }()
	close(goOn)
	for range 2 {
		if err := <-errs; err == nil {
			t.Error("a change that was decided on an old record was written")
		}
	}
	old.UpdateInMemory(key("b"), *before, record("2", false))
	for _, name := range []string{"a", "b"} {
		if got := loaded(t, c).Get(key(name)).ResourceVersion; got != "3" {
			t.Errorf("the record of %s is at %s, want that of the new leader", name, got)
		}
		if got := old.Get(key(name)).ResourceVersion; got != "3" {
			t.Errorf("the former leader remembers %s at %s, want what the new leader wrote", name, got)
		}
	}
}

// A conflict discards the in-memory update that says that a change was delivered.
func TestAPendingChangeFoundAfterAConflictIsDeliveredAgain(t *testing.T) {
	conflicts := false
	c := newClient(t, interceptor.Funcs{
		Update: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.UpdateOption) error {
			if conflicts {
				conflicts = false
				return apierrors.NewConflict(v1alpha1.GroupVersion.WithResource("kickledgers").GroupResource(), object.GetName(), nil)
			}
			return c.Update(ctx, object, options...)
		},
	})
	store := loaded(t, c)
	var outdated []source.Key
	store.OnConflict = func(keys ...source.Key) { outdated = append(outdated, keys...) }
	for name, pending := range map[string]bool{"a": true, "b": false} {
		if err := put(t, store, key(name), record("1", pending)); err != nil {
			t.Fatal(err)
		}
	}
	store.UpdateInMemory(key("a"), *store.Get(key("a")), record("1", false))
	conflicts = true
	if err := store.Flush(t.Context()); err == nil {
		t.Fatal("the conflict was lost")
	}
	if diff := cmp.Diff([]source.Key{key("a")}, outdated); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestASourceWhoseRecordWasRemovedIsObservedAgain(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	var outdated []source.Key
	store.OnConflict = func(keys ...source.Key) { outdated = append(outdated, keys...) }
	for _, name := range []string{"a", "b", "c"} {
		if err := put(t, store, key(name), record("1", false)); err != nil {
			t.Fatal(err)
		}
	}
	object := &v1alpha1.KickLedger{}
	if err := c.Get(t.Context(), types.NamespacedName{Namespace: "kick-system", Name: "shop"}, object); err != nil {
		t.Fatal(err)
	}
	object.Records = object.Records[1:]
	if err := c.Update(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	if err := put(t, store, key("c"), record("2", true)); !apierrors.IsConflict(err) {
		t.Fatalf("got %v, want a conflict", err)
	}
	if diff := cmp.Diff([]source.Key{key("a")}, outdated); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A restart waits until every source of the workload was read in its current version.
func TestASourceWhoseVersionWasOnlyInMemoryIsObservedAgain(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	store := loaded(t, c)
	var outdated []source.Key
	store.OnConflict = func(keys ...source.Key) { outdated = append(outdated, keys...) }
	for _, name := range []string{"a", "b", "c"} {
		if err := put(t, store, key(name), record("1", false)); err != nil {
			t.Fatal(err)
		}
	}
	relabelled := record("1", false)
	relabelled.ResourceVersion = "2"
	store.UpdateInMemory(key("b"), *store.Get(key("b")), relabelled)
	object := &v1alpha1.KickLedger{}
	if err := c.Get(t.Context(), types.NamespacedName{Namespace: "kick-system", Name: "shop"}, object); err != nil {
		t.Fatal(err)
	}
	object.Labels = map[string]string{"backup": "yes"}
	if err := c.Update(t.Context(), object); err != nil {
		t.Fatal(err)
	}
	if err := put(t, store, key("a"), record("2", true)); !apierrors.IsConflict(err) {
		t.Fatalf("got %v, want a conflict", err)
	}
	if diff := cmp.Diff([]source.Key{key("b")}, outdated); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// At shutdown one ledger is refused, for example by a quota or after an edit.
func TestAFailingLedgerDoesNotBlockTheOthersAtShutdown(t *testing.T) {
	refused := errors.New("refused")
	shuttingDown := false
	c := newClient(t, interceptor.Funcs{
		Update: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.UpdateOption) error {
			if shuttingDown && object.GetName() == "0" {
				return refused
			}
			return c.Update(ctx, object, options...)
		},
	})
	store := loaded(t, c)
	in := func(namespace int) source.Key {
		return source.Key{Namespace: fmt.Sprint(namespace), Source: key("db").Source}
	}
	const namespaces = 50
	for n := range namespaces {
		if err := put(t, store, in(n), record("1", false)); err != nil {
			t.Fatal(err)
		}
		store.UpdateInMemory(in(n), *store.Get(in(n)), record("2", false))
	}
	shuttingDown = true
	if err := store.Flush(t.Context()); !errors.Is(err, refused) {
		t.Errorf("Flush returned: %v", err)
	}
	newLeader := loaded(t, c)
	for n := 1; n < namespaces; n++ {
		if got := newLeader.Get(in(n)).ResourceVersion; got != "2" {
			t.Fatalf("the new leader knows namespace %d at version %s", n, got)
		}
	}
}
