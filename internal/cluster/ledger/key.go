package ledger

import (
	"context"
	"crypto/rand"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/core/fingerprint"
)

// KeySecret is the Secret in KICK's own namespace that holds the key of the fingerprints.
const KeySecret = "kick-fingerprint-key"

// keySecretKey is the entry of the KeySecret.
const keySecretKey = "key"

// KeyResult is the result of ReconcileKey.
type KeyResult string

// The results of ReconcileKey.
const (
	// KeyUnchanged: the Secret holds the key in use.
	KeyUnchanged KeyResult = "Kept"
	// KeyRestored: the Secret was deleted and holds the key in use again. Nothing is lost.
	KeyRestored KeyResult = "Restored"
	// KeyReplaced: the Secret holds another key, which KICK uses from now on. Every source has to be observed again to rebase its record.
	KeyReplaced KeyResult = "Replaced"
)

// ReconcileKey reconciles the key in use with its Secret. version is the Secret's current resourceVersion, empty if it was
// deleted. A Secret without a valid key is an error and leaves the key in use unchanged.
func (s *Store) ReconcileKey(ctx context.Context, version string) (KeyResult, error) {
	s.keyLock.Lock()
	defer s.keyLock.Unlock()
	if version != "" && version == s.keyVersion {
		return KeyUnchanged, nil
	}
	inUse := s.Key()
	stored, storedVersion, err := s.readKey(ctx)
	if apierrors.IsNotFound(err) {
		s.keyVersion, err = s.storeKey(ctx, inUse)
		return KeyRestored, err
	}
	if err != nil {
		return KeyUnchanged, err
	}
	s.keyVersion = storedVersion
	if stored.ID == inUse.ID {
		return KeyUnchanged, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.key = stored
	return KeyReplaced, nil
}

// loadKey reads the key of the fingerprints, or creates one if there is none. Records made under a lost key are rebased later.
func (s *Store) loadKey(ctx context.Context) (fingerprint.Key, error) {
	key, version, err := s.readKey(ctx)
	if apierrors.IsNotFound(err) {
		random := make([]byte, fingerprint.KeySize)
		rand.Read(random) // It never returns an error.
		key = fingerprint.NewKey(random)
		version, err = s.storeKey(ctx, key)
	}
	s.keyVersion = version
	return key, err
}

// readKey returns the key that is stored and the resourceVersion of its Secret.
func (s *Store) readKey(ctx context.Context) (key fingerprint.Key, version string, err error) {
	secret := &corev1.Secret{}
	if err := s.reader.Get(ctx, types.NamespacedName{Namespace: s.namespace, Name: KeySecret}, secret); err != nil {
		return key, "", fmt.Errorf("read the fingerprint key: %w", err)
	}
	stored := secret.Data[keySecretKey]
	if len(stored) != fingerprint.KeySize {
		return key, "", fmt.Errorf("the Secret %s/%s must hold %d bytes in its key %q; delete the Secret, and KICK creates a valid one",
			s.namespace, KeySecret, fingerprint.KeySize, keySecretKey)
	}
	return fingerprint.NewKey(stored), secret.ResourceVersion, nil
}

// storeKey makes the Secret of a key and returns its resourceVersion.
func (s *Store) storeKey(ctx context.Context, key fingerprint.Key) (version string, err error) {
	secret := &corev1.Secret{
		Namespace: s.namespace, Name: KeySecret,
		Data: map[string][]byte{keySecretKey: key.Secret},
	}
	if err := s.writer.Create(ctx, secret); err != nil {
		return "", fmt.Errorf("store the fingerprint key: %w", err)
	}
	return secret.ResourceVersion, nil
}
