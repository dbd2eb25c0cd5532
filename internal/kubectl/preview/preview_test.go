package preview_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/preview"
)

func TestTheSourcesThatSourceKindsLeavesOutAreNamedOnce(t *testing.T) {
	sources := []explain.Source{
		{Name: "ConfigMap/settings", Status: explain.Followed},
		{Name: "ConfigMap/other", Status: explain.NotCovered, Detail: "no dependencySelector of the policies selects it"},
		{Name: "Secret/db", Status: explain.NotCovered, KindExcluded: true},
	}
	report := preview.Report{Workloads: []preview.Workload{{Name: "web", Sources: sources}, {Name: "api", Sources: sources}}}
	var out strings.Builder
	err := report.WriteText(&out, time.Time{})
	if err != nil || !strings.HasSuffix(out.String(), "\nExcluded by spec.discovery.sourceKinds: secret/db\n") {
		t.Errorf("%v:\n%s", err, &out)
	}
}

func TestADryRunAnnouncesNoRestart(t *testing.T) {
	stale := preview.Workload{Name: "deployment/web", Result: explain.Result{Outcome: explain.Stale}, Decision: explain.Decision{Action: explain.ActionWait}}
	var out strings.Builder
	err := preview.Report{Mode: "DryRun", Workloads: []preview.Workload{stale}}.WriteText(&out, time.Time{})
	if err != nil || !strings.Contains(out.String(), "Without spec.dryRun, KICK would restart 1 workload") {
		t.Errorf("%v\n%s", err, &out)
	}
}
