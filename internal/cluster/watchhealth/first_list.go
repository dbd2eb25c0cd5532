package watchhealth

import (
	"context"
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/internalversion"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
)

// ErrNotListed means that a cache lacks the objects of a namespace. The namespace looks empty, and must not be treated as empty.
var ErrNotListed = errors.New("KICK has not been able to read the namespace since it started")

// refusedList is the first list of an informer, which the API server has forbidden.
type refusedList struct {
	store cache.Store
	err   error
}

// CheckListed returns ErrNotListed until every informer of a namespace that has started empty has stored a list.
func (t *Tracker) CheckListed(namespace string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, list := range t.refused[namespace] {
		if list.store.LastStoreSyncResourceVersion() == "" {
			return fmt.Errorf("%w: %w", ErrNotListed, list.err)
		}
	}
	return nil
}

// StartedWithout reports whether an informer of a namespace has started empty, even if it has stored a list since.
func (t *Tracker) StartedWithout(namespace string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.refused[namespace]) > 0
}

// NewInformer creates an informer that starts empty if its first list is forbidden in one of the tracker's namespaces, and keeps trying.
// controller-runtime starts no controller before the informers of all namespaces have synced. Readers have to ask CheckListed.
func (t *Tracker) NewInformer(
	lists cache.ListerWatcher, create func(cache.ListerWatcher) cache.SharedIndexInformer,
) cache.SharedIndexInformer {
	l := &firstLister{tracker: t, delegate: cache.ToListerWatcherWithContext(lists)}
	informer := create(&cache.ListWatch{ListWithContextFunc: l.list, WatchFuncWithContext: l.watch})
	l.informer = informer
	return informer
}

// firstLister lists and watches for one informer, whose calls never overlap.
type firstLister struct {
	tracker  *Tracker
	delegate cache.ListerWatcherWithContext
	informer cache.SharedIndexInformer
	// refusal is the error that an empty list has replaced, nil for none.
	refusal error
}

func (l *firstLister) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	list, err := l.delegate.ListWithContext(ctx, options)
	first := l.refusal == nil && l.informer.LastSyncResourceVersion() == ""
	if first && apierrors.IsForbidden(err) && l.tracker.recordRefusal(refusedList{l.informer.GetStore(), err}) {
		l.refusal = err
		return &internalversion.List{}, nil
	}
	return list, err
}

// watch fails after the empty list, so that the informer lists again. A watch would deliver the objects without saying when it has all.
func (l *firstLister) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	if l.refusal != nil && options.ResourceVersion == "" && options.SendInitialEvents == nil {
		return nil, l.refusal
	}
	return l.delegate.WatchWithContext(ctx, options)
}

// recordRefusal reports whether the list was of one of the tracker's namespaces. controller-runtime does not tell an informer its
// namespace, but the API server's message names it (k8s.io/apiserver, forbiddenMessage).
func (t *Tracker) recordRefusal(list refusedList) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, namespace := range t.namespaces {
		if strings.Contains(list.err.Error(), fmt.Sprintf("in the namespace %q", namespace)) {
			t.refused[namespace] = append(t.refused[namespace], list)
			return true
		}
	}
	return false
}
