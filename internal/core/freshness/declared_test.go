package freshness_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/observation"
)

func TestEveryContainerReadsADeclaredSourceAtItsStart(t *testing.T) {
	licence := deps.Source{Kind: v1alpha1.Secret, Name: "licence"}
	created := freshness.Evidence{Debuts: map[deps.Source]*observation.Debut{db: {Source: true}}}
	returned := freshness.Evidence{Returned: map[deps.Source][]observation.Span{licence: {{Since: at(-10), Until: at(10)}}}}
	two := func() built { return requiring().reading("log", "level", true).runs("app", 1) }
	for name, tc := range map[string]struct {
		source deps.Source
		known  freshness.Evidence
		pod    built
		want   freshness.Ground
	}{
		"an older Pod lacks the change":              {licence, freshness.Evidence{}, requiring().runs("app", 1), freshness.Older},
		"a younger Pod has it":                       {licence, freshness.Evidence{}, requiring().scheduled(20, ownsDate), freshness.Younger},
		"another container may not have waited":      {db, created, requiring().runs("log", 20), freshness.Older},
		"all have run since before the content left": {licence, returned, two().runs("log", 2), freshness.Undisturbed},
		"one started while the content was away":     {licence, returned, two().runs("log", 15), freshness.Older},
		"one is not reported":                        {licence, returned, two(), freshness.Older},
	} {
		pod, _ := freshness.PodOf(tc.pod.Pod)
		known := tc.known
		known.Pods = freshness.Declaring([]freshness.Pod{pod}, deps.With(nil, deps.Declared, tc.source))
		if got := check(freshness.Changes{tc.source: at(20)}, known)[0].Readings[0].Ground; got != tc.want {
			t.Errorf("%s: ground %d, want %d", name, got, tc.want)
		}
		if withdrawn := freshness.Declaring(known.Pods, nil)[0]; len(withdrawn.Fetches) != len(pod.Fetches) {
			t.Errorf("%s: a withdrawn declaration leaves %v", name, withdrawn.Fetches)
		}
	}
}

func TestASourceThatIsCreatedInTheSecondOfAPodIsInDoubt(t *testing.T) {
	licence := deps.Source{Kind: v1alpha1.Secret, Name: "licence"}
	for name, tc := range map[string]struct {
		source              deps.Source
		declared, witnessed bool
		pod                 built
		want                freshness.Ground
	}{
		"it is declared":                      {licence, true, true, requiring().scheduled(20, ownsDate), freshness.Older},
		"KICK has only found it":              {licence, true, false, requiring().scheduled(20, ownsDate), freshness.Younger},
		"the Pod is of the next second":       {licence, true, true, requiring().scheduled(21, ownsDate), freshness.Younger},
		"it is optional":                      {db, false, true, requiring().mounting(true).scheduled(20, ownsDate), freshness.Older},
		"it is required":                      {db, false, true, requiring().scheduled(20, ownsDate), freshness.Awaited},
		"it is declared and a volume's":       {db, true, true, requiring().mounting(false).runs("log", 21).scheduled(20, ownsDate), freshness.Awaited},
		"it is declared and all require it":   {db, true, true, requiring().reading("log", "k", false).scheduled(20, ownsDate), freshness.Awaited},
		"it is declared and one does without": {db, true, true, requiring().runs("log", 20).scheduled(20, ownsDate), freshness.Older},
	} {
		pod, _ := freshness.PodOf(tc.pod.Pod)
		known := freshness.Evidence{Debuts: map[deps.Source]*observation.Debut{tc.source: {Source: true, Witnessed: tc.witnessed}}}
		if known.Pods = []freshness.Pod{pod}; tc.declared {
			known.Pods = freshness.Declaring(known.Pods, deps.With(nil, deps.Declared, tc.source))
		}
		if got := check(freshness.Changes{tc.source: at(20)}, known)[0].Readings[0].Ground; got != tc.want {
			t.Errorf("%s: ground %d, want %d", name, got, tc.want)
		}
	}
}
