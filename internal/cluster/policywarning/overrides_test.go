package policywarning

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

func overridesOfWeb(own, other policy.Policy) []string {
	w, _ := workload.Of(&appsv1.Deployment{
		Namespace: "shop", Name: "web", Labels: map[string]string{"app": "web"},
		Annotations: map[string]string{"reloader.stakater.com/auto": "true"}})
	return warnOverriddenSettings(own, []policy.Policy{other}, []*workload.Workload{w}, noon)
}

func TestBothPoliciesAreWarnedThatADefaultOverridesASetting(t *testing.T) {
	type spec = v1alpha1.ClusterKickPolicySpec
	team := parse(t, managingPolicy())
	for setting, edit := range map[string]func(*spec){
		"guard: Redirect":                    func(s *spec) { s.Guard = v1alpha1.GuardRedirect },
		"guard: Warn":                        func(s *spec) { s.Guard = v1alpha1.GuardWarn },
		"adoption: Trust":                    func(s *spec) { s.Adoption = v1alpha1.AdoptionTrust },
		"restart.downtime: Accept":           func(s *spec) { s.Restart.Downtime = v1alpha1.DowntimeAccept },
		"restart.helm: Ignore":               func(s *spec) { s.Restart.Helm = v1alpha1.HelmIgnore },
		"restart.disruptionBudgets: Ignore":  func(s *spec) { s.Restart.DisruptionBudgets = v1alpha1.BudgetsIgnore },
		"discovery.granularity: Key":         func(s *spec) { s.Discovery.Granularity = v1alpha1.GranularityKey },
		"discovery.generatedSources: Ignore": func(s *spec) { s.Discovery.GeneratedSources = v1alpha1.SourcesIgnore },
		"discovery.honor: [Reloader]":        func(s *spec) { s.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader} },
	} {
		object := &v1alpha1.ClusterKickPolicy{Name: "all", Spec: spec{Discovery: &v1alpha1.Discovery{}}}
		edit(&object.Spec)
		cluster, _ := policy.Parse(object)
		field, value, _ := strings.Cut(setting, ": ")
		winner := "the default"
		if field == "guard" {
			winner = "Enforce, the default,"
		}
		want := []string{
			"spec." + field + ": " + winner + " overrides " + value + " of ClusterKickPolicy all; to keep " + value + ", set it in this policy too",
			"spec." + setting + " has no effect on workloads that KickPolicy nightly in namespace shop also selects, unless you set it in that policy too",
		}
		if diff := cmp.Diff(want, append(overridesOfWeb(team, cluster), overridesOfWeb(cluster, team)...)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", setting, diff)
		}
		dryRun := team
		dryRun.DryRun = true
		if got := overridesOfWeb(dryRun, cluster); got != nil {
			t.Errorf("%s: a dry run gets the warnings %q", setting, got)
		}
	}
}

func TestPoliciesForDifferentKindsOfSourcesKeepTheirOwnDiscovery(t *testing.T) {
	secrets := managingPolicy()
	configMaps := managingPolicy()
	secrets.Name = "secrets"
	secrets.Spec.Discovery.SourceKinds = []v1alpha1.SourceKind{v1alpha1.Secret}
	configMaps.Spec.Discovery.SourceKinds = []v1alpha1.SourceKind{v1alpha1.ConfigMap}
	configMaps.Spec.Discovery.Granularity = v1alpha1.GranularityKey
	if got := overridesOfWeb(parse(t, secrets), parse(t, configMaps)); got != nil {
		t.Errorf("beside a policy for Secrets: %q", got)
	}
	secrets.Spec.Discovery.SourceKinds = nil
	if got := overridesOfWeb(parse(t, secrets), parse(t, configMaps)); len(got) != 2 {
		t.Errorf("beside a policy for both kinds: %q, want granularity and sourceKinds", got)
	}
}
