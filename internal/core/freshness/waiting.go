package freshness

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
)

// Undecided returns the names of the Pods in which a container may yet start on old files. The kubelet writes the volumes before it pulls
// an image, and does not refresh them during the pull. Such a Pod is neither fresh nor stale until the container runs.
func Undecided(changes Changes, evidence Evidence) []string {
	var names []string
	lines := Explain(changes, evidence)
	for _, pod := range evidence.Pods {
		if !pod.leaves() && slices.ContainsFunc(lines, func(line Line) bool {
			return line.Proof == ByPods && pod.mayStartWithout(evidence.change(line.Source, line.ChangedAt))
		}) {
			names = append(names, pod.Name)
		}
	}
	return names
}

func (p *Pod) mayStartWithout(change change) bool {
	return slices.ContainsFunc(p.readersOf(change.source), func(reader deps.Reader) bool {
		return reader.Channel != deps.Environment && slices.ContainsFunc(p.Waiting, func(container Container) bool {
			return container.Name == reader.Container && change.at.After(p.bound(container, reader, change))
		})
	})
}

// waiting describes the next run of a container that is down. The kubelet refreshes the files of a container that keeps crashing.
func (r run) waiting() Container {
	next := Container{Name: r.name}
	if ended := instant.Latest(r.ended, r.formerEnded); !ended.IsZero() {
		next.FilesAsOf = ended.Add(-volumeLag)
	}
	return next
}
