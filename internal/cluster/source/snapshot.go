package source

import (
	"context"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

const (
	// listThreshold is the number of sources of one kind above which a list is cheaper than a request for each.
	listThreshold = 32
	pageSize      = 500
	// maxParallelGets is how many single requests are under way at once.
	maxParallelGets = 16
)

// Snapshots reads the metadata of many sources from the API server, for a caller that has no cache. It remembers which reads RBAC forbids,
// and does not repeat them.
type Snapshots struct {
	Live client.Reader

	forbidden sync.Map // By Key, with an empty name for the list of a kind.
}

// Of reads each of the sources once, and returns a reader that serves them from memory.
func (s *Snapshots) Of(ctx context.Context, namespace string, references []sourceref.Reference) *Reader {
	byKind := map[v1alpha1.SourceKind][]Key{}
	for _, reference := range references {
		byKind[reference.Kind] = append(byKind[reference.Kind], Key{Namespace: namespace, Source: reference.Source})
	}
	known := map[Key]getResult{}
	for _, keys := range byKind {
		if len(keys) <= listThreshold || !s.list(ctx, keys, known) {
			s.getEach(ctx, keys, known)
		}
	}
	return &Reader{Cache: snapshot{Reader: s.Live, known: known}, Live: s.Live}
}

// list reports whether it has found out about all the keys, which share a namespace and a kind.
func (s *Snapshots) list(ctx context.Context, keys []Key, known map[Key]getResult) bool {
	all := keys[0]
	all.Name = ""
	if _, forbidden := s.forbidden.Load(all); forbidden {
		return false
	}
	listed := map[string]*metav1.PartialObjectMetadata{}
	for next := ""; ; {
		page := metadataList(all.Kind)
		if err := s.Live.List(ctx, page, client.InNamespace(all.Namespace), client.Limit(pageSize), client.Continue(next)); err != nil {
			s.recordForbidden(all, err)
			return false // The single requests show the error, if they fail too.
		}
		for i := range page.Items {
			listed[page.Items[i].Name] = &page.Items[i]
		}
		next = page.Continue
		if next == "" {
			break
		}
	}
	for _, key := range keys {
		if metadata := listed[key.Name]; metadata != nil {
			known[key] = getResult{metadata: metadata}
		} else {
			known[key] = getResult{err: apierrors.NewNotFound(schema.GroupResource{Resource: string(key.Kind)}, key.Name)}
		}
	}
	return true
}

func (s *Snapshots) getEach(ctx context.Context, keys []Key, known map[Key]getResult) {
	var mutex sync.Mutex
	workqueue.ParallelizeUntil(ctx, maxParallelGets, len(keys), func(i int) {
		got := s.get(ctx, keys[i])
		mutex.Lock()
		defer mutex.Unlock()
		known[keys[i]] = got
	})
}

func (s *Snapshots) get(ctx context.Context, key Key) getResult {
	if cachedErr, forbidden := s.forbidden.Load(key); forbidden {
		return getResult{err: cachedErr.(error)}
	}
	got := getResult{metadata: Metadata(key.Kind)}
	got.err = s.Live.Get(ctx, key.objectKey(), got.metadata)
	s.recordForbidden(key, got.err)
	return got
}

func (s *Snapshots) recordForbidden(key Key, err error) {
	if apierrors.IsForbidden(err) {
		s.forbidden.Store(key, err)
	}
}

// getResult is what the API server has returned for a source.
type getResult struct {
	metadata *metav1.PartialObjectMetadata
	err      error
}

// snapshot serves the metadata that it knows, and passes every other read on.
type snapshot struct {
	client.Reader
	known map[Key]getResult
}

// Get implements client.Reader.
func (s snapshot) Get(ctx context.Context, name client.ObjectKey, object client.Object, options ...client.GetOption) error {
	kind := v1alpha1.SourceKind(object.GetObjectKind().GroupVersionKind().Kind)
	got, known := s.known[Key{Namespace: name.Namespace, Kind: kind, Name: name.Name}]
	into, isMetadata := object.(*metav1.PartialObjectMetadata)
	if !known || !isMetadata {
		return s.Reader.Get(ctx, name, object, options...)
	}
	if got.err == nil {
		into.ObjectMeta = got.metadata.ObjectMeta
	}
	return got.err
}

// List implements client.Reader. It keeps what it has listed, which saves a request for each source that a pattern matches.
func (s snapshot) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	kind := v1alpha1.SourceKind(strings.TrimSuffix(list.GetObjectKind().GroupVersionKind().Kind, "List"))
	err := s.Reader.List(ctx, list, options...)
	if listed, isMetadata := list.(*metav1.PartialObjectMetadataList); isMetadata && err == nil {
		for i := range listed.Items {
			if key := KeyOf(kind, &listed.Items[i]); s.known[key] == (getResult{}) {
				s.known[key] = getResult{metadata: &listed.Items[i]}
			}
		}
	}
	return err
}
