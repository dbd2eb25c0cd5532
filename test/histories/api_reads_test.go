package histories

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Every container of the model reads all sources from the API server when it starts. No template shows that, so such a read counts only
// while the annotation kick.dev/extra-sources of the workload declares the source.

// fromAPI returns the use of a source that a container reads from the API server.
func fromAPI(container string, name sourceref.Source) use {
	return use{container: container, source: name, mode: byAPI, optional: true}
}

// readFromAPI returns what a container that starts now reads from the API server.
func (w *workload) readFromAPI(k *container) []containerRead {
	reads := make([]containerRead, len(allSources))
	for i, name := range allSources {
		local := w.localSource(name)
		reads[i] = containerRead{use: fromAPI(k.name, local), content: w.c.content(local)}
	}
	return reads
}

// uses lists what new Pods of the workload read, as its templates and its annotation say.
func (w *workload) uses() uses {
	all := w.layoutOf(w.spec.id).uses
	if running := w.activeRevisions(); len(running) > 0 {
		all = nil
		for _, r := range running {
			all = append(all, w.layoutOf(r.id).uses...)
		}
	}
	if w.spec.extraSource == (sourceref.Source{}) {
		return all
	}
	return append(slices.Clone(all), fromAPI("", w.localSource(w.spec.extraSource)))
}

// declare makes a source the only entry of the annotation. The zero value removes the annotation.
func (w *workload) declare(name sourceref.Source) {
	if w.spec.extraSource == name {
		return
	}
	w.c.logf("%s declares %v", w.key, name)
	w.spec.extraSource = name
	if w.key.kind == v1alpha1.Deployment { // Only for a Deployment do annotations raise the generation.
		w.generation++
		w.resync()
	}
	w.store()
}
