package assess

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// Review is an assessment with its proofs. It is meant for complete facts: revision and Pods, whether or not the situation asks for them.
// Due describes the restart that may follow, even where a rollout has to end first.
type Review struct {
	Assessment
	// Proofs holds the evidence for each change, newest first.
	Proofs []freshness.Line
	// Lacked are the changes that a staying Pod may lack.
	Lacked freshness.Changes
	// Assumed are the trusted changes that no proof bears out.
	Assumed []deps.Source
	// Unfollowed are the sources that only Pods name, such as those of a volume that a mesh injects.
	Unfollowed []deps.Source
	// Standard are the sources of that sort that clusters add to every Pod. They are not among Unfollowed, and weaken no verdict.
	Standard []deps.Source
}

// Review adds the proofs.
func (a Assessment) Review() Review {
	s := a.subject
	if a.Lends() {
		return Review{Assessment: a}
	}
	r := Review{Assessment: a, Proofs: freshness.Explain(a.Changes, s.evidence), Lacked: freshness.Changes{}}
	for _, proof := range r.Proofs {
		if proof.Proof == freshness.Unproven {
			r.Lacked[proof.Source] = proof.ChangedAt
		}
	}
	for _, source := range a.Adoption.Trusted.Newest() {
		r.Proofs = append(r.Proofs, freshness.Line{Source: source, ChangedAt: a.Adoption.Trusted[source], Proof: freshness.ByTrust})
	}
	for _, proof := range freshness.Explain(a.Adoption.Trusted, s.evidence) {
		if proof.Proof == freshness.Unproven {
			r.Assumed = append(r.Assumed, proof.Source)
		}
	}
	for _, source := range onlyInPods(s) {
		if source.Kind == v1alpha1.ConfigMap && slices.Contains(ofServiceAccounts, source.Name) {
			r.Standard = append(r.Standard, source)
		} else {
			r.Unfollowed = append(r.Unfollowed, source)
		}
	}
	if a.Situation != Fresh && a.Situation != Draining {
		r.Assessment = withLeftovers(a, a.Changes, a.Ending)
	}
	if brings := curable(s, r.Lacked); len(a.Brings) == 0 && len(brings) > 0 {
		foreseen := callFor(a, freshness.Verdict{Stale: brings})
		r.Due, r.Wish = foreseen.Due, foreseen.Wish
		r.Brings = brings
	}
	return r
}

// ofServiceAccounts are the ConfigMaps that clusters add to every Pod with its token. Their clients read them again by themselves.
var ofServiceAccounts = []string{"kube-root-ca.crt", "openshift-service-ca.crt"}

func onlyInPods(s *subject) (sources []deps.Source) {
	for _, pod := range s.evidence.Pods {
		for _, fetch := range pod.Fetches {
			named := func(reference deps.Reference) bool { return reference.Source == fetch.Source }
			if pod.LeavesBy.IsZero() && !slices.ContainsFunc(s.facts.References, named) {
				sources = append(sources, fetch.Source)
			}
		}
	}
	slices.SortFunc(sources, deps.Source.Compare)
	return slices.Compact(sources)
}

// OnFirstSights reports whether a restart is due only for content that KICK found, and did not see change.
func (r Review) OnFirstSights() bool {
	return len(r.Brings) > 0 && len(r.Brings.Without(freshness.Coverage{Changes: r.subject.facts.FirstSights})) == 0
}

// curable returns the changes that a restart would bring, given the changes that some Pods lack.
func curable(s *subject, lacked freshness.Changes) freshness.Changes {
	switch {
	case s.Rollout.Complete && !s.Rollout.Partial:
		return lacked
	case s.Stamp == OnTemplate && !s.Rollout.Complete: // The Pods of that restart may not even have been created.
		return freshness.JudgeTemplate(s.Changes, s.evidence).Stale
	default:
		return freshness.JudgeTemplate(lacked, s.evidence).Stale
	}
}

// Delivery says whether somebody who waits for the changes can stop.
type Delivery int

// The deliveries.
const (
	// UnderWay means that the changes may yet reach the Pods.
	UnderWay Delivery = iota
	// Delivered means that Sentence holds.
	Delivered
	// Undeliverable means that the restart has failed, and KICK makes no other one for these changes.
	Undeliverable
)

// Delivery concludes the review.
func (r Review) Delivery() Delivery {
	excepted := r.Rollout.Complete && r.Rollout.Partial // The situation is Stale if a restart could reach these Pods.
	carried := (len(r.Lacked) == 0 || excepted && r.Situation == AtRest) && len(r.Leaving.Pods) == 0
	switch r.Situation {
	case Fresh, Sourceless, Adopted:
		return Delivered
	case AtRest:
		if carried {
			return Delivered
		}
	case Failed, FailureObsolete:
		if carried && r.Rollout.Complete {
			return Delivered
		}
		return Undeliverable
	default:
	}
	return UnderWay
}
