// Package foreign reads the annotations by which Stakater Reloader and Wave are told what to restart. The manager honours them, and
// kubectl kick migrate translates them.
package foreign

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// Annotated is a workload as the other tools see it.
type Annotated struct {
	Namespace string
	// Own are the annotations of the workload itself. Pod are those of its Pod template.
	Own, Pod map[string]string
}

// Trigger says for which sources of one kind a tool restarts a workload.
type Trigger struct {
	// Auto covers all consumed sources. Search covers the consumed sources that have the match annotation.
	Auto, Search bool
	// Unasked covers all consumed sources because of Reloader's --auto-reload-all.
	Unasked bool
	// Excluded are left out.
	Excluded []string

	// named is nil without a list. It parses the list at the first call, because the guard only asks whether there is one.
	named func() []Pattern
}

// Named are the entries of the list of sources. They count whether the Pod template refers to them or not.
func (t Trigger) Named() []Pattern {
	if t.named == nil {
		return nil
	}
	return t.named()
}

// Asked reports whether an annotation asks for restarts.
func (t Trigger) Asked() bool { return t.Auto || t.Search || t.named != nil }

// Triggers are those of one tool for one workload, by the kind of source.
type Triggers map[v1alpha1.SourceKind]Trigger

// TriggersOf reads the annotations of a tool under their usual names.
func TriggersOf(tool v1alpha1.Tool, w Annotated) Triggers {
	switch tool {
	case v1alpha1.Reloader:
		return usual.Triggers(w, false)
	case v1alpha1.Wave:
		return waveTriggers(w)
	default:
		return nil
	}
}

// Asked reports whether an annotation asks for restarts.
func (t Triggers) Asked() bool {
	for _, one := range t {
		if one.Asked() {
			return true
		}
	}
	return false
}

// Excludes reports whether an annotation leaves a source out.
func (t Triggers) Excludes(source deps.Source) bool {
	return slices.Contains(t[source.Kind].Excluded, source.Name)
}

// Names reports whether a list names a source, which the workload then need not consume.
func (t Triggers) Names(source deps.Source) bool {
	return slices.ContainsFunc(t[source.Kind].Named(), func(p Pattern) bool { return p.Matches(source.Name) }) && !t.Excludes(source)
}

// Fires reports whether the tool restarts the workload when a consumed source changes. A marked source has the match annotation.
func (t Triggers) Fires(source deps.Source, marked bool) bool {
	one := t[source.Kind]
	return (one.Auto || one.Unasked || one.Search && marked) && !t.Excludes(source) || t.Names(source)
}

// Listed returns the Secrets and ConfigMaps that the lists spell out, and the kinds of which they may match further ones.
func (t Triggers) Listed() (spelled []deps.Source, open []v1alpha1.SourceKind) {
	for _, kind := range []v1alpha1.SourceKind{v1alpha1.ConfigMap, v1alpha1.Secret} {
		for _, pattern := range t[kind].Named() {
			if source := (deps.Source{Kind: kind, Name: pattern.Text}); pattern.spelled && !t.Excludes(source) {
				spelled = append(spelled, source)
			}
			if pattern.open && !slices.Contains(open, kind) {
				open = append(open, kind)
			}
		}
	}
	return spelled, open
}
