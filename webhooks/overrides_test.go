package webhooks

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

func overridesOfWeb(own, other policy.Policy) []string {
	web := deploymentWithStamp(nil)
	web.Annotations = map[string]string{"reloader.stakater.com/auto": "true"}
	w, _ := workload.Of(web)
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
		object := &v1alpha1.ClusterKickPolicy{ObjectMeta: metav1.ObjectMeta{Name: "all"}, Spec: spec{Discovery: &v1alpha1.Discovery{}}}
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
		if got := overridesOfWeb(with(team, dry), cluster); got != nil {
			t.Errorf("%s: a dry run is told %q", setting, got)
		}
	}
}

func TestTheEmptySelectorGetsOneWarning(t *testing.T) {
	g := newGuard(t, interceptor.Funcs{})
	validator := &policyValidator[*v1alpha1.KickPolicy]{resolver: g.resolver, clock: g.clock}
	all := managingPolicy()
	all.Spec.Discovery.WorkloadSelector = metav1.LabelSelector{}
	for old, want := range map[*v1alpha1.KickPolicy]bool{managingPolicy(): true, all: false} {
		got, err := validator.ValidateUpdate(t.Context(), old, all)
		if err != nil || slices.ContainsFunc(got, func(text string) bool { return strings.Contains(text, "{} selects every") }) != want {
			t.Errorf("after %v: %q, %v", old.Spec.Discovery.WorkloadSelector, got, err)
		}
	}
}

func TestAClusterPolicyWithoutAPurposeGetsAWarning(t *testing.T) {
	for name, tc := range map[string]struct {
		spec v1alpha1.ClusterKickPolicySpec
		want bool
	}{
		"only a namespaceSelector":     {v1alpha1.ClusterKickPolicySpec{}, true},
		"scheduleOnly without windows": {v1alpha1.ClusterKickPolicySpec{ScheduleOnly: true}, true},
		"with discovery":               {v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}}, false},
		"with a limit":                 {v1alpha1.ClusterKickPolicySpec{Restart: v1alpha1.Restart{MaxConcurrent: new(int32(3))}}, false},
	} {
		object := &v1alpha1.ClusterKickPolicy{Spec: tc.spec}
		parsed, _ := policy.Parse(object)
		if got := strings.Join(SpecWarnings(object.Terms(), parsed, noon), "\n"); strings.Contains(got, "add discovery") != tc.want {
			t.Errorf("%s: %q", name, got)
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
