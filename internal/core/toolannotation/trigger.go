// Package toolannotation reads the annotations by which other tools, Stakater Reloader and Wave, are told what to restart. The manager
// follows these annotations, and kubectl kick migrate translates them.
package toolannotation

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// WorkloadAnnotations is a workload as the other tools see it.
type WorkloadAnnotations struct {
	Namespace string
	// Workload are the annotations of the workload itself. PodTemplate are those of its Pod template.
	Workload, PodTemplate map[string]string
}

// Trigger says for which sources of one kind a tool restarts a workload.
type Trigger struct {
	// Auto covers all consumed sources. Search covers the consumed sources that have the match annotation.
	Auto, Search bool
	// AutoReloadAll covers all consumed sources because of Reloader's --auto-reload-all.
	AutoReloadAll bool
	// Excluded are left out.
	Excluded []string

	// patterns is nil without a list. It parses the list at the first call, because the webhook only checks whether there is a list.
	patterns func() []Pattern
}

// Patterns are the entries of the list of sources. They count whether the Pod template refers to them or not.
func (t Trigger) Patterns() []Pattern {
	if t.patterns == nil {
		return nil
	}
	return t.patterns()
}

// Enabled reports whether an annotation asks for restarts.
func (t Trigger) Enabled() bool { return t.Auto || t.Search || t.patterns != nil }

// Triggers are those of one tool for one workload, by the kind of source.
type Triggers map[v1alpha1.SourceKind]Trigger

// TriggersOf reads the annotations of a tool under their default names.
func TriggersOf(tool v1alpha1.Tool, w WorkloadAnnotations) Triggers {
	switch tool {
	case v1alpha1.Reloader:
		return defaultAnnotations.Triggers(w, false)
	case v1alpha1.Wave:
		return waveTriggers(w)
	default:
		return nil
	}
}

// Enabled reports whether an annotation asks for restarts.
func (t Triggers) Enabled() bool {
	for _, trigger := range t {
		if trigger.Enabled() {
			return true
		}
	}
	return false
}

// Excludes reports whether an annotation leaves a source out.
func (t Triggers) Excludes(source sourceref.Source) bool {
	return slices.Contains(t[source.Kind].Excluded, source.Name)
}

// Lists reports whether a list names a source, which the workload then need not consume.
func (t Triggers) Lists(source sourceref.Source) bool {
	return slices.ContainsFunc(t[source.Kind].Patterns(), func(p Pattern) bool { return p.Matches(source.Name) }) && !t.Excludes(source)
}

// RestartsOn reports whether the tool restarts the workload when a consumed source changes. A marked source has the match annotation.
func (t Triggers) RestartsOn(source sourceref.Source, marked bool) bool {
	trigger := t[source.Kind]
	foundBySearch := trigger.Search && marked
	covered := trigger.Auto || trigger.AutoReloadAll || foundBySearch
	if covered && !t.Excludes(source) {
		return true
	}
	return t.Lists(source)
}

// MayLeaveOut reports whether the annotations exclude a consumed source, or ask for restarts and do not cover that source. A search counts,
// because only the source shows whether it is marked.
func (t Triggers) MayLeaveOut(source sourceref.Source) bool {
	if !t.Enabled() {
		return t.Excludes(source)
	}
	return !t.RestartsOn(source, false)
}

// Listed returns the Secrets and ConfigMaps that the lists name literally, and the kinds for which a pattern may match other names.
func (t Triggers) Listed() (literal []sourceref.Source, wildcardKinds []v1alpha1.SourceKind) {
	for _, kind := range []v1alpha1.SourceKind{v1alpha1.ConfigMap, v1alpha1.Secret} {
		for _, pattern := range t[kind].Patterns() {
			if source := (sourceref.Source{Kind: kind, Name: pattern.Text}); pattern.literal && !t.Excludes(source) {
				literal = append(literal, source)
			}
			if pattern.wildcard && !slices.Contains(wildcardKinds, kind) {
				wildcardKinds = append(wildcardKinds, kind)
			}
		}
	}
	return literal, wildcardKinds
}
