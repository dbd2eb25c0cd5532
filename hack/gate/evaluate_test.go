package main

import (
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
)

// The comments of spec.manual and the special cases of the page say this in words. Update them if this test fails.
func TestWhatEachRestartBypasses(t *testing.T) {
	rows, err := evaluate(checks)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string][]string{} // Each check is listed under the first restart that bypasses it, and again if that was only in part.
	for _, r := range rows {
		for i := 1; i < len(restarts); i++ {
			if r.results[i] != r.results[i-1] {
				got[restarts[i].title] = append(got[restarts[i].title], string(r.name)+strings.TrimPrefix(r.results[i], "**bypasses**"))
			}
		}
	}
	want := map[string][]string{
		"Redirected restart":   {"sync windows only windows with `manualSync`", "quiet period", "minimum interval"},
		"Manual restart":       {"Helm release only a failed release", "Argo release"},
		"`--override`":         {"schedule", "GitOps owner", "sync windows", "sync state", "Helm release", "Pod Security", "disruption budget", "canary"},
		"`--override-suspend`": {"suspend"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestMissingAndWrongExamplesAreErrors(t *testing.T) {
	edited := maps.Clone(checks)
	delete(edited, gate.CheckDryRun)
	if _, err := evaluate(edited); err == nil || !strings.Contains(err.Error(), `"dry run" has no example`) {
		t.Errorf("a check without an example: %v", err)
	}
	if err := checkEveryReasonHasExample("../../api/v1alpha1", edited); err == nil || !strings.Contains(err.Error(), "DryRun has no example") {
		t.Errorf("a reason without an example: %v", err)
	}
	edited[gate.CheckDryRun] = check{examples: []example{blocks(v1alpha1.ReasonDryRun, func(*gate.Input) {})}}
	if _, err := evaluate(edited); err == nil || !strings.Contains(err.Error(), "does not block") {
		t.Errorf("an example that does not block: %v", err)
	}
}
