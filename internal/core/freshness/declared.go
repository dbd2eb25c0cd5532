package freshness

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/core/deps"
)

// WithDeclaredSources returns the Pods as readers of the sources that annotations name, in the place of earlier declarations. Any container may
// read such a source at its start, and none waits for it.
func WithDeclaredSources(pods []Pod, references []deps.Reference) []Pod {
	pods = slices.Clone(pods)
	for i := range pods {
		pod := &pods[i]
		pod.SourceRefs = slices.DeleteFunc(slices.Clone(pod.SourceRefs), func(ref deps.Reference) bool { return ref.Origin != deps.Template })
		var readers []deps.Reader
		for _, container := range slices.Sorted(maps.Keys(pod.Starts)) {
			readers = append(readers, deps.Reader{Container: container, Channel: deps.Unspecified})
		}
		for _, reference := range references {
			if reference.Origin != deps.Template {
				ref := deps.Reference{Source: reference.Source, Origin: reference.Origin, AllKeys: true, Readers: readers}
				pod.SourceRefs = append(pod.SourceRefs, ref)
			}
		}
	}
	return pods
}
