package workload

import "github.com/kick-dev/kick/internal/core/deps"

// References are the sources that the Pod template consumes.
func (w *Workload) References() []deps.Reference { return deps.Extract(w.PodSpecs()...) }

// Reference is the use the Pod template makes of a source. It reports false for a source it does not consume.
func (w *Workload) Reference(source deps.Source) (deps.Reference, bool) {
	for _, reference := range w.References() {
		if reference.Source == source {
			return reference, true
		}
	}
	return deps.Reference{}, false
}
