package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func (w *fixture) trust(others ...v1alpha1.Policy) {
	var policies []policy.Policy
	for _, object := range append(others, &v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust}}) {
		parsed, _ := policy.Parse(object)
		policies = append(policies, parsed)
	}
	w.facts.Policy = policy.EffectiveFor(policies, policy.Workload{Kind: v1alpha1.Deployment})
}

// Each story begins with a Pod that is older than the date of its Secret.
func TestTrustSkipsOnlyFirstReadChanges(t *testing.T) {
	const spared, restarted = "NoLongerRequired/AlreadyFresh", "Executing/Stamping"
	found := func(w *fixture) {
		w.facts.FirstReadChanges = w.facts.Changes
		w.facts.FirstReadAt = w.facts.Changes
	}
	met := func(w *fixture) {
		found(w)
		w.trust()
		w.decide()
		w.advance(60)
	}
	changes := func(w *fixture) {
		w.facts.Changes = freshness.Changes{db: w.now}
		w.facts.FirstReadChanges = nil
	}
	deleted := func(w *fixture) { w.status = v1alpha1.KickRequestStatus{}; w.advance(60) }
	waits := func(w *fixture) {
		w.manage(true)
		w.decide()
	}
	trusts := func(w *fixture) { w.trust() }
	honors := func(annotation string) func(*fixture) {
		return func(w *fixture) {
			parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{
				Adoption: v1alpha1.AdoptionTrust, Discovery: v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}},
			}})
			annotations := map[string]string{"reloader.stakater.com/" + annotation: "true"}
			w.facts.Policy = policy.EffectiveFor([]policy.Policy{parsed}, policy.Workload{Kind: v1alpha1.Deployment, Annotations: annotations})
		}
	}
	for name, tc := range map[string]struct {
		story []func(*fixture)
		want  string
	}{
		"the first meeting":                         {[]func(*fixture){found, trusts}, spared},
		"a change that KICK saw before that":        {[]func(*fixture){trusts}, restarted},
		"a change whose request is deleted":         {[]func(*fixture){met, changes, deleted}, restarted},
		"a later change":                            {[]func(*fixture){met, changes}, restarted},
		"a source that comes later":                 {[]func(*fixture){met, changes, found}, spared},
		"a marked source at the first meeting":      {[]func(*fixture){honors("search"), found}, spared},
		"a source that is written and marked later": {[]func(*fixture){met, honors("search"), changes, found}, restarted},
		"a later source without a search":           {[]func(*fixture){met, honors("auto"), changes, found}, spared},
		"a source that is created later": {[]func(*fixture){met, changes, found, func(w *fixture) {
			w.facts.Creations = map[sourceref.Source]*sourcerecord.Creation{db: {Source: true}}
		}}, restarted},
		"a change in a long downtime": {[]func(*fixture){met, func(w *fixture) { w.advance(1e8); w.decide() }, changes, func(w *fixture) { w.advance(1e8) }}, restarted},
		"a change that is taken back": {[]func(*fixture){met, changes, func(w *fixture) {
			w.pods[0].Starts = freshness.ContainerStarts{"app": {Current: at(2)}}
			w.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(60), Until: at(100)}}}
		}}, spared},
		"a return to content that KICK saw come": {[]func(*fixture){trusts, func(w *fixture) {
			w.pods[0].Starts = freshness.ContainerStarts{"app": {Current: at(2)}}
			w.facts.FirstReadAt = freshness.Changes{db: at(-10)}
			w.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(20), Until: at(40)}}}
		}}, restarted},
		"a change while no policy applied":     {[]func(*fixture){met, func(w *fixture) { w.facts.Policy = policy.Effective{}; w.decide() }, changes, trusts}, restarted},
		"a first sight that already waits":     {[]func(*fixture){found, waits, trusts}, spared},
		"a change that already waits":          {[]func(*fixture){waits, trusts}, restarted},
		"a waiting change whose record is new": {[]func(*fixture){waits, trusts, func(w *fixture) { w.facts.Missing = []string{"x"}; w.decide(); w.facts.Missing = nil }, found}, restarted},
		"a policy that does not trust":         {[]func(*fixture){found, func(w *fixture) { w.trust(&v1alpha1.KickPolicy{}) }}, restarted},
		"a policy that only restrains":         {[]func(*fixture){found, func(w *fixture) { w.trust(&v1alpha1.ClusterKickPolicy{}) }}, spared},
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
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
