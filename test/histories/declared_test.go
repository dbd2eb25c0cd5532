package histories

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// Every container of the model reads all sources from the API server when it starts. No template shows that, so such a read counts only
// while the annotation kick.dev/extra-sources of the workload declares the source.

// fromAPI is the use of a source that a container reads from the API server.
func fromAPI(container string, name deps.Source) use {
	return use{container: container, source: name, way: byAPI, optional: true}
}

// readFromAPI returns what a container that starts now reads from the API server.
func (c *cluster) readFromAPI(k *container) []reading {
	reads := make([]reading, len(allSources))
	for i, name := range allSources {
		reads[i] = reading{fromAPI(k.name, name), c.content(name)}
	}
	return reads
}

// uses lists what new Pods of the workload read, as its templates and its annotation say.
func (w *workload) uses() uses {
	all := shapes[w.spec.id.shape].uses
	if running := w.running(); len(running) > 0 {
		all = nil
		for _, r := range running {
			all = append(all, shapes[r.id.shape].uses...)
		}
	}
	if w.spec.declared == (deps.Source{}) {
		return all
	}
	return append(slices.Clone(all), fromAPI("", w.spec.declared))
}

// drawDeclared draws the source that a workload declares, which is mostly none.
func drawDeclared(t *rapid.T) deps.Source {
	if oneIn(t, "declares", 3) {
		return oneOf(t, "declared", allSources...)
	}
	return deps.Source{}
}

// declare sets or removes the annotation of a workload. No Pod is replaced for that.
func (m *machine) declare(t *rapid.T) func() {
	w, name := m.workload(t), drawDeclared(t)
	return func() {
		if w.spec.declared == name {
			return
		}
		m.judge.tell("%s declares %v", w.key, name)
		w.spec.declared, w.bornFresh, w.rescopedAt = name, false, m.c.now
		if w.key.kind == v1alpha1.Deployment { // Only its annotations count as a part of the spec.
			w.generation++
			w.resync()
		}
		m.c.disturb(0)
		w.moved()
	}
}
