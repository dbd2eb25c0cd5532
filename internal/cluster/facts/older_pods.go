package facts

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The Pod template says which changes of a source count. A Pod of an older template may read other keys, or may have started without a
// source that the template requires. For as long as such a Pod runs, its own spec counts too.

// partlyReadSource is a source with a change that does not count for the Pod template.
type partlyReadSource struct {
	reference sourceref.Reference
	metadata  *metav1.PartialObjectMetadata
	record    *sourcerecord.Record
}

// notePartlyRead remembers a source if some Pod could count a later change than the template does.
func (g *Gathering) notePartlyRead(read partlyReadSource, changedAt time.Time) {
	if latest, _ := read.record.ChangeTimesFor(sourceref.Reference{AllKeys: true, Optional: true}); latest.After(changedAt) {
		g.partlyRead = append(g.partlyRead, read)
	}
}

// olderPodsMayReadMore reports whether the changes of the workload depend on its Pods. An open request also waits for terminating Pods,
// which the workload's status does not count. No restart reaches the Pods below a partition.
func (g *Gathering) olderPodsMayReadMore() bool {
	if len(g.partlyRead) == 0 || g.Facts.Rollout.Partitioned {
		return false
	}
	isOpen := g.Request != nil && !requeststatus.StageOf(g.Request).Ended()
	return g.Facts.Rollout.MayHaveOldPods() || isOpen
}

// observeOlderPods moves the change of a source to the last one that an older Pod may lack.
func (g *Gathering) observeOlderPods() {
	if !g.olderPodsMayReadMore() {
		return
	}
	for _, read := range g.partlyRead {
		source := read.reference.Source
		uses := []sourceref.Reference{read.reference}
		for i := range g.Facts.Pods {
			pod := &g.Facts.Pods[i]
			for _, use := range pod.RefsTo(source) {
				changedAt, _ := ChangeFor(g.Facts.Policy, use, read.metadata, read.record)
				mayLackIt := !pod.ScheduledAt.IsZero() && pod.ScheduledAt.Before(changedAt)
				if mayLackIt && changedAt.After(g.Facts.Changes[source]) {
					uses = sourceref.Merge(append(slices.Clip(uses), use))
					g.observeChange(uses[0], read.metadata, read.record)
				}
			}
		}
	}
}
