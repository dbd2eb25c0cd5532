package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
)

// trialsSuffix ends the name of the ledger that holds the trials of a namespace. No editor can erase a failure there.
const trialsSuffix = ".canaries"

// storedTrials is the ledger of a namespace's trials.
type storedTrials struct {
	trials  canary.Trials
	version string
	// dirty is true if the API server may have other trials.
	dirty bool
}

// Trials returns the trials of a namespace. The result must not be modified.
func (s *Store) Trials(namespace string) canary.Trials { return s.storedTrials(namespace).trials }

// TrialNamespaces lists, in order, the namespaces that may have trials.
func (s *Store) TrialNamespaces() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.trials))
}

// ReadTrials returns the stored trials by namespace. It needs the permission to list ledgers in KICK's own namespace.
func ReadTrials(ctx context.Context, reader client.Reader, kickNamespace string) (map[string]canary.Trials, error) {
	trials := map[string]canary.Trials{}
	err := eachLedger(ctx, reader, kickNamespace, func(object *v1alpha1.KickLedger) {
		trials[object.SourceNamespace] = append(trials[object.SourceNamespace], object.Trials...)
	})
	if err != nil {
		return nil, fmt.Errorf("list the ledgers of namespace %s: %w", kickNamespace, err)
	}
	return trials, nil
}

func (s *Store) storedTrials(namespace string) storedTrials {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trials[namespace]
}

func (s *Store) setTrials(namespace string, stored storedTrials) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trials[namespace] = stored
	if len(stored.trials) == 0 && stored.version == "" {
		delete(s.trials, namespace)
	}
}

// LoadUnknownTrials takes over the trials that a second leader has stored for a namespace. It reads nothing if it knows their ledger.
func (s *Store) LoadUnknownTrials(ctx context.Context, namespace string) error {
	defer s.trialLocks.Lock(namespace)()
	if s.storedTrials(namespace).version != "" {
		return nil
	}
	key := client.ObjectKey{Namespace: s.namespace, Name: namespace + trialsSuffix}
	current := &v1alpha1.KickLedger{}
	switch err := s.reader.Get(ctx, key, current); {
	case err == nil:
		s.setTrials(namespace, storedTrials{trials: current.Trials, version: current.ResourceVersion})
	case !apierrors.IsNotFound(err):
		return fmt.Errorf("read the ledger %s: %w", key.Name, err)
	}
	return nil
}

// UpdateTrialsInMemory changes the trials of a namespace. The next UpdateTrials makes them durable.
func (s *Store) UpdateTrialsInMemory(namespace string, edit func(canary.Trials) canary.Trials) {
	defer s.trialLocks.Lock(namespace)()
	stored := s.storedTrials(namespace)
	s.setTrials(namespace, storedTrials{trials: edit(stored.trials), version: stored.version, dirty: true})
}

// UpdateTrials changes the trials of a namespace, and waits until they are durable. After a conflict it takes over what the other writer
// has stored, and returns the error.
func (s *Store) UpdateTrials(ctx context.Context, namespace string, edit func(canary.Trials) canary.Trials) error {
	defer s.trialLocks.Lock(namespace)()
	stored := s.storedTrials(namespace)
	object := &v1alpha1.KickLedger{
		Namespace: s.namespace, Name: namespace + trialsSuffix, ResourceVersion: stored.version,
		SourceNamespace: namespace, Trials: edit(stored.trials),
	}
	trials := canary.Trials(slices.Clone(object.Trials))
	if !stored.dirty && equality.Semantic.DeepEqual(trials, stored.trials) {
		return nil
	}
	version, err := s.write(ctx, object)
	switch current := (&v1alpha1.KickLedger{}); {
	case err == nil:
		s.setTrials(namespace, storedTrials{trials: trials, version: version})
		return nil
	case !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err):
		s.OnWriteError()
	case s.reader.Get(ctx, client.ObjectKeyFromObject(object), current) == nil:
		s.setTrials(namespace, storedTrials{trials: current.Trials, version: current.ResourceVersion})
	}
	return fmt.Errorf("write the ledger %s: %w", object.Name, err)
}
