// Package sourceref lists the Secrets and ConfigMaps that the containers of a Pod template consume. It reads the references,
// never the objects they name.
package sourceref

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Source names a Secret or ConfigMap in the namespace of the workload. A Secret and a ConfigMap of the same name are two sources.
type Source struct {
	Kind v1alpha1.SourceKind
	Name string
}

// Compare orders sources by kind and name.
func (s Source) Compare(other Source) int {
	return cmp.Or(cmp.Compare(s.Kind, other.Kind), cmp.Compare(s.Name, other.Name))
}

// String is "Kind/name", as in JSON, logs and the keys of indexes. A text for users has DisplayName.
func (s Source) String() string { return string(s.Kind) + "/" + s.Name }

// Parse is the inverse of String.
func Parse(text string) Source {
	kind, name, _ := strings.Cut(text, "/")
	return Source{Kind: v1alpha1.SourceKind(kind), Name: name}
}

// DisplayName names the source in a text for users, such as secret/db. A manual restart is not an object, so it gets a phrase.
func (s Source) DisplayName() string {
	if s.Kind == v1alpha1.Manual {
		return "a request by " + s.Name
	}
	return textutil.ObjectName(s.Kind, s.Name)
}

// Channel is the way by which a container reads a source.
type Channel int

const (
	// Environment is read once, when the container is created (env, envFrom).
	Environment Channel = iota
	// Volume is written by the kubelet before the first container of the Pod starts, and refreshed some time after a change.
	Volume
	// Unspecified is the channel of a source that an annotation names. The container reads it at its start, perhaps through the API.
	Unspecified
)

// Reader is a container that consumes a source, by one channel. The empty container name stands for every
// container of the Pod: it is used for a volume that no container mounts, which the kubelet never writes.
type Reader struct {
	Container string
	Channel   Channel
}

// Reference is one source a template consumes, however often it refers to it.
type Reference struct {
	Source
	Origin Origin
	// Readers are the containers that consume the source, sorted and without repetition.
	Readers []Reader
	// AllKeys is true if every key of the source is consumed. Otherwise Keys lists the consumed keys, sorted.
	AllKeys bool
	Keys    []string
	// Required is true if new Pods need the source to start. RequiredKeys lists the keys they need, sorted.
	Required     bool
	RequiredKeys []string
	// Optional is true if some container reads the source and can start without it. A reference can be both required and optional.
	Optional bool
}

// Reads reports whether a key of the source is consumed.
func (r Reference) Reads(key string) bool { return r.AllKeys || slices.Contains(r.Keys, key) }

// ReadsMoreThan reports whether a reference consumes a key that another reference to the same source does not.
func (r Reference) ReadsMoreThan(other Reference) bool {
	more := r.AllKeys || slices.ContainsFunc(r.Keys, func(key string) bool { return !other.Reads(key) })
	return r.Source == other.Source && !other.AllKeys && more
}

// Find returns the reference to a source among sorted references. A source that is not among them has the origin OtherTool.
func Find(references []Reference, source Source) Reference {
	if i, found := slices.BinarySearchFunc(references, source, Reference.Compare); found {
		return references[i]
	}
	return WithAnnotated(nil, OtherTool, source)[0]
}

// Extract returns the sources that a Pod, or a Pod template, consumes through env, envFrom, secret, configMap and projected
// volumes, in containers, init containers and sidecars, sorted by source. Image pull secrets, service account
// tokens and credentials of volume drivers are not read by containers and do not count.
func Extract(spec *corev1.PodSpec) []Reference { return Merge(ExtractUnmerged(spec)) }

