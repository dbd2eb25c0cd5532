package freshness

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// WithDeclaredSources returns the Pods as readers of the sources that annotations name, and drops earlier declarations. Any container may
// read such a source at its start, and none waits for it.
func WithDeclaredSources(pods []Pod, references []sourceref.Reference) []Pod {
	pods = slices.Clone(pods)
	for i := range pods {
		pod := &pods[i]
		pod.SourceRefs = slices.DeleteFunc(slices.Clone(pod.SourceRefs), func(ref sourceref.Reference) bool {
			return ref.Origin != sourceref.Template
		})
		var readers []sourceref.Reader
		for _, container := range slices.Sorted(maps.Keys(pod.Starts)) {
			readers = append(readers, sourceref.Reader{Container: container, Channel: sourceref.Unspecified})
		}
		for _, reference := range references {
			if reference.Origin != sourceref.Template {
				ref := sourceref.Reference{Source: reference.Source, Origin: reference.Origin, AllKeys: true, Readers: readers}
				pod.SourceRefs = append(pod.SourceRefs, ref)
			}
		}
	}
	return pods
}
