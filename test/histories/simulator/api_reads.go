package simulator

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Every container of the simulator reads all sources from the API server when it starts. No template shows that, so such a read counts only
// while the annotation kick.dev/extra-sources of the workload declares the source.

// fromAPI returns the use of a source that a container reads from the API server.
func fromAPI(container string, name sourceref.Source) use {
	return use{container: container, source: name, mode: byAPI, optional: true}
}

// readFromAPI returns what a container that starts now reads from the API server.
func (w *Workload) readFromAPI(k *Container) []containerRead {
	reads := make([]containerRead, len(AllSources))
	for i, name := range AllSources {
		local := w.LocalSource(name)
		reads[i] = containerRead{use: fromAPI(k.name, local), content: w.Cluster.content(local)}
	}
	return reads
}

// uses lists what new Pods of the workload read, as its templates and its annotation say.
func (w *Workload) uses() uses {
	all := w.layoutOf(w.Spec.ID).uses
	if running := w.activeRevisions(); len(running) > 0 {
		all = nil
		for _, r := range running {
			all = append(all, w.layoutOf(r.ID).uses...)
		}
	}
	if w.Spec.ExtraSource == (sourceref.Source{}) {
		return all
	}
	return append(slices.Clone(all), fromAPI("", w.LocalSource(w.Spec.ExtraSource)))
}

// Sources returns the sources that new Pods of the workload read, sorted by name.
func (w *Workload) Sources() []sourceref.Source { return w.uses().Sources() }

// Declare makes a source the only entry of the annotation. The zero value removes the annotation.
func (w *Workload) Declare(name sourceref.Source) {
	if w.Spec.ExtraSource == name {
		return
	}
	w.Cluster.Logf("%s declares %v", w.Key, name)
	w.Spec.ExtraSource = name
	if w.Key.Kind == v1alpha1.Deployment { // Only for a Deployment do annotations raise the generation.
		w.generation++
		w.Resync()
	}
	w.Store()
}
