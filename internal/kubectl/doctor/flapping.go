package doctor

import (
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/stored"
)

// checkFlapping names the writers of the sources that have made a minimum interval grow, for at most some workloads. It reports only an
// interval that a restart still waits for: the streak stays in the status long after the sources have stopped changing.
func checkFlapping(e *examination, requests []v1alpha1.KickRequest, most int) {
	count := 0
	for i := range requests {
		of := &requests[i]
		last, gate := of.Status.CurrentRollout, of.Status.Gate
		waiting := gate != nil && gate.Reason == v1alpha1.ReasonMinInterval && stored.TimeOf(gate.EndsAt).After(e.Now())
		if !waiting || !stored.Flapping(last) {
			continue
		}
		if count++; count <= most {
			e.found(Warning, "change the source less often, lower restart.minInterval, or label the source kick.dev/ignore=true",
				"%s/%s in namespace %s: the minimum interval has grown, because sources keep changing; they are written by %s",
				strings.ToLower(string(of.Spec.TargetRef.Kind)), of.Spec.TargetRef.Name, of.Namespace, last.StreakWriters)
		}
	}
	if count > most {
		e.found(Warning, "kubectl get events -A --field-selector reason=SourceFlapping",
			"%d more have a longer minimum interval", count-most)
	}
}
