package assess

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// Review is an assessment with its proofs, for people. It needs the snapshot even of an Idle workload. Due describes the restart that
// may follow, even where a rollout has to end first.
type Review struct {
	Assessment
	// Proofs holds the result for each change, newest first.
	Proofs freshness.Lines
	// Lacked are the changes that some Pod may lack, apart from terminating Pods.
	Lacked freshness.Changes
	// Assumed are the trusted changes that have no proof.
	Assumed []deps.Source
	// Unfollowed are the sources that only Pods name, such as those of a volume that a mesh injects.
	Unfollowed []deps.Source
	// Standard are the sources of that sort that clusters add to every Pod. They are not among Unfollowed, and weaken no result.
	Standard []deps.Source
}

// Review adds the proofs.
func (a Assessment) Review() Review {
	s := a.subject
	if a.TemplateUsedElsewhere {
		return Review{Assessment: a}
	}
	lines, trusted := s.results.Of(a.Changes), s.results.Of(a.Adoption.Trusted)
	r := Review{Assessment: a, Proofs: slices.Clone(lines), Lacked: lines.Unproven().Changes()}
	r.Assumed = trusted.Unproven().Changes().Newest()
	for _, line := range trusted {
		r.Proofs = append(r.Proofs, &freshness.Line{Source: line.Source, ChangedAt: line.ChangedAt, Proof: freshness.ByTrust})
	}
	for _, source := range onlyInPods(s) {
		if OfServiceAccounts(source) {
			r.Standard = append(r.Standard, source)
		} else {
			r.Unfollowed = append(r.Unfollowed, source)
		}
	}
	if a.Situation != Fresh && a.Situation != Draining {
		r.Assessment = withLeftovers(a, a.Changes, a.Ending)
	}
	if later := nextRestart(s); len(a.Brings) == 0 && len(later) > 0 {
		foreseen := needsRestart(a, later)
		r.Due, r.Manual = foreseen.Due, foreseen.Manual
	}
	return r
}

// OfServiceAccounts reports whether clusters add a source to every Pod with its token. Clients read such a source again by themselves.
func OfServiceAccounts(source deps.Source) bool {
	return source.Kind == v1alpha1.ConfigMap && slices.Contains([]string{"kube-root-ca.crt", "openshift-service-ca.crt"}, source.Name)
}

func onlyInPods(s *subject) (sources []deps.Source) {
	for _, pod := range s.facts.Pods {
		for _, fetch := range pod.Fetches {
			named := func(reference deps.Reference) bool { return reference.Source == fetch.Source }
			if !pod.Terminating() && !slices.ContainsFunc(s.facts.References, named) {
				sources = append(sources, fetch.Source)
			}
		}
	}
	slices.SortFunc(sources, deps.Source.Compare)
	return slices.Compact(sources)
}

// LacksOtherKeys reports whether a Pod may lack a change of keys that it reads and the template does not. Under granularity Key such a
// change is not among those of the workload.
func (r Review) LacksOtherKeys(source deps.Source, changedAt time.Time) bool {
	template := deps.Find(r.subject.facts.References, source)
	pods := slices.DeleteFunc(slices.Clone(r.subject.facts.Pods), func(pod freshness.Pod) bool {
		return !slices.ContainsFunc(pod.Fetches, func(fetch deps.Reference) bool { return fetch.Exceeds(template) })
	})
	// The workload's own evidence, such as content that has returned, is about the keys of the template.
	changes := freshness.Changes{source: changedAt}
	line := freshness.Check(freshness.Evidence{Snapshot: freshness.Snapshot{Pods: pods}}, changes).Of(changes)[0]
	return !line.InPods || len(line.Terminating) > 0
}

// BringsToCrashingPods reports whether the next restart delivers a change that some crashing Pod lacks, and so may fix it.
func (r Review) BringsToCrashingPods() bool {
	lacksAndCrashes := func(pod freshness.Reading) bool { return pod.Ground == freshness.Older && pod.Crashing }
	return slices.ContainsFunc(nextRestart(r.subject), func(line *freshness.Line) bool {
		return slices.ContainsFunc(line.Readings, lacksAndCrashes)
	})
}

// OnFirstSights reports whether a restart is due only for content that KICK found, and did not see change.
func (r Review) OnFirstSights() bool {
	return len(r.Brings) > 0 && len(r.Brings.Without(freshness.Coverage{Changes: r.subject.facts.FirstSights})) == 0
}

// nextRestart returns the changes that a restart would deliver once the current rollout has ended.
func nextRestart(s *subject) freshness.Lines {
	if s.Rollout.Complete {
		return s.undelivered(s.Changes)
	}
	return s.results.Of(s.Changes).NotInTemplate().NotInPods()
}
