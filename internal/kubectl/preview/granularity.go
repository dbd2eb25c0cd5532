package preview

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// ReadsOnlySomeKeys reports whether a source causes restarts of which the references name single keys.
func ReadsOnlySomeKeys(references []sourceref.Reference, sources []explain.Source) bool {
	return slices.ContainsFunc(sources, func(source explain.Source) bool {
		reference := sourceref.Find(references, sourceref.Parse(source.Name))
		return causesRestarts(source) && !reference.AllKeys && len(reference.Keys) > 0
	})
}

func (r Report) writeSparedByKey(w *text.Writer) {
	var names []string
	for _, workload := range r.Workloads {
		if workload.SparedByKey {
			names = append(names, workload.Name)
		}
	}
	if len(names) > 0 && !r.RestrictOnly {
		w.Line("Set spec.discovery.granularity: Key to spare these workloads the restarts for keys that they do not read: %s",
			strings.Join(names, ", "))
	}
}
