package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func (f *fixture) trust(others ...v1alpha1.Policy) {
	var policies []policy.Policy
	for _, object := range append(others, &v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Adoption: v1alpha1.AdoptionTrust}}) {
		parsed, _ := policy.Parse(object)
		policies = append(policies, parsed)
	}
	f.facts.Policy = policy.EffectiveFor(policies, policy.Workload{Kind: v1alpha1.Deployment})
}

// Each scenario begins with a Pod that is older than the timestamp of its Secret.
func TestTrustSkipsOnlyFirstReadChanges(t *testing.T) {
	const trusted, restarted = "NoLongerRequired/AlreadyFresh", "Executing/Stamping"
	firstRead := func(f *fixture) {
		f.facts.FirstReadChanges = f.facts.Changes
		f.facts.FirstReadAt = f.facts.Changes
	}
	adopted := func(f *fixture) {
		firstRead(f)
		f.trust()
		f.decide()
		f.advance(60)
	}
	changes := func(f *fixture) {
		f.facts.Changes = freshness.Changes{db: f.now}
		f.facts.FirstReadChanges = nil
	}
	deleted := func(f *fixture) { f.status = v1alpha1.KickRequestStatus{}; f.advance(60) }
	waits := func(f *fixture) {
		f.manage(true)
		f.decide()
	}
	trusts := func(f *fixture) { f.trust() }
	for name, tc := range map[string]struct {
		scenario []func(*fixture)
		want     string
	}{
		"the first read":                                {[]func(*fixture){firstRead, trusts}, trusted},
		"a change that KICK saw before that":            {[]func(*fixture){trusts}, restarted},
		"a change whose request is deleted":             {[]func(*fixture){adopted, changes, deleted}, restarted},
		"a later change":                                {[]func(*fixture){adopted, changes}, restarted},
		"a source that is written and first read later": {[]func(*fixture){adopted, changes, firstRead}, restarted},
		"a change in a long downtime":                   {[]func(*fixture){adopted, func(f *fixture) { f.advance(1e8); f.decide() }, changes, func(f *fixture) { f.advance(1e8) }}, restarted},
		"a change that is reverted": {[]func(*fixture){adopted, changes, func(f *fixture) {
			f.pods[0].Starts = freshness.ContainerStarts{"app": {Current: at(2)}}
			f.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(60), Until: at(100)}}}
		}}, trusted},
		"a revert to content that KICK saw written": {[]func(*fixture){trusts, func(f *fixture) {
			f.pods[0].Starts = freshness.ContainerStarts{"app": {Current: at(2)}}
			f.facts.FirstReadAt = freshness.Changes{db: at(-10)}
			f.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: {{Since: at(20), Until: at(40)}}}
		}}, restarted},
		"a change while no policy applied":     {[]func(*fixture){adopted, func(f *fixture) { f.facts.Policy = policy.Effective{}; f.decide() }, changes, trusts}, restarted},
		"a first read that already waits":      {[]func(*fixture){firstRead, waits, trusts}, trusted},
		"a change that already waits":          {[]func(*fixture){waits, trusts}, restarted},
		"a waiting change whose record is new": {[]func(*fixture){waits, trusts, func(f *fixture) { f.facts.Missing = []string{"x"}; f.decide(); f.facts.Missing = nil }, firstRead}, restarted},
		"a policy that does not trust":         {[]func(*fixture){firstRead, func(f *fixture) { f.trust(&v1alpha1.KickPolicy{}) }}, restarted},
		"a policy that only restricts":         {[]func(*fixture){firstRead, func(f *fixture) { f.trust(&v1alpha1.ClusterKickPolicy{}) }}, trusted},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			for _, event := range tc.scenario {
				event(f)
			}
			f.steps = nil
			if step := f.decide(); step.Delete {
				t.Error("the request is deleted")
			}
			f.expect(tc.want)
		})
	}
}
