package workload

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
)

// References are the sources that the Pod template consumes, and those that it or the workload declares.
func (w *Workload) References() []deps.Reference {
	declared := slices.DeleteFunc(append(deps.Declarations(w.annotations()), w.template.declared...), w.ReadsCopyOf)
	return deps.With(slices.Clone(w.template.references), deps.Declared, declared...)
}

// Classes are the SecretProviderClasses that the Pod template mounts, sorted by name.
func (w *Workload) Classes() []deps.Reference { return slices.Clone(w.template.classes) }

// Terms are the values by which a Store finds the workload: one for each source that it consumes or lists.
func (w *Workload) Terms() []string {
	terms := w.listed()
	for _, reference := range w.References() {
		terms = append(terms, reference.String())
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

// Reference is the use that the workload makes of a source. If it consumes no such source, only another tool's annotation can name it.
func (w *Workload) Reference(source deps.Source) deps.Reference {
	return deps.Find(w.References(), source)
}

// anyName stands for the patterns of a workload among its Terms. No source has this name.
const anyName = "*"

func listedValue(source deps.Source) string { return "listed/" + source.String() }

// listed returns the Terms for the sources that the annotations of other tools list.
func (w *Workload) listed() (values []string) {
	for _, tool := range []v1alpha1.Tool{v1alpha1.Reloader, v1alpha1.Wave} {
		spelled, open := foreign.TriggersOf(tool, w.Described().Annotated()).Listed()
		for _, kind := range open {
			spelled = append(spelled, deps.Source{Kind: kind, Name: anyName})
		}
		for _, source := range spelled {
			values = append(values, listedValue(source))
		}
	}
	return values
}

// Listers returns the workloads whose annotations for other tools may name a source, from the cache. The policies say whether that counts.
// The index knows only the usual annotations, so if a policy has renamed some, any workload may name the source.
func (c *Client) Listers(ctx context.Context, namespace string, source deps.Source, renamed bool) ([]*Workload, error) {
	readsCopy := func(w *Workload) bool { return w.ReadsCopyOf(source) }
	if renamed {
		all, err := c.find(ctx, namespace, "")
		return slices.DeleteFunc(all, readsCopy), err
	}
	spelling, err := c.find(ctx, namespace, listedValue(source))
	if err != nil {
		return nil, err
	}
	matching, err := c.find(ctx, namespace, listedValue(deps.Source{Kind: source.Kind, Name: anyName}))
	return slices.DeleteFunc(Union(spelling, matching), readsCopy), err
}

// Spelled reports whether the annotation of another tool spells out the name of a source, from the cache.
func (c *Client) Spelled(ctx context.Context, namespace string, source deps.Source) (bool, error) {
	spelling, err := c.find(ctx, namespace, listedValue(source))
	return len(spelling) > 0, err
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
