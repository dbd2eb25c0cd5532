package freshness

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Declaring returns the Pods as readers of the sources that annotations name, in the place of earlier declarations. Any container may
// read such a source at its start, and none waits for it.
func Declaring(pods []Pod, references []deps.Reference) []Pod {
	pods = slices.Clone(pods)
	for i := range pods {
		pod := &pods[i]
		pod.Fetches = slices.DeleteFunc(slices.Clone(pod.Fetches), func(fetch deps.Reference) bool { return fetch.Origin != deps.Template })
		var readers []deps.Reader
		for _, container := range slices.Sorted(maps.Keys(pod.Runs)) {
			readers = append(readers, deps.Reader{Container: container, Channel: deps.Unspecified})
		}
		for _, reference := range references {
			if reference.Origin != deps.Template {
				fetch := deps.Reference{Source: reference.Source, Origin: reference.Origin, Whole: true, Readers: readers}
				pod.Fetches = append(pod.Fetches, fetch)
			}
		}
	}
	return pods
}
