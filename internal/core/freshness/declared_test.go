package freshness_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestEveryContainerReadsADeclaredSourceAtItsStart(t *testing.T) {
	licence := sourceref.Source{Kind: v1alpha1.Secret, Name: "licence"}
	created := freshness.Evidence{Creations: map[sourceref.Source]*sourcerecord.Creation{db: {Source: true}}}
	reverted := freshness.Evidence{SameContentPeriods: map[sourceref.Source][]sourcerecord.Span{licence: {{Since: at(-10), Until: at(10)}}}}
	two := func() podBuilder { return podRequiringSource().ready().reading("log", "level", true).running("app", 1) }
	for name, tc := range map[string]struct {
		source sourceref.Source
		known  freshness.Evidence
		pod    podBuilder
		want   freshness.PodReason
	}{
		"an older Pod lacks the change":                 {licence, freshness.Evidence{}, podRequiringSource().running("app", 1), freshness.ScheduledBeforeChange},
		"a newer Pod has it":                            {licence, freshness.Evidence{}, podRequiringSource().scheduled(20, ownsTimestamp), freshness.ScheduledAfterChange},
		"another container may not have waited":         {db, created, podRequiringSource().running("log", 20), freshness.ScheduledBeforeChange},
		"all have run since before the change":          {licence, reverted, two().running("log", 2), freshness.ChangeReverted},
		"one started between the change and its revert": {licence, reverted, two().running("log", 15), freshness.ScheduledBeforeChange},
		"one is not reported":                           {licence, reverted, two(), freshness.ScheduledBeforeChange},
	} {
		pod, _ := freshness.PodOf(tc.pod.Pod)
		known := tc.known
		known.Pods = freshness.WithDeclaredSources([]freshness.Pod{pod}, sourceref.WithAnnotated(nil, sourceref.Declared, tc.source))
		if got := check(freshness.Changes{tc.source: at(20)}, known)[0].Pods[0].Reason; got != tc.want {
			t.Errorf("%s: reason %d, want %d", name, got, tc.want)
		}
		if withdrawn := freshness.WithDeclaredSources(known.Pods, nil)[0]; len(withdrawn.SourceRefs) != len(pod.SourceRefs) {
			t.Errorf("%s: a withdrawn declaration leaves %v", name, withdrawn.SourceRefs)
		}
	}
}

func TestASourceCreatedInTheSameSecondAsAPodMayBeNewer(t *testing.T) {
	licence := sourceref.Source{Kind: v1alpha1.Secret, Name: "licence"}
	for name, tc := range map[string]struct {
		source             sourceref.Source
		declared, observed bool
		pod                podBuilder
		want               freshness.PodReason
	}{
		"it is declared":                      {licence, true, true, podRequiringSource().scheduled(20, ownsTimestamp), freshness.ScheduledBeforeChange},
		"KICK has only found it":              {licence, true, false, podRequiringSource().scheduled(20, ownsTimestamp), freshness.ScheduledAfterChange},
		"the Pod is of the next second":       {licence, true, true, podRequiringSource().scheduled(21, ownsTimestamp), freshness.ScheduledAfterChange},
		"it is optional":                      {db, false, true, podRequiringSource().mounting(true).scheduled(20, ownsTimestamp), freshness.ScheduledBeforeChange},
		"it is required":                      {db, false, true, podRequiringSource().scheduled(20, ownsTimestamp), freshness.WaitedForSource},
		"it is declared and a volume's":       {db, true, true, podRequiringSource().mounting(false).running("log", 21).scheduled(20, ownsTimestamp), freshness.WaitedForSource},
		"it is declared and all require it":   {db, true, true, podRequiringSource().reading("log", "k", false).scheduled(20, ownsTimestamp), freshness.WaitedForSource},
		"it is declared and one does without": {db, true, true, podRequiringSource().running("log", 20).scheduled(20, ownsTimestamp), freshness.ScheduledBeforeChange},
	} {
		pod, _ := freshness.PodOf(tc.pod.Pod)
		known := freshness.Evidence{Creations: map[sourceref.Source]*sourcerecord.Creation{tc.source: {Source: true, Observed: tc.observed}},
			Pods: []freshness.Pod{pod}}
		if tc.declared {
			known.Pods = freshness.WithDeclaredSources(known.Pods, sourceref.WithAnnotated(nil, sourceref.Declared, tc.source))
		}
		if got := check(freshness.Changes{tc.source: at(20)}, known)[0].Pods[0].Reason; got != tc.want {
			t.Errorf("%s: reason %d, want %d", name, got, tc.want)
		}
	}
}
