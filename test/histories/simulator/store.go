package simulator

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apifields "k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Store holds the objects of the API server or of a cache. A stored object is never modified.
type Store map[Address]client.Object

// Address names an object. Only sources share a name with objects of other namespaces, so their name is qualified.
type Address struct{ Kind, Name string }

// AddressOf returns where a store keeps an object.
func AddressOf(object client.Object) Address {
	return AddressIn(KindOf(object), client.ObjectKeyFromObject(object))
}

// AddressIn returns where a store keeps the object of a kind with some key.
func AddressIn(kind string, key client.ObjectKey) Address {
	if isSource := kind == string(v1alpha1.Secret) || kind == string(v1alpha1.ConfigMap); isSource {
		return Address{kind, Qualified(key.Name, key.Namespace)}
	}
	return Address{kind, key.Name}
}

// KindOf returns the kind of an object, or of the items of a list.
func KindOf(object runtime.Object) string {
	if metadata, ok := object.(*metav1.PartialObjectMetadata); ok {
		return metadata.Kind
	}
	if list, ok := object.(*metav1.PartialObjectMetadataList); ok {
		return strings.TrimSuffix(list.Kind, "List")
	}
	return strings.TrimSuffix(reflect.TypeOf(object).Elem().Name(), "List")
}

// CopyInto overwrites the target with a deep copy of an object of the same type.
func CopyInto(target, object client.Object) {
	reflect.ValueOf(target).Elem().Set(reflect.ValueOf(object.DeepCopyObject()).Elem())
}

// NotFound is the answer for an object that does not exist.
func NotFound(name string) error { return apierrors.NewNotFound(schema.GroupResource{}, name) }

// Get implements client.Reader.
func (s Store) Get(_ context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	object := s[AddressIn(KindOf(target), key)]
	if object == nil || object.GetNamespace() != key.Namespace {
		return NotFound(key.Name)
	}
	CopyInto(target, object)
	return nil
}

// List implements client.Reader.
func (s Store) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	var items []runtime.Object
	for _, object := range s.All(KindOf(list)) {
		inNamespace := wanted.Namespace == "" || wanted.Namespace == object.GetNamespace()
		if inNamespace && Selects(wanted, object) {
			items = append(items, object.DeepCopyObject())
		}
	}
	return meta.SetList(list, items)
}

// Selects applies the label selector of a list, and to Secrets also its field selector.
func Selects(wanted *client.ListOptions, object client.Object) bool {
	if secret, is := object.(*corev1.Secret); is && wanted.FieldSelector != nil {
		if !wanted.FieldSelector.Matches(apifields.Set{metav1.ObjectNameField: secret.Name, "type": string(secret.Type)}) {
			return false
		}
	}
	return wanted.LabelSelector == nil || wanted.LabelSelector.Matches(labels.Set(object.GetLabels()))
}

// All returns the objects of a kind, sorted by name.
func (s Store) All(kind string) []client.Object {
	var found []client.Object
	for at, object := range s {
		if at.Kind == kind {
			found = append(found, object)
		}
	}
	slices.SortFunc(found, func(a, b client.Object) int {
		return cmp.Or(cmp.Compare(a.GetName(), b.GetName()), cmp.Compare(a.GetNamespace(), b.GetNamespace()))
	})
	return found
}

// Request returns the request of a workload, or nil.
func (s Store) Request(key WorkloadKey) *v1alpha1.KickRequest {
	found, _ := s[RequestAddress(key)].(*v1alpha1.KickRequest)
	return found
}

// RequestAddress returns where a store keeps a workload's KickRequest.
func RequestAddress(key WorkloadKey) Address {
	return Address{"KickRequest", strings.ToLower(string(key.Kind)) + "-" + key.Name}
}
