package ledger_test

import (
	"context"
	"errors"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
)

// The watch may report KICK's own deletion before the response to it arrives.
func TestRestoringALedgerDuringItsDeletionLeavesNothing(t *testing.T) {
	var store *ledger.Store
	c := newClient(t, interceptor.Funcs{
		Delete: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.DeleteOption) error {
			err := c.Delete(ctx, object, options...)
			impatient, cancel := context.WithCancel(ctx)
			cancel()
			_ = store.Restore(impatient, object.GetName()) // Its write follows this one.
			return err
		},
	})
	store = loaded(t, c)
	err := errors.Join(put(t, store, key("db"), record("1", false)), store.Delete(t.Context(), key("db")), store.Flush(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	if left := loaded(t, c).Namespaces(); len(left) > 0 {
		t.Errorf("ledgers of %v are left", left)
	}
}

func TestAnEmptyLedgerThatAnotherLeaderHasFilledIsNotDeleted(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	empty := &v1alpha1.KickLedger{Namespace: "kick-system", Name: "shop", SourceNamespace: "shop"}
	if err := c.Create(t.Context(), empty); err != nil {
		t.Fatal(err)
	}
	former := loaded(t, c)
	if err := put(t, loaded(t, c), key("db"), record("1", true)); err != nil {
		t.Fatal(err)
	}
	if former.Restore(t.Context(), "shop") == nil {
		t.Error("the deletion has met no conflict")
	}
	if err := former.Restore(t.Context(), "shop"); err != nil {
		t.Fatal(err)
	}
	if loaded(t, c).Get(key("db")) == nil {
		t.Error("the record is lost")
	}
}

func TestAChangeIsStoredAfterAnotherLeaderHasDeletedTheLedger(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	leader := loaded(t, c)
	if err := put(t, leader, key("old"), record("1", false)); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(loaded(t, c).Delete(t.Context(), key("old")), put(t, leader, key("db"), record("2", true))); err != nil {
		t.Fatal(err)
	}
	if loaded(t, c).Get(key("db")) == nil {
		t.Error("the record is lost")
	}
}
