package doctor

import (
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// recentRestart is how long a restart with a longer minimum interval is worth a warning. With the defaults, the next one has come by then.
const recentRestart = 10 * time.Minute

// checkFlapping names the writers of the sources that have made a minimum interval grow, for at most some workloads.
func checkFlapping(e *examination, requests []v1alpha1.KickRequest, most int) {
	count := 0
	for i := range requests {
		of := &requests[i]
		last := of.Status.CurrentRollout
		if last == nil || last.StreakWriters == "" {
			continue
		}
		waiting := of.Status.Waited != nil && of.Status.Waited.Since.Sub(last.StartedAt.Time) < recentRestart
		if !waiting && e.Now().Sub(last.StartedAt.Time) >= recentRestart {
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
