package source_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/fingerprint"
)

// numbered serves Secrets whose names are their versions. Its content has one more than its metadata shows.
type numbered struct {
	client.Reader
	count   int
	refusal error
	// answers holds the oldest accepted version and the size of each list of content.
	answers []string
	// open counts the lists of content that are under way.
	open       atomic.Int32
	overlapped bool
}

func (n *numbered) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	asked := (&client.ListOptions{}).ApplyOptions(options)
	named := func(i int) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: asked.Namespace, Name: strconv.Itoa(i), ResourceVersion: strconv.Itoa(i)}
	}
	switch list := list.(type) {
	case *metav1.PartialObjectMetadataList:
		for i := range n.count {
			list.Items = append(list.Items, metav1.PartialObjectMetadata{ObjectMeta: named(i + 1)})
		}
	case *corev1.SecretList:
		for i := range n.count + 1 {
			if asked.FieldSelector.Matches(fields.Set{"metadata.name": named(i + 1).Name}) {
				list.Items = append(list.Items, corev1.Secret{ObjectMeta: named(i + 1)})
			}
		}
		n.overlapped = n.overlapped || n.open.Add(1) > 1
		defer n.open.Add(-1)
		runtime.Gosched()
		n.answers = append(n.answers, fmt.Sprintf("%s: %d", asked.Raw.ResourceVersion, len(list.Items)))
		return n.refusal
	}
	return nil
}

func TestSourcesAreReadTogetherWithinBounds(t *testing.T) {
	for name, tc := range map[string]struct {
		wanted, read int
		secrets      *numbered
		answers      []string
	}{
		"too few for a list":    {3, 0, &numbered{count: 30}, nil},
		"some among others":     {10, 10, &numbered{count: 30}, []string{"10: 11"}},
		"too many for one list": {35, 32, &numbered{count: 40}, []string{"16: 17", "32: 17"}},
		"too many others":       {10, 0, &numbered{count: 1000}, nil},
		"a list that fails":     {35, 0, &numbered{count: 40, refusal: errors.New("no")}, []string{"16: 17"}},
	} {
		reader := &source.Reader{Cache: tc.secrets, Live: tc.secrets}
		sights := reader.SightsTogether(t.Context(), first(tc.wanted), fingerprint.Key{Secret: []byte("key")})
		if len(sights) != tc.read || !slices.Equal(tc.secrets.answers, tc.answers) {
			t.Errorf("%s: read %d sources by the lists %q, want %d by %q", name, len(sights), tc.secrets.answers, tc.read, tc.answers)
		}
	}
}

func TestOnlyOneListOfContentIsUnderWay(t *testing.T) {
	secrets := &numbered{count: 30}
	reader := &source.Reader{Cache: secrets, Live: secrets}
	var workers sync.WaitGroup
	for range 32 {
		workers.Go(func() { reader.SightsTogether(t.Context(), first(10), fingerprint.Key{Secret: []byte("key")}) })
	}
	if workers.Wait(); secrets.overlapped || len(secrets.answers) != 32 {
		t.Errorf("%d lists were made, want 32; they overlapped: %t", len(secrets.answers), secrets.overlapped)
	}
}

func first(count int) (keys []source.Key) {
	for i := range count {
		keys = append(keys, source.Key{Namespace: "shop", Source: deps.Source{Kind: v1alpha1.Secret, Name: strconv.Itoa(i + 1)}})
	}
	return keys
}
