package assess

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Review is an assessment with its proofs, for people. It needs the snapshot even of an Idle workload. Due describes the restart that
// may follow, even where a rollout has to end first.
type Review struct {
	Assessment
	// ChangeResults holds the result for each change, newest first.
	ChangeResults freshness.ChangeResults
	// StaleChanges are the changes that some Pod may lack, apart from terminating Pods.
	StaleChanges freshness.Changes
	// Assumed are the trusted changes that have no proof.
	Assumed []sourceref.Source
	// PodOnlySources are the sources that only Pods name, such as those of a volume that a mesh injects.
	PodOnlySources []sourceref.Source
	// ServiceAccountSources are the sources of that sort that clusters add to every Pod. They are not among Unfollowed, and weaken no result.
	ServiceAccountSources []sourceref.Source
}

// Review adds the proofs.
func (a Assessment) Review() Review {
	s := a.input
	if a.TemplateUsedElsewhere {
		return Review{Assessment: a}
	}
	results := s.results.Of(a.Changes)
	trusted := s.results.Of(a.Adoption.Trusted)
	r := Review{Assessment: a, ChangeResults: slices.Clone(results), StaleChanges: results.Unproven().Changes()}
	r.Assumed = trusted.Unproven().Changes().NewestFirst()
	for _, result := range trusted {
		r.ChangeResults = append(r.ChangeResults, &freshness.ChangeResult{Source: result.Source, ChangedAt: result.ChangedAt, Proof: freshness.ByTrust})
	}
	for _, source := range onlyInPods(s) {
		if IsServiceAccountSource(source) {
			r.ServiceAccountSources = append(r.ServiceAccountSources, source)
		} else {
			r.PodOnlySources = append(r.PodOnlySources, source)
		}
	}
	if a.Situation != Fresh && a.Situation != Draining {
		r.Assessment = withRemainingPods(a, a.Changes, a.Completion)
	}
	if later := nextRestartChanges(s); len(a.ChangesToDeliver) == 0 && len(later) > 0 {
		expected := needsRestart(a, later)
		r.Due = expected.Due
		r.Manual = expected.Manual
	}
	return r
}

// IsServiceAccountSource reports whether clusters add a source to every Pod with its token. Clients read such a source again by themselves.
func IsServiceAccountSource(source sourceref.Source) bool {
	return source.Kind == v1alpha1.ConfigMap && slices.Contains([]string{"kube-root-ca.crt", "openshift-service-ca.crt"}, source.Name)
}

func onlyInPods(s *input) (sources []sourceref.Source) {
	for _, pod := range s.facts.Pods {
		for _, ref := range pod.SourceRefs {
			named := func(reference sourceref.Reference) bool { return reference.Source == ref.Source }
			if !pod.Terminating() && !slices.ContainsFunc(s.facts.References, named) {
				sources = append(sources, ref.Source)
			}
		}
	}
	slices.SortFunc(sources, sourceref.Source.Compare)
	return slices.Compact(sources)
}

// StaleForOtherKeys reports whether a Pod may lack a change of keys that it reads and the template does not. Under granularity Key such a
// change is not among those of the workload.
func (r Review) StaleForOtherKeys(source sourceref.Source, changedAt time.Time) bool {
	template := sourceref.Find(r.input.facts.References, source)
	pods := slices.DeleteFunc(slices.Clone(r.input.facts.Pods), func(pod freshness.Pod) bool {
		return !slices.ContainsFunc(pod.SourceRefs, func(ref sourceref.Reference) bool { return ref.ReadsMoreThan(template) })
	})
	// The workload's own evidence, such as content that has returned, is about the keys of the template.
	changes := freshness.Changes{source: changedAt}
	result := freshness.Check(freshness.Evidence{Snapshot: freshness.Snapshot{Pods: pods}}, changes).Of(changes)[0]
	return !result.InPods || len(result.Terminating) > 0
}

// MayFixCrashingPods reports whether the next restart delivers a change that some crashing Pod lacks, and so may fix it.
func (r Review) MayFixCrashingPods() bool {
	staleAndCrashing := func(pod freshness.PodResult) bool {
		return pod.Reason == freshness.ScheduledBeforeChange && pod.Crashing
	}
	return slices.ContainsFunc(nextRestartChanges(r.input), func(result *freshness.ChangeResult) bool {
		return slices.ContainsFunc(result.Pods, staleAndCrashing)
	})
}

// OnlyFirstReadChanges reports whether a restart is due only for content that KICK found, and did not see change.
func (r Review) OnlyFirstReadChanges() bool {
	return len(r.ChangesToDeliver) > 0 && len(r.ChangesToDeliver.Without(freshness.Coverage{Changes: r.input.facts.FirstReadChanges})) == 0
}

// nextRestartChanges returns the changes that a restart would deliver once the current rollout has ended.
func nextRestartChanges(s *input) freshness.ChangeResults {
	if s.Rollout.Complete {
		return s.undelivered(s.Changes)
	}
	return s.results.Of(s.Changes).NotInTemplate().NotInPods()
}
