package source

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/fingerprint"
)

// kinds is the one table of source kinds: an empty object and list of each, and the part of the object that counts as content.
var kinds = map[v1alpha1.SourceKind]struct {
	object  func() client.Object
	list    func() client.ObjectList
	content func(client.Object) fingerprint.Content
}{
	v1alpha1.Secret: {
		object:  func() client.Object { return &corev1.Secret{} },
		list:    func() client.ObjectList { return &corev1.SecretList{} },
		content: secretContent,
	},
	v1alpha1.ConfigMap: {
		object:  func() client.Object { return &corev1.ConfigMap{} },
		list:    func() client.ObjectList { return &corev1.ConfigMapList{} },
		content: configMapContent,
	},
}

// Kinds lists the kinds of sources in alphabetical order.
func Kinds() []v1alpha1.SourceKind { return slices.Sorted(maps.Keys(kinds)) }

// IsKind reports whether objects of a kind are sources.
func IsKind(kind v1alpha1.SourceKind) bool { return kinds[kind].object != nil }

// Objects returns empty metadata of each kind, for watches and caches.
func Objects() []client.Object {
	var objects []client.Object
	for _, kind := range Kinds() {
		objects = append(objects, Metadata(kind))
	}
	return objects
}

// Whole returns an empty object and an empty list of a kind, for reads that include the values.
func Whole(kind v1alpha1.SourceKind) (client.Object, client.ObjectList) {
	return kinds[kind].object(), kinds[kind].list()
}

// ContentOf returns the content of an object from Whole.
func ContentOf(kind v1alpha1.SourceKind, object client.Object) fingerprint.Content {
	return kinds[kind].content(object)
}

func secretContent(object client.Object) fingerprint.Content {
	secret := object.(*corev1.Secret)
	return fingerprint.Content{
		Kind: v1alpha1.Secret, Type: string(secret.Type), Immutable: ptr.Deref(secret.Immutable, false), Data: secret.Data,
	}
}

func configMapContent(object client.Object) fingerprint.Content {
	configMap := object.(*corev1.ConfigMap)
	text := make(map[string][]byte, len(configMap.Data))
	for name, value := range configMap.Data {
		text[name] = []byte(value)
	}
	return fingerprint.Content{
		Kind: v1alpha1.ConfigMap, Immutable: ptr.Deref(configMap.Immutable, false), Data: text, BinaryData: configMap.BinaryData,
	}
}

// requiredKeys holds the keys that the API server lets nobody remove from a type of Secret. Such a Secret is emptied by blanking them.
var requiredKeys = map[string][]string{
	string(corev1.SecretTypeTLS):       {corev1.TLSCertKey, corev1.TLSPrivateKeyKey},
	string(corev1.SecretTypeBasicAuth): {corev1.BasicAuthUsernameKey, corev1.BasicAuthPasswordKey},
}

// isEmptySecret reports whether a Secret has no content. In an opaque Secret, blank values may be intended.
func isEmptySecret(content fingerprint.Content) bool {
	if keys := requiredKeys[content.Type]; keys != nil {
		return !slices.ContainsFunc(keys, func(key string) bool { return len(content.Data[key]) > 0 })
	}
	return content.Kind == v1alpha1.Secret && len(content.Data) == 0
}