// Merge combines the references to each source, and sorts them by source. The first reference gives the origin. The result shares no
// memory with the references.
func Merge(references []Reference) []Reference {
	bySource := map[Source]Reference{}
	for _, reference := range references {
		if reference.Name == "" {
			continue // The API server accepts an empty name in some references; it refers to nothing.
		}
		merged, known := bySource[reference.Source]
		if !known {
			merged = Reference{Source: reference.Source, Origin: reference.Origin}
		}
		merged.Readers = append(merged.Readers, reference.Readers...)
		merged.AllKeys = merged.AllKeys || reference.AllKeys
		merged.Keys = append(merged.Keys, reference.Keys...)
		merged.Required = merged.Required || reference.Required
		merged.Optional = merged.Optional || reference.Optional
		merged.RequiredKeys = append(merged.RequiredKeys, reference.RequiredKeys...)
		bySource[reference.Source] = merged
	}
	result := make([]Reference, 0, len(bySource))
	for _, reference := range bySource {
		slices.SortFunc(reference.Readers, func(a, b Reader) int {
			return cmp.Or(cmp.Compare(a.Container, b.Container), cmp.Compare(a.Channel, b.Channel))
		})
		reference.Readers = slices.Compact(reference.Readers)
		reference.Keys = distinct(reference.Keys)
		reference.RequiredKeys = distinct(reference.RequiredKeys)
		if reference.AllKeys {
			reference.Keys = nil
		}
		result = append(result, reference)
	}
	slices.SortFunc(result, func(a, b Reference) int { return a.Compare(b.Source) })
	return result
}

// ExtractUnmerged is Extract without merging. It has one reference for each time that the kubelet fetches a source: for the environment of
// a container, or for a volume. A fetch succeeds only once all that it requires exists.
func ExtractUnmerged(spec *corev1.PodSpec) (refs []Reference) {
	mounts := map[string][]mount{}
	for _, containers := range [][]corev1.Container{spec.InitContainers, spec.Containers} {
		for i := range containers {
			container := &containers[i]
			refs = append(refs, Merge(envReferences(container))...)
			for _, m := range container.VolumeMounts {
				mounts[m.Name] = append(mounts[m.Name], mount{container: container.Name, subPath: withoutDataDir(cleanPath(m.SubPath))})
			}
		}
	}
	for i := range spec.Volumes {
		volume := &spec.Volumes[i]
		for _, from := range volumeSourcesOf(volume) {
			refs = append(refs, Merge(from.references(mounts[volume.Name]))...)
		}
	}
	return refs
}

// newReference is one use of a source. Without keys the whole source is consumed.
func newReference(source Source, reader Reader, optional bool, keys ...string) Reference {
	reference := Reference{
		Source: source, Readers: []Reader{reader}, AllKeys: len(keys) == 0, Keys: keys, Required: !optional, Optional: optional,
	}
	if !optional {
		reference.RequiredKeys = keys
	}
	return reference
}

// envReferences lists the uses of sources by the environment of a container.
func envReferences(container *corev1.Container) (uses []Reference) {
	reader := Reader{Container: container.Name, Channel: Environment}
	for _, from := range container.EnvFrom {
		if ref := from.SecretRef; ref != nil {
			uses = append(uses, newReference(Source{v1alpha1.Secret, ref.Name}, reader, isTrue(ref.Optional)))
		}
		if ref := from.ConfigMapRef; ref != nil {
			uses = append(uses, newReference(Source{v1alpha1.ConfigMap, ref.Name}, reader, isTrue(ref.Optional)))
		}
	}
	for _, variable := range container.Env {
		if variable.ValueFrom == nil {
			continue
		}
		if ref := variable.ValueFrom.SecretKeyRef; ref != nil {
			uses = append(uses, newReference(Source{v1alpha1.Secret, ref.Name}, reader, isTrue(ref.Optional), ref.Key))
		}
		if ref := variable.ValueFrom.ConfigMapKeyRef; ref != nil {
			uses = append(uses, newReference(Source{v1alpha1.ConfigMap, ref.Name}, reader, isTrue(ref.Optional), ref.Key))
		}
	}
	return uses
}

func distinct(keys []string) []string {
	slices.Sort(keys)
	return slices.Compact(keys)
}

// isTrue reads an optional flag of the API.
func isTrue(flag *bool) bool { return flag != nil && *flag }

// OnlyKeys narrows the reference to those of some keys that it reads.
func (r Reference) OnlyKeys(keys []string) Reference {
	r.Keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !r.Reads(key) })
	r.AllKeys = false
	return r
}
