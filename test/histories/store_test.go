package histories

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

// store holds the objects of the API server or of a cache. A stored object is never modified.
type store map[address]client.Object

// address names an object. Only sources share a name with objects of other namespaces, so their name is qualified.
type address struct{ kind, name string }

func addressOf(object client.Object) address {
	return addressIn(kindOf(object), client.ObjectKeyFromObject(object))
}

func addressIn(kind string, key client.ObjectKey) address {
	if isSource := kind == string(v1alpha1.Secret) || kind == string(v1alpha1.ConfigMap); isSource {
		return address{kind, qualified(key.Name, key.Namespace)}
	}
	return address{kind, key.Name}
}

func kindOf(object runtime.Object) string {
	if metadata, ok := object.(*metav1.PartialObjectMetadata); ok {
		return metadata.Kind
	}
	if list, ok := object.(*metav1.PartialObjectMetadataList); ok {
		return strings.TrimSuffix(list.Kind, "List")
	}
	return strings.TrimSuffix(reflect.TypeOf(object).Elem().Name(), "List")
}

func copyInto(target, object client.Object) {
	reflect.ValueOf(target).Elem().Set(reflect.ValueOf(object.DeepCopyObject()).Elem())
}

func notFound(name string) error { return apierrors.NewNotFound(schema.GroupResource{}, name) }

// Get implements client.Reader.
func (s store) Get(_ context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	object := s[addressIn(kindOf(target), key)]
	if object == nil || object.GetNamespace() != key.Namespace {
		return notFound(key.Name)
	}
	copyInto(target, object)
	return nil
}

// List implements client.Reader.
func (s store) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	wanted := (&client.ListOptions{}).ApplyOptions(options)
	var items []runtime.Object
	for _, object := range s.all(kindOf(list)) {
		inNamespace := wanted.Namespace == "" || wanted.Namespace == object.GetNamespace()
		if inNamespace && selects(wanted, object) {
			items = append(items, object.DeepCopyObject())
		}
	}
	return meta.SetList(list, items)
}

// selects applies the label selector of a list, and to Secrets also its field selector.
func selects(wanted *client.ListOptions, object client.Object) bool {
	if secret, is := object.(*corev1.Secret); is && wanted.FieldSelector != nil {
		if !wanted.FieldSelector.Matches(apifields.Set{metav1.ObjectNameField: secret.Name, "type": string(secret.Type)}) {
			return false
		}
	}
	return wanted.LabelSelector == nil || wanted.LabelSelector.Matches(labels.Set(object.GetLabels()))
}

// all returns the objects of a kind, sorted by name.
func (s store) all(kind string) []client.Object {
	var found []client.Object
	for at, object := range s {
		if at.kind == kind {
			found = append(found, object)
		}
	}
	slices.SortFunc(found, func(a, b client.Object) int {
		return cmp.Or(cmp.Compare(a.GetName(), b.GetName()), cmp.Compare(a.GetNamespace(), b.GetNamespace()))
	})
	return found
}

// request returns the request of a workload, or nil.
func (s store) request(key workloadKey) *v1alpha1.KickRequest {
	found, _ := s[requestAddress(key)].(*v1alpha1.KickRequest)
	return found
}

func requestAddress(key workloadKey) address {
	return address{"KickRequest", strings.ToLower(string(key.kind)) + "-" + key.name}
}
