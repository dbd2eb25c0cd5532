package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
)

func (w *world) trust(others ...v1alpha1.Policy) {
	var policies []policy.Policy
	for _, object := range append(others, &v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust}}) {
		parsed, _ := policy.Parse(object)
		policies = append(policies, parsed)
	}
	w.facts.Scope = policy.ScopeOf(policies, policy.Workload{Kind: v1alpha1.Deployment})
}

// Each story begins with a Pod that is older than the date of its Secret.
func TestTrustSparesOnlyWhatKICKDidNotSeeHappen(t *testing.T) {
	const spared, restarted = "NoLongerRequired/AlreadyFresh", "Executing/Stamping"
	found := func(w *world) { w.facts.FirstSights, w.facts.FoundAt = w.facts.Changes, w.facts.Changes }
	met := func(w *world) {
		found(w)
		w.trust()
		w.decide()
		w.pass(60)
	}
	changes := func(w *world) { w.facts.Changes, w.facts.FirstSights = freshness.Changes{db: w.now}, nil }
	deleted := func(w *world) { w.status = v1alpha1.KickRequestStatus{}; w.pass(60) }
	waits := func(w *world) {
		w.manage(true)
		w.decide()
	}
	trusts := func(w *world) { w.trust() }
	honors := func(annotation string) func(*world) {
		return func(w *world) {
			parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{
				Adoption: v1alpha1.AdoptionTrust, Discovery: v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}},
			}})
			annotations := map[string]string{"reloader.stakater.com/" + annotation: "true"}
			w.facts.Scope = policy.ScopeOf([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment, Annotations: annotations})
		}
	}
	for name, tc := range map[string]struct {
		story []func(*world)
		want  string
	}{
		"the first meeting":                         {[]func(*world){found, trusts}, spared},
		"a change that KICK saw before that":        {[]func(*world){trusts}, restarted},
		"a change whose request is deleted":         {[]func(*world){met, changes, deleted}, restarted},
		"a later change":                            {[]func(*world){met, changes}, restarted},
		"a source that comes later":                 {[]func(*world){met, changes, found}, spared},
		"a marked source at the first meeting":      {[]func(*world){honors("search"), found}, spared},
		"a source that is written and marked later": {[]func(*world){met, honors("search"), changes, found}, restarted},
		"a later source without a search":           {[]func(*world){met, honors("auto"), changes, found}, spared},
		"a source that is created later": {[]func(*world){met, changes, found, func(w *world) {
			w.facts.Debuts = map[deps.Source]*observation.Debut{db: {Source: true}}
		}}, restarted},
		"a change in a long downtime": {[]func(*world){met, func(w *world) { w.pass(1e8); w.decide() }, changes, func(w *world) { w.pass(1e8) }}, restarted},
		"a change that is taken back": {[]func(*world){met, changes, func(w *world) {
			w.pods[0].Runs = freshness.Runs{"app": {Present: at(2)}}
			w.facts.Returned = map[deps.Source][]observation.Span{db: {{Since: at(60), Until: at(100)}}}
		}}, spared},
		"a return to content that KICK saw come": {[]func(*world){trusts, func(w *world) {
			w.pods[0].Runs, w.facts.FoundAt = freshness.Runs{"app": {Present: at(2)}}, freshness.Changes{db: at(-10)}
			w.facts.Returned = map[deps.Source][]observation.Span{db: {{Since: at(20), Until: at(40)}}}
		}}, restarted},
		"a change while no policy applied":     {[]func(*world){met, func(w *world) { w.facts.Scope = policy.Scope{}; w.decide() }, changes, trusts}, restarted},
		"a first sight that already waits":     {[]func(*world){found, waits, trusts}, spared},
		"a change that already waits":          {[]func(*world){waits, trusts}, restarted},
		"a waiting change whose record is new": {[]func(*world){waits, trusts, func(w *world) { w.facts.Missing = []string{"x"}; w.decide(); w.facts.Missing = nil }, found}, restarted},
		"a policy that does not trust":         {[]func(*world){found, func(w *world) { w.trust(&v1alpha1.KickPolicy{}) }}, restarted},
		"a policy that only restrains":         {[]func(*world){found, func(w *world) { w.trust(&v1alpha1.ClusterKickPolicy{}) }}, spared},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for _, event := range tc.story {
				event(w)
			}
			w.steps = nil
			if step := w.decide(); step.Delete {
				t.Error("the request is deleted")
			}
			w.expect(tc.want)
		})
	}
}
