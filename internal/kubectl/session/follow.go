package session

import (
	"context"
	"errors"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilwait "k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Follower gets the events of Follow, one at a time and in the API server's order.
type Follower interface {
	// Started announces the events from now on. If it is called again, the events in between are lost.
	Started()
	// Changed gets an object that was created, written or deleted.
	Changed(object client.Object, deleted bool)
}

// Follow passes on the changes of some objects until the context ends. It keeps no object, and reports no error: a watch that is forbidden
// or broken is tried again, after some seconds. So the caller has to poll too.
func (s *Session) Follow(ctx context.Context, empty client.ObjectList, follower Follower, filter client.ListOptions) {
	source := &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, _ metav1.ListOptions) (runtime.Object, error) {
			return s.currentVersion(ctx, empty, filter)
		},
		WatchFuncWithContext: func(ctx context.Context, from metav1.ListOptions) (watch.Interface, error) {
			options := filter
			options.Raw = &from
			events, err := s.Client.Watch(ctx, empty, &options)
			if err != nil {
				return nil, errStartOver
			}
			return events, nil
		},
	}
	reflector := cache.NewReflector(withoutInitialEvents{source}, nil, forwardingStore{follower}, 0)
	backoff := utilwait.Backoff{Duration: 10 * time.Second, Factor: 3, Steps: 3, Cap: 90 * time.Second}
	silent := logr.NewContext(ctx, logr.Discard())
	_ = backoff.DelayWithReset(clock.RealClock{}, 10*time.Minute).Until(silent, true, true, func(ctx context.Context) (bool, error) {
		_ = reflector.ListAndWatchWithContext(ctx)
		return false, nil
	})
}

// errStartOver keeps a reflector from resuming after an outage, in which etcd may have been restored to earlier versions.
var errStartOver = errors.New("the watch has failed")

// currentVersion returns a list that has a resourceVersion and no items.
func (s *Session) currentVersion(ctx context.Context, empty client.ObjectList, filter client.ListOptions) (runtime.Object, error) {
	kind, err := s.Client.GroupVersionKindFor(empty)
	if err != nil {
		return nil, err
	}
	page := &metav1.PartialObjectMetadataList{}
	page.SetGroupVersionKind(kind)
	err = s.Client.List(ctx, page, &filter, client.Limit(1))
	return &metav1.List{ResourceVersion: page.ResourceVersion}, err
}

// withoutInitialEvents keeps a reflector from collecting all existing objects.
type withoutInitialEvents struct{ *cache.ListWatch }

// IsWatchListSemanticsUnSupported is how client-go asks.
func (withoutInitialEvents) IsWatchListSemanticsUnSupported() bool { return true }

// forwardingStore is a cache.ReflectorStore that stores nothing.
type forwardingStore struct{ follower Follower }

func (s forwardingStore) Add(object any) error    { return s.forward(object, false) }
func (s forwardingStore) Update(object any) error { return s.forward(object, false) }
func (s forwardingStore) Delete(object any) error { return s.forward(object, true) }
func (s forwardingStore) Resync() error           { return nil }

func (s forwardingStore) Replace([]any, string) error {
	s.follower.Started()
	return nil
}

func (s forwardingStore) forward(item any, deleted bool) error {
	if object, ok := item.(client.Object); ok {
		s.follower.Changed(object, deleted)
	}
	return nil
}
