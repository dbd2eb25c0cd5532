package scan

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/revocation"
)

// valuesPageSize bounds the memory of a list with values, of which each object may have a megabyte.
const valuesPageSize = 32

// Expected holds, by key, the values that every copy of a source has to have.
type Expected map[string]credential.Value

// Keys returns the keys in order.
func (e Expected) Keys() []string { return slices.Sorted(maps.Keys(e)) }

// contents is what a scan keeps of a source whose values it has read.
type contents struct {
	revocation.Values
	immutable bool
}

// readsValues reports whether the user has passed a value to compare with. Any other scan fetches only metadata.
func (q *Query) readsValues() bool { return len(q.Expected) > 0 || q.OldValue != nil }

// checksByValue reports whether the values of a source show that it has changed, so that its check does not have to wait for KICK.
func (q *Query) checksByValue(key source.Key) bool {
	return len(q.Expected) > 0 || slices.Contains(q.FormerPlaces, key)
}

// readSourcesWithValues runs after the Pods are read. A value that a Pod has read is then still there, or its source has a later write.
func (i *inventory) readSourcesWithValues(ctx context.Context) error {
	i.contents = map[source.Key]contents{}
	for _, kind := range source.Kinds() {
		if i.query.OldValue == nil && kind != i.query.Source.Kind {
			continue
		}
		switch err := i.readSources(ctx, kind); {
		case apierrors.IsForbidden(err):
			i.forbiddenReads = append(i.forbiddenReads, string(kind)+"s: you do not have permission to read their values")
		case err != nil:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		}
	}
	i.addListedSources()
	if i.ledger == nil {
		i.queryRecords(ctx)
	}
	return nil
}

// readValues compares and searches the values of a source, and keeps none of them.
func (i *inventory) readValues(ctx context.Context, key source.Key, object client.Object) {
	content := source.ContentOf(key.Kind, object)
	values := maps.Collect(content.Values())
	kept := revocation.Values{Keys: slices.Sorted(maps.Keys(values)), Comparisons: map[string]credential.Comparison{}}
	for _, name := range kept.Keys {
		if expected, named := i.query.Expected[name]; named {
			kept.Comparisons[name] = expected.Compare(values[name])
		}
		if i.query.OldValue == nil || ctx.Err() != nil { // One key can take seconds. The caller fails if the time is over.
			continue
		}
		switch i.query.OldValue.Find(values[name]) {
		case credential.Found:
			kept.WithOldValue = append(kept.WithOldValue, name)
			i.addPlace(key, name, content.Immutable, gitops.SyncWarning(object, key.DisplayName()+" in namespace "+key.Namespace))
		case credential.TooLarge:
			kept.TooLarge = append(kept.TooLarge, name)
		case credential.NotFound:
		}
	}
	i.contents[key] = contents{Values: kept, immutable: content.Immutable}
}

// How Helm marks the Secrets and ConfigMaps in which it stores its releases.
const (
	helmRecordType   = "helm.sh/release.v1"
	helmRecordPrefix = "sh.helm.release.v1."
)

// eachExceptHelmRecords visits the sources of a kind with their values. Helm's records are large, and keep every old value, so they are
// downloaded only if a Pod uses them.
func (i *inventory) eachExceptHelmRecords(ctx context.Context, kind v1alpha1.SourceKind, visit func(client.Object)) error {
	var records client.ListOption = client.MatchingFields{"type": helmRecordType}
	var others client.ListOption = client.MatchingFieldsSelector{Selector: fields.OneTermNotEqualSelector("type", helmRecordType)}
	if kind == v1alpha1.ConfigMap {
		notHelm, _ := labels.Parse("owner!=helm") // The selector is valid.
		records = client.MatchingLabels{"owner": "helm"}
		others = client.MatchingLabelsSelector{Selector: notHelm}
	}
	_, list := source.Whole(kind)
	if err := i.each(ctx, list, visit, client.Limit(valuesPageSize), others); err != nil {
		return err
	}
	used := i.usedSources()
	var wanted []client.ObjectKey
	if err := i.each(ctx, metadataList(corev1.SchemeGroupVersion, string(kind)), func(object client.Object) {
		onlyLabelled := kind == v1alpha1.ConfigMap && !strings.HasPrefix(object.GetName(), helmRecordPrefix)
		if onlyLabelled || used.Has(source.KeyOf(kind, object)) {
			wanted = append(wanted, client.ObjectKeyFromObject(object))
		}
	}, records); err != nil {
		return err
	}
	for _, key := range wanted {
		object, _ := source.Whole(kind)
		switch err := i.Client.Get(ctx, key, object); {
		case err == nil:
			visit(object)
		case !apierrors.IsNotFound(err):
			return fmt.Errorf("get %s: %w", key, err)
		}
	}
	return nil
}
