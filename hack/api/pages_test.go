package main

import (
	"strings"
	"testing"
)

func realKinds(t *testing.T) kinds {
	t.Helper()
	all, err := readKinds("../../config/crd/bases")
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestRowsShowTypeDefaultAndLimits(t *testing.T) {
	text := specPage(realKinds(t)).String()
	for _, want := range []string{
		"| `guard` | `Enforce`, `Redirect`, `Warn`, `Off` | `Enforce` | Controls ",
		"| `adoption` | `Restart`, `Trust` | `Restart` | ", // Only the comment has this default.
		"| `quietPeriod` | duration | `5s` | How long ",
		"| `maxConcurrent` | integer (≥1) |  | ",
		"| `workloadSelector` | label selector | required | ",
		"| `windows[].cron` | string (1–256 characters) |  | ",
		"| `sourceKinds` | list (1–2 items): `Secret`, `ConfigMap` | ",
		"Must be positive. Example: `1h`.",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	for _, unwanted := range []string{"matchExpressions[]", "Defaults to 5s"} {
		if strings.Contains(text, unwanted) {
			t.Errorf("the page has %q", unwanted)
		}
	}
}

func TestTheClusterPolicyShowsOnlyDifferences(t *testing.T) {
	_, text, _ := strings.Cut(specPage(realKinds(t)).String(), "## ClusterKickPolicy")
	text, _, _ = strings.Cut(text, "\n## ")
	for name, want := range map[string]bool{"namespaceSelector": true, "suspend": true, "schedule": false, "restart.canary": false} {
		if got := strings.Contains(text, "| `"+name+"` |"); got != want {
			t.Errorf("has a row for %s: %v, want %v", name, got, want)
		}
	}
}

func TestAStatusFieldThatIsGoneIsAnError(t *testing.T) {
	all := realKinds(t)
	delete(all.request.root.child("status").schema.Properties, "phase")
	if _, err := statusPage(all); err == nil || !strings.Contains(err.Error(), "status.phase does not exist") {
		t.Errorf("got the error %v", err)
	}
}
