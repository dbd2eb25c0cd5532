package workload

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// References are the sources that the Pod template consumes, and those that it or the workload declares.
func (w *Workload) References() []sourceref.Reference {
	declared := slices.DeleteFunc(append(sourceref.DeclaredSources(w.annotations()), w.template.declared...), w.ReadsCopyOf)
	return sourceref.WithAnnotated(slices.Clone(w.template.references), sourceref.Declared, declared...)
}

// SecretProviderClasses are the SecretProviderClasses that the Pod template mounts, sorted by name.
func (w *Workload) SecretProviderClasses() []sourceref.Reference {
	return slices.Clone(w.template.classes)
}

// IndexKeys are the keys by which a Store finds the workload: one for each source that it consumes, or that its annotations list.
func (w *Workload) IndexKeys() []string {
	indexKeys := w.annotationIndexKeys()
	for _, reference := range w.References() {
		indexKeys = append(indexKeys, reference.String())
	}
	slices.Sort(indexKeys)
	return slices.Compact(indexKeys)
}

// Reference returns how the workload uses a source. If the workload does not consume the source, only another tool's annotation can name
// it.
func (w *Workload) Reference(source sourceref.Source) sourceref.Reference {
	return sourceref.Find(w.References(), source)
}

// anyName is the source name in the index key of a workload whose annotations have patterns. No source has this name.
const anyName = "*"

func annotationIndexKey(source sourceref.Source) string { return "listed/" + source.String() }

// annotationIndexKeys returns the index keys for the sources that the annotations of other tools list.
func (w *Workload) annotationIndexKeys() (values []string) {
	for _, tool := range []v1alpha1.Tool{v1alpha1.Reloader, v1alpha1.Wave} {
		named, open := toolannotation.TriggersOf(tool, w.ForPolicy().Annotated()).Listed()
		for _, kind := range open {
			named = append(named, sourceref.Source{Kind: kind, Name: anyName})
		}
		for _, source := range named {
			values = append(values, annotationIndexKey(source))
		}
	}
	return values
}

// AnnotatedFor returns the cached workloads whose annotations for other tools may name a source. The policies decide whether those
// annotations apply. The index knows only the default annotation names, so if a policy has renamed some, any workload may name the source.
func (c *Client) AnnotatedFor(ctx context.Context, namespace string, source sourceref.Source, renamed bool) ([]*Workload, error) {
	readsCopy := func(w *Workload) bool { return w.ReadsCopyOf(source) }
	if renamed {
		all, err := c.find(ctx, namespace, "")
		return slices.DeleteFunc(all, readsCopy), err
	}
	byName, err := c.find(ctx, namespace, annotationIndexKey(source))
	if err != nil {
		return nil, err
	}
	byPattern, err := c.find(ctx, namespace, annotationIndexKey(sourceref.Source{Kind: source.Kind, Name: anyName}))
	return slices.DeleteFunc(Union(byName, byPattern), readsCopy), err
}

// NamedInAnnotation reports whether another tool's annotation on a cached workload names a source literally, and not by a pattern.
func (c *Client) NamedInAnnotation(ctx context.Context, namespace string, source sourceref.Source) (bool, error) {
	byName, err := c.find(ctx, namespace, annotationIndexKey(source))
	return len(byName) > 0, err
}

// Union appends the workloads of the second list that the first one lacks.
func Union(first, second []*Workload) []*Workload {
	if len(second) == 0 {
		return first
	}
	known := map[Key]bool{}
	for _, w := range first {
		known[w.Key] = true
	}
	return append(first, slices.DeleteFunc(second, func(w *Workload) bool { return known[w.Key] })...)
}
