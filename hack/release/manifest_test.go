package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/testing/skip"
)

func TestTheManifestAndTheAlertsOfTheRealChart(t *testing.T) {
	t.Chdir("../..")
	r := &release{
		version: "v1.2.3", platforms: here.String(), commands: "cmd", chart: "charts/kick", out: t.TempDir(),
		helm: filepath.Join("bin", "helm"), addresses: addresses{repository: "team/fork"},
	}
	if _, err := os.Stat(r.helm); err != nil {
		skip.OutsideCI(t, "run make bin/helm first")
	}
	if err := r.plan(); err != nil {
		t.Fatal(err)
	}
	for _, step := range []func(context.Context) error{r.packageChart, r.renderManifest, r.extractAlerts} {
		if err := step(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Contains(string(must(os.ReadFile(r.path(r.manifest)))), "system:authenticated") {
		t.Errorf("%s binds a role to every user", r.manifest)
	}
	if alerts := string(must(os.ReadFile(r.path(alertsFile)))); !strings.Contains(alerts, "runbook_url: https://github.com/team/fork/") {
		t.Errorf("the alerts do not link to the runbooks of the release:\n%s", alerts)
	}
}
