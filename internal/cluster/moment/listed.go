package moment

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/client-go/tools/pager"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	pageSize = 1000
	// subjectField selects the events of one object.
	subjectField = "involvedObject.uid"
)

// listed is one list. Its objects do not change once it is made.
type listed struct {
	mu      sync.Mutex
	err     error
	version string
	byName  map[client.ObjectKey]client.Object
	// byTerm has the objects in the API server's order. The zero term has all, and a term without a key those of a namespace.
	byTerm map[term][]client.Object
}

// term is a label, or the subject of an event, in one namespace.
type term struct{ namespace, key, value string }

func (l *listed) read(ctx context.Context, live client.Client, key listKey, keeps func(namespace string) bool) error {
	pages := pager.New(func(ctx context.Context, next metav1.ListOptions) (runtime.Object, error) {
		page, err := emptyList(live.Scheme(), key)
		if err != nil {
			return nil, err
		}
		err = live.List(ctx, page, client.InNamespace(key.namespace), client.Limit(next.Limit), client.Continue(next.Continue))
		l.version = page.GetResourceVersion()
		return page, err
	})
	pages.PageSize = pageSize
	pages.PageBufferSize = 0
	return pages.EachListItemWithAlloc(ctx, metav1.ListOptions{}, func(item runtime.Object) error {
		if object := item.(client.Object); keeps(object.GetNamespace()) {
			l.add(object)
		}
		return nil
	})
}

func emptyList(scheme *runtime.Scheme, key listKey) (client.ObjectList, error) {
	kind := key.kind.GroupVersion().WithKind(key.kind.Kind + "List")
	if key.onlyMetadata {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(kind)
		return list, nil
	}
	list, err := scheme.New(kind)
	if err != nil {
		return nil, fmt.Errorf("make a list: %w", err)
	}
	return list.(client.ObjectList), nil
}

func (l *listed) add(object client.Object) {
	namespace := object.GetNamespace()
	l.byName[client.ObjectKeyFromObject(object)] = object
	terms := slices.Compact([]term{{}, {namespace: namespace}})
	for key, value := range object.GetLabels() {
		terms = append(terms, term{namespace, key, value})
	}
	if event, is := object.(*corev1.Event); is {
		terms = append(terms, term{namespace, subjectField, string(event.InvolvedObject.UID)})
	}
	for _, t := range terms {
		l.byTerm[t] = append(l.byTerm[t], object)
	}
}

func (l *listed) get(kind schema.GroupVersionKind, name client.ObjectKey, into client.Object) error {
	found := l.byName[name]
	if found == nil {
		return apierrors.NewNotFound(schema.GroupResource{Group: kind.Group, Resource: strings.ToLower(kind.Kind) + "s"}, name.Name)
	}
	typed := into.GetObjectKind().GroupVersionKind()
	reflect.ValueOf(into).Elem().Set(reflect.ValueOf(found.DeepCopyObject()).Elem())
	into.GetObjectKind().SetGroupVersionKind(typed)
	return nil
}

func (l *listed) selectInto(into client.ObjectList, wanted *client.ListOptions) error {
	var items []runtime.Object
	for _, object := range l.candidates(wanted) {
		if wanted.LabelSelector == nil || wanted.LabelSelector.Matches(labels.Set(object.GetLabels())) {
			items = append(items, object.DeepCopyObject())
		}
	}
	into.SetResourceVersion(l.version)
	into.SetContinue("")
	return meta.SetList(into, items)
}

// candidates returns the shortest entry of the index that has all wanted objects.
func (l *listed) candidates(wanted *client.ListOptions) []client.Object {
	if subject, selects := subjectOf(wanted); selects {
		return l.byTerm[term{wanted.Namespace, subjectField, subject}]
	}
	shortest := l.byTerm[term{namespace: wanted.Namespace}]
	if wanted.LabelSelector == nil || wanted.Namespace == metav1.NamespaceAll {
		return shortest
	}
	requirements, _ := wanted.LabelSelector.Requirements()
	for _, r := range requirements {
		values := r.ValuesUnsorted()
		if !slices.Contains([]selection.Operator{selection.Equals, selection.In}, r.Operator()) || len(values) != 1 {
			continue
		}
		if entry := l.byTerm[term{wanted.Namespace, r.Key(), values[0]}]; len(entry) < len(shortest) {
			shortest = entry
		}
	}
	return shortest
}

// subjectOf returns the UID of the object whose events a list selects, if that is its only field.
func subjectOf(wanted *client.ListOptions) (uid string, selects bool) {
	if wanted.FieldSelector == nil || len(wanted.FieldSelector.Requirements()) != 1 || wanted.Namespace == metav1.NamespaceAll {
		return "", false
	}
	return wanted.FieldSelector.RequiresExactMatch(subjectField)
}
