package source

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/fingerprint"
	"github.com/kick-dev/kick/internal/core/observation"
)

const (
	// fewestTogether is the number of sources from which a list is cheaper than a read of each.
	fewestTogether = 4
	// mostTogether bounds the memory for an answer, since each source may have a megabyte.
	mostTogether = 16
	// longestSelector keeps the address of a list within what proxies accept, in bytes before escaping.
	longestSelector = 4000
	// listTimeout keeps a list without an answer from holding up the other namespaces.
	listTimeout = 5 * time.Second
)

// SightsTogether is Sight for those sources of one namespace that a few lists can read. The caller reads the rest one by one, which
// also shows any error. The sources must have no record.
func (r *Reader) SightsTogether(ctx context.Context, keys []Key, under fingerprint.Key) map[Key]observation.Sight {
	sights := map[Key]observation.Sight{}
	for _, kind := range Kinds() {
		ofKind := slices.DeleteFunc(slices.Clone(keys), func(key Key) bool { return key.Kind != kind })
		for group := range slices.Chunk(ofKind, mostTogether) {
			if len(group) < fewestTogether || !r.listInto(ctx, sights, group, under) {
				break
			}
		}
	}
	return sights
}

// listInto reads sources of one kind by one list, and reports whether it could.
func (r *Reader) listInto(ctx context.Context, sights map[Key]observation.Sight, keys []Key, under fingerprint.Key) bool {
	kind, namespace := keys[0].Kind, keys[0].Namespace
	known := metadataList(kind)
	if r.Cache.List(ctx, known, client.InNamespace(namespace)) != nil {
		return false
	}
	options, list := listOfOnly(keys, known.Items), kinds[kind].list()
	if options == nil {
		return false
	}
	r.listing.Lock()
	defer r.listing.Unlock()
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if r.Live.List(ctx, list, options) != nil {
		return false
	}
	err := meta.EachListItem(list, func(item runtime.Object) error {
		object := item.(client.Object)
		if key := KeyOf(kind, object); slices.Contains(keys, key) { // Another one may have been created just now.
			sights[key] = sightOf(kind, object, under)
		}
		return nil
	})
	return err == nil
}

// listOfOnly asks for the sources, no older than their known metadata. A selector cannot name several objects, so it excludes all others.
// An unconsumed source is in the answer only if the cache has yet to show it. The result is nil if there are too many others.
func listOfOnly(keys []Key, known []metav1.PartialObjectMetadata) *client.ListOptions {
	var others []fields.Selector
	newest := ""
	for i := range known {
		if name, version := known[i].Name, known[i].ResourceVersion; !slices.Contains(keys, KeyOf(keys[0].Kind, &known[i])) {
			others = append(others, fields.OneTermNotEqualSelector("metadata.name", name))
		} else if order, err := resourceversion.CompareResourceVersion(version, newest); err != nil || order > 0 {
			newest = version
		}
	}
	selector := fields.AndSelectors(others...)
	if newest == "" || len(selector.String()) > longestSelector {
		return nil
	}
	return &client.ListOptions{
		Namespace: keys[0].Namespace, FieldSelector: selector,
		Raw: &metav1.ListOptions{ResourceVersion: newest, ResourceVersionMatch: metav1.ResourceVersionMatchNotOlderThan},
	}
}
