package ledger_test

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/cluster/ledger"
)

func keySecret(value string) *corev1.Secret {
	secret := &corev1.Secret{Data: map[string][]byte{"key": []byte(value)}}
	secret.Namespace = "kick-system"
	secret.Name = ledger.KeySecret
	return secret
}

func TestAnInvalidKeyIsRefused(t *testing.T) {
	c := newClient(t, interceptor.Funcs{})
	if err := c.Create(t.Context(), keySecret("short")); err != nil {
		t.Fatal(err)
	}
	if err := ledger.NewStore(c, c, "kick-system").Load(t.Context()); err == nil {
		t.Error("a short key was accepted")
	}
}

func TestTheKeyIsReconciledWithItsSecret(t *testing.T) {
	const other = "0123456789abcdef0123456789abcdef"
	for name, tc := range map[string]struct {
		edit     func(context.Context, client.Client, *corev1.Secret) error
		want     ledger.KeyResult
		replaced bool // the key in use
		fails    bool
	}{
		"nothing happened": {
			func(context.Context, client.Client, *corev1.Secret) error { return nil }, ledger.KeyUnchanged, false, false,
		},
		"a label was added": {func(ctx context.Context, c client.Client, s *corev1.Secret) error {
			s.Labels = map[string]string{"a": "b"}
			return c.Update(ctx, s)
		}, ledger.KeyUnchanged, false, false},
		"it was deleted": {func(ctx context.Context, c client.Client, s *corev1.Secret) error {
			return c.Delete(ctx, s)
		}, ledger.KeyRestored, false, false},
		"another key was stored": {func(ctx context.Context, c client.Client, s *corev1.Secret) error {
			s.Data["key"] = []byte(other)
			return c.Update(ctx, s)
		}, ledger.KeyReplaced, true, false},
		"the key was damaged": {func(ctx context.Context, c client.Client, s *corev1.Secret) error {
			s.Data["key"] = []byte("short")
			return c.Update(ctx, s)
		}, ledger.KeyUnchanged, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClient(t, interceptor.Funcs{})
			store := loaded(t, c)
			before := store.Key()
			stored := keySecret("")
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(stored), stored); err != nil {
				t.Fatal(err)
			}
			if err := tc.edit(t.Context(), c, stored); err != nil {
				t.Fatal(err)
			}
			version := ""
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(stored), stored); err == nil {
				version = stored.ResourceVersion
			}
			result, err := store.ReconcileKey(t.Context(), version)
			if result != tc.want || (err != nil) != tc.fails {
				t.Errorf("the key was %s, error %v, want %s", result, err, tc.want)
			}
			if replaced := store.Key().ID != before.ID; replaced != tc.replaced {
				t.Errorf("another key is in use: %t, want %t", replaced, tc.replaced)
			}
			if newLeader := ledger.NewStore(c, c, "kick-system"); !tc.fails {
				if err := newLeader.Load(t.Context()); err != nil || newLeader.Key().ID != store.Key().ID {
					t.Errorf("a new leader uses key %q, want %q, error %v", newLeader.Key().ID, store.Key().ID, err)
				}
			}
		})
	}
}
