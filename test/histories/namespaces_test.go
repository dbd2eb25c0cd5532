package histories

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Most histories have only the namespace shop. An object in another namespace has that namespace in its name, as in web.team1, so the model
// needs no second key. Only the API server shows a source as "db" in each namespace.

// qualified returns the model's name for an object of a namespace.
func qualified(name, in string) string {
	if in == namespace {
		return name
	}
	return name + "." + in
}

// split is the reverse of qualified.
func split(qualified string) (name, in string) {
	if name, in, found := strings.Cut(qualified, "."); found {
		return name, in
	}
	return qualified, namespace
}

func namespaceOf(qualified string) string {
	_, in := split(qualified)
	return in
}

func (k workloadKey) namespace() string { return namespaceOf(k.name) }

// copyIn returns the model's name for a source of a namespace.
func copyIn(in string, name sourceref.Source) sourceref.Source {
	return sourceref.Source{Kind: name.Kind, Name: qualified(name.Name, in)}
}

// localSource returns the source that the workload gets for a name in its template.
func (w *workload) localSource(name sourceref.Source) sourceref.Source {
	return copyIn(w.key.namespace(), name)
}

// layoutOf returns the layout of a template, with the sources of the workload's namespace.
func (w *workload) layoutOf(id templateID) podLayout {
	s := podLayouts[id.layout]
	if w.key.namespace() != namespace {
		s.uses = slices.Clone(s.uses)
		for i := range s.uses {
			s.uses[i].source = w.localSource(s.uses[i].source)
		}
	}
	return s
}

// deleteNamespace deletes a namespace with its workloads, sources and policies.
func (c *cluster) deleteNamespace(in string) {
	for _, w := range c.sortedWorkloads() {
		if w.key.namespace() == in {
			c.deleteWorkload(w)
		}
	}
	for _, name := range c.sortedSources() {
		if namespaceOf(name.Name) == in && c.sources[name] != nil {
			c.remove(name)
		}
	}
	for _, p := range c.objects.all("KickPolicy") {
		if p.GetNamespace() == in {
			c.deletePolicy(p.GetName())
		}
	}
	c.deleteObject(address{"Namespace", in})
}
