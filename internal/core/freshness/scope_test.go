package freshness_test

import (
	"maps"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestOnlyAWiderScopeVoidsACheck(t *testing.T) {
	byKey := freshness.ScopeOf(sourceref.Reference{Origin: sourceref.Template}, true)
	whole := freshness.ScopeOf(sourceref.Reference{Origin: sourceref.Template}, false)
	declared := freshness.ScopeOf(sourceref.Reference{Origin: sourceref.Declared}, false)
	for _, tc := range []struct {
		checked, current v1alpha1.SourceScope
		widened          bool
	}{
		{byKey, whole, true},
		{byKey, declared, true},
		{whole, declared, true},
		{whole, whole, false},
		{whole, byKey, false},
		{declared, whole, false},
		{byKey, "", false}, // No policy covers the source, or an older version of KICK has answered the plugin.
	} {
		widened := freshness.Scopes{db: tc.current}.WidenedSince(freshness.Scopes{db: tc.checked})
		if (len(widened) > 0) != tc.widened {
			t.Errorf("from %q to %q: widened %v", tc.checked, tc.current, widened)
		}
	}
}

func TestACheckReliesOnItsScopeIfItAcceptsAnOlderPod(t *testing.T) {
	keys := freshness.Scopes{db: v1alpha1.ScopeKeys}
	template := freshness.Scopes{db: v1alpha1.ScopeTemplate}
	ofOtherSource := freshness.Scopes{cfg: v1alpha1.ScopeKeys}
	olderNonConsumer := freshness.Pod{CreatedAt: at(20), ScheduledAt: at(20)}
	restarted := func(e *freshness.Evidence) { e.CoveredByRestart.Changes = freshness.Changes{db: at(25)} }
	for name, tc := range map[string]struct {
		evidence       freshness.Evidence
		recorded, want freshness.Scopes
	}{
		"an older Pod":                      {evidence(pods(olderNonConsumer)), keys, template},
		"a Pod from the time of the change": {evidence(pods(pod(25))), keys, nil},
		"a Pod without a node":              {evidence(pods(freshness.Pod{CreatedAt: at(20)})), nil, nil},
		"an older Pod that terminates":      {evidence(pods(terminating(pod(20)))), nil, nil},
		"a stale Pod":                       {evidence(pods(pod(20))), nil, nil},
		"a restart that covers it in part":  {evidence(pods(pod(20)), restarted), keys, keys},
		"a source that was not checked":     {evidence(pods(pod(30))), ofOtherSource, ofOtherSource},
	} {
		got := check(freshness.Changes{db: at(25)}, tc.evidence).CheckedScopes(template, tc.recorded)
		if !maps.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
