package policy_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

func mustParseSelector(t *testing.T, text string) *metav1.LabelSelector {
	t.Helper()
	parsed, err := metav1.ParseToLabelSelector(text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestAWorkloadSelectorThatMissesIsExplained(t *testing.T) {
	type all = []policy.SelectorCandidate
	pods := labels.Set{"app": "web"}
	web := policy.SelectorCandidate{Name: "Deployment web", Labels: pods, PodLabels: pods}
	bare := policy.SelectorCandidate{Name: "Deployment bare", PodLabels: pods}
	out := policy.SelectorCandidate{Name: "Deployment out", Labels: labels.Set{"kick": "off"}, PodLabels: pods}
	rich := policy.SelectorCandidate{Labels: labels.Set{"a": "1", "b": "2", "c": "3", "d": "4", "e": "5", "tier": "frontend"}}
	for name, tc := range map[string]struct {
		selector     string
		candidates   all
		reason, says string
	}{
		"a match":                    {"app=web", all{web, rich}, v1alpha1.ReasonMatched, "selects at least one workload"},
		"no workloads":               {"app=web", nil, v1alpha1.ReasonNoWorkloads, "no Deployment"},
		"a typo":                     {"app=wbe", all{web, web}, v1alpha1.ReasonNothingSelected, "app=wbe selects no workload; labels that exist there: app=web"},
		"the closest label is first": {"teir=frontend", all{rich}, v1alpha1.ReasonNothingSelected, "there: tier=frontend, "},
		"many labels":                {"x=y", all{rich}, v1alpha1.ReasonNothingSelected, " and others"},
		"no labels":                  {"app=db", all{bare}, v1alpha1.ReasonNothingSelected, "there: none"},
		"labels of Pods":             {"app=web", all{out, bare}, v1alpha1.ReasonNothingSelected, "the Pod labels of Deployment bare (and 1 more)"},
		"labels of some Pods":        {"app=web", all{web, bare}, v1alpha1.ReasonPodLabelsOnly, "misses workloads: it matches the Pod labels of Deployment bare,"},
		"a workload that opts out":   {"kick notin (off)", all{web, out}, v1alpha1.ReasonMatched, "selects at least one workload"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := policy.CheckWorkloadSelector(mustParseSelector(t, tc.selector), tc.candidates); got.Reason != tc.reason || !strings.Contains(got.Message, tc.says) {
				t.Errorf("%+v, want %s and %q", got, tc.reason, tc.says)
			}
		})
	}
}

func TestADependencySelectorThatMissesShowsNoValueOfALabel(t *testing.T) {
	sources := []labels.Set{{"checksum": "5e884898"}, {"tier": "db"}}
	if got, misses := policy.CheckDependencySelector(mustParseSelector(t, "teir=db"), sources); !misses || !strings.HasSuffix(got.Message, "label keys: tier, checksum") {
		t.Errorf("%+v", got)
	}
	for _, matching := range []*metav1.LabelSelector{nil, mustParseSelector(t, "tier=db")} {
		if got, misses := policy.CheckDependencySelector(matching, sources); misses {
			t.Errorf("%v: %+v", matching, got)
		}
	}
}
