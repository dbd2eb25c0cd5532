package assess

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Runner is a workload that runs the template of another: an Argo Rollout with a workloadRef, or the primary of a Flagger target. A
// stamp on that template would start a release, and the Pods of its owner say nothing about those that serve. The zero value is none.
type Runner struct {
	canary.ID
	// Managed is true if a policy manages the runner.
	Managed bool
	// Unseen is true if Rollouts may not be listed, so that there may be a runner.
	Unseen bool
}

// lent assesses a workload that has a runner. It reports false for any other.
func lent(s *subject) (Assessment, bool) {
	runner, told := s.facts.Runner, stored.TemplateOnly(s.status)
	if !s.facts.Scope.Managed() || runner.Name == "" && (!runner.Unseen || !told) {
		return Assessment{}, false
	}
	news := s.status.ObservedGeneration < s.facts.RequestGeneration || s.status.Ready().Message != s.lending()
	if latest := s.status.LatestObservedDependencyChange; len(s.Changes) > 0 && (latest == nil || s.Changes.Latest().After(latest.Time)) {
		news = true
	}
	switch {
	case told && !news, s.status == noRequest:
		return s.is(Lending), true
	case s.Stage.Ended():
		return s.reopened(s.Changes).is(Lent), true
	default:
		return s.is(Lent), true
	}
}

// runnerDoubts qualifies the claim for a workload without Pods, which is what a lender usually is. The request that named its runner
// may have expired.
func runnerDoubts(s *subject) []string {
	if !s.facts.Runner.Unseen || s.Rollout.Replicas > 0 {
		return nil
	}
	return []string{"it has no replicas, and the right to list rollouts.argoproj.io is missing, so a Rollout may run its template unseen"}
}

// lending says who runs the template, and what follows from that.
func (s *subject) lending() string {
	const never = "; a stamp here would start a release, so KICK neither restarts this workload nor says what any Pod carries"
	runner := s.facts.Runner
	said, remedy := fmt.Sprintf("Flagger runs this template as %s, and rolls out the sources that it tracks", runner.ID), "labels"
	if runner.Kind == v1alpha1.ArgoRollout {
		said, remedy = fmt.Sprintf("the Rollout %s runs this template", runner.Name), "labels, and discovery.kinds has to list Rollout"
	}
	switch {
	case runner.Name == "":
		return s.status.Ready().Message
	case runner.Managed:
		return fmt.Sprintf("%s%s; see kubectl kick explain -n %s %s", said, never, s.facts.Namespace, runner.ID)
	default:
		return fmt.Sprintf("%s%s; no policy manages %s: one has to select it by its own %s", said, never, runner.ID, remedy)
	}
}

// Lends reports whether another workload runs the template. Sentence then names that workload.
func (a Assessment) Lends() bool { return a.Situation == Lent || a.Situation == Lending }
