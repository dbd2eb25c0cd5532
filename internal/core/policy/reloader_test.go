package policy_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

type renames = map[string]v1alpha1.AnnotationName

func reloaderDiscovery(settings v1alpha1.ReloaderSettings) v1alpha1.Discovery {
	return v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}, Reloader: &settings}
}

// includedSources names the sources that count for a workload.
func includedSources(own, pod annotations, policies ...policy.Policy) string {
	w := annotated(own)
	w.PodAnnotations = pod
	effective := policy.EffectiveFor(policies, w)
	if !effective.Managed() {
		return "unmanaged"
	}
	var names []string
	for _, source := range []policy.Source{
		secretOf("db", sourceref.Template, nil), secretOf("far", sourceref.OtherTool, nil),
		secretOf("usual", sourceref.Template, annotations{reloader.Ignore: "true", reloader.Match: "true"}),
		secretOf("marked", sourceref.Template, annotations{"x.io/match": "true"}),
		secretOf("hidden", sourceref.Template, annotations{"x.io/ignore": "true"}),
		{Kind: v1alpha1.ConfigMap, Name: "settings"},
	} {
		if effective.IncludesSource(source) {
			names = append(names, source.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestUnderAutoReloadAllAWorkloadOptsOutAndExcludesAsBefore(t *testing.T) {
	all := policyWithDiscovery(reloaderDiscovery(v1alpha1.ReloaderSettings{AutoReloadAll: true}))
	for _, tc := range []struct {
		own, pod annotations
		want     string
	}{
		{nil, nil, "db marked hidden settings"},
		{annotations{reloader.Auto: "false"}, nil, "unmanaged"},
		{nil, annotations{reloader.Auto: "false"}, "unmanaged"},
		{annotations{reloader.SecretAuto: "false", reloader.ConfigMapAuto: "false"}, nil, "unmanaged"},
		{annotations{reloader.SecretAuto: "false"}, nil, "settings"},
		{annotations{reloader.SecretExclude: "db,hidden"}, nil, "marked settings"},
		{annotations{reloader.SecretReload: "far"}, nil, "db far marked hidden settings"},
		{annotations{reloader.SecretReload: "far", reloader.Auto: "false"}, nil, "far"},
	} {
		if got := includedSources(tc.own, tc.pod, all); got != tc.want {
			t.Errorf("%v, on the template %v: %q, want %q", tc.own, tc.pod, got, tc.want)
		}
	}
}

func TestAutoReloadAllCoversClassesIfThePolicyFollowsCSI(t *testing.T) {
	discovery := reloaderDiscovery(v1alpha1.ReloaderSettings{AutoReloadAll: true})
	discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
	effective := policy.EffectiveFor([]policy.Policy{policyWithDiscovery(discovery)}, annotated(annotations{reloader.ClassExclude: "other"}))
	if !effective.FollowsCSI() || !effective.FollowsClass("vault") || effective.FollowsClass("other") {
		t.Error("every class but the excluded one has to count")
	}
}

var policyWithRenamedAnnotations = policyWithDiscovery(reloaderDiscovery(v1alpha1.ReloaderSettings{Annotations: renames{
	reloader.Auto: "x.io/auto", reloader.Search: "x.io/search", reloader.Match: "x.io/match", reloader.Ignore: "x.io/ignore",
	reloader.SecretReload: "x.io/secrets", reloader.PausePeriod: "x.io/pause",
}}))

func TestARenamedAnnotationReplacesTheDefaultName(t *testing.T) {
	for _, tc := range []struct {
		own, pod annotations
		want     string
	}{
		{annotations{reloader.Auto: "true"}, nil, "unmanaged"},
		{annotations{"x.io/auto": "true"}, nil, "db usual marked settings"},
		{nil, annotations{"x.io/search": "true"}, "marked"},
		{annotations{"x.io/secrets": "f.*"}, nil, "far"},
		{annotations{reloader.ConfigMapAuto: "true"}, nil, "settings"},
	} {
		if got := includedSources(tc.own, tc.pod, policyWithRenamedAnnotations); got != tc.want {
			t.Errorf("%v, on the template %v: %q, want %q", tc.own, tc.pod, got, tc.want)
		}
	}
	both := annotations{"x.io/search": "true", reloader.SecretReload: "far"}
	if got := includedSources(both, nil, policyWithRenamedAnnotations, policyHonoring(v1alpha1.Reloader)); got != "far marked" {
		t.Errorf("two policies with different names follow %q", got)
	}
}

func TestWarningsUseTheAnnotationNamesOfEachPolicy(t *testing.T) {
	w := annotated(annotations{reloader.Auto: "true", "x.io/search": "yes", "x.io/pause": "5m", reloader.SecretAuto: "on"})
	warnings := strings.Join(policy.AnnotationWarnings([]policy.Policy{policyWithRenamedAnnotations}, w), "\n")
	for _, want := range []string{"write x.io/auto", `x.io/search: "yes"`, "x.io/pause: KICK ignores"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("%q lacks %q", warnings, want)
		}
	}
	warnings = strings.Join(policy.AnnotationWarnings([]policy.Policy{policyWithRenamedAnnotations, policyHonoring(v1alpha1.Reloader)}, w), "\n")
	if strings.Contains(warnings, "write x.io/auto") || strings.Count(warnings, reloader.SecretAuto) != 1 {
		t.Errorf("with a second policy that reads the usual names: %q", warnings)
	}
}

func TestBadSettingsForReloaderAreRefusedAndSelectNothing(t *testing.T) {
	with := func(names renames) v1alpha1.Discovery {
		return reloaderDiscovery(v1alpha1.ReloaderSettings{AutoReloadAll: true, Annotations: names})
	}
	for want, discovery := range map[string]v1alpha1.Discovery{
		"without Reloader in spec.discovery.honor":                      {Reloader: &v1alpha1.ReloaderSettings{AutoReloadAll: true}},
		"did you mean " + reloader.Auto:                                 with(renames{"reloader.stakater.com/atuo": "x.io/auto"}),
		"did you mean " + reloader.Search:                               with(renames{"search": "x.io/search"}),
		"write Reloader's default name as the key":                      with(renames{"x.io/auto": v1alpha1.AnnotationName(reloader.Auto)}),
		`annotations[` + reloader.Auto + `]: Invalid value: "x.io/a b"`: with(renames{reloader.Auto: "x.io/a b"}),
		`"": is not a valid annotation name`:                            with(renames{reloader.Auto: ""}),
	} {
		parsed, errs := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Discovery: discovery}})
		if len(errs) != 1 || !strings.Contains(errs[0].Error(), want) || parsed.SelectsWorkload(annotated(nil)) {
			t.Errorf("errors %v, want %q and no workload", errs, want)
		}
	}
}

func TestSourceKindsLeaveOutTheOtherKindUnlessAnotherPolicyFollowsIt(t *testing.T) {
	only := func(kind v1alpha1.SourceKind) policy.Policy {
		return policyWithDiscovery(v1alpha1.Discovery{SourceKinds: []v1alpha1.SourceKind{kind}})
	}
	freeze, _ := policy.Parse(&v1alpha1.ClusterKickPolicy{})
	effective := policy.EffectiveFor([]policy.Policy{only(v1alpha1.ConfigMap), freeze}, annotated(nil))
	if effective.Exclusion(secretOf("db", sourceref.Declared, nil)) != policy.KindNotFollowed || effective.IncludesSourceKind(v1alpha1.Secret) {
		t.Error("a declared Secret counts, or is left out for another reason")
	}
	if got := includedSources(nil, nil, only(v1alpha1.ConfigMap)); got != "settings" {
		t.Errorf("only ConfigMaps: %q", got)
	}
	if got := includedSources(nil, nil, only(v1alpha1.ConfigMap), only(v1alpha1.Secret)); got != "db usual marked hidden settings" {
		t.Errorf("one policy for each kind: %q", got)
	}
}
