package policy_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/policy"
)

type renames = map[string]v1alpha1.AnnotationName

func likeReloader(settings v1alpha1.ReloaderSettings) v1alpha1.Discovery {
	return v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}, Reloader: &settings}
}

// followed names the sources that count for a workload.
func followed(own, pod annotations, policies ...policy.Policy) string {
	w := annotated(own)
	w.PodAnnotations = pod
	scope := policy.ScopeOf(policies, w)
	if !scope.Managed() {
		return "unmanaged"
	}
	var names []string
	for _, source := range []policy.Source{
		secretOf("db", deps.Template, nil), secretOf("far", deps.Foreign, nil),
		secretOf("usual", deps.Template, annotations{reloader.Ignore: "true", reloader.Match: "true"}),
		secretOf("marked", deps.Template, annotations{"x.io/match": "true"}),
		secretOf("hidden", deps.Template, annotations{"x.io/ignore": "true"}),
		{Source: deps.Source{Kind: v1alpha1.ConfigMap, Name: "settings"}},
	} {
		if scope.AdmitsSource(source) {
			names = append(names, source.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestUnderAutoReloadAllAWorkloadOptsOutAndExcludesAsBefore(t *testing.T) {
	all := discovering(likeReloader(v1alpha1.ReloaderSettings{AutoReloadAll: true}))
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
		if got := followed(tc.own, tc.pod, all); got != tc.want {
			t.Errorf("%v, on the template %v: %q, want %q", tc.own, tc.pod, got, tc.want)
		}
	}
}

func TestAutoReloadAllCoversClassesIfThePolicyFollowsCSI(t *testing.T) {
	discovery := likeReloader(v1alpha1.ReloaderSettings{AutoReloadAll: true})
	discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
	scope := policy.ScopeOf([]policy.Policy{discovering(discovery)}, annotated(annotations{reloader.ClassExclude: "other"}))
	if !scope.FollowsCSI() || !scope.FollowsClass("vault") || scope.FollowsClass("other") {
		t.Error("every class but the excluded one has to count")
	}
}

var renaming = discovering(likeReloader(v1alpha1.ReloaderSettings{Annotations: renames{
	reloader.Auto: "x.io/auto", reloader.Search: "x.io/search", reloader.Match: "x.io/match", reloader.Ignore: "x.io/ignore",
	reloader.SecretReload: "x.io/secrets", reloader.PausePeriod: "x.io/pause",
}}))

func TestARenamedAnnotationReplacesTheUsualOne(t *testing.T) {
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
		if got := followed(tc.own, tc.pod, renaming); got != tc.want {
			t.Errorf("%v, on the template %v: %q, want %q", tc.own, tc.pod, got, tc.want)
		}
	}
	both := annotations{"x.io/search": "true", reloader.SecretReload: "far"}
	if got := followed(both, nil, renaming, honoring(v1alpha1.Reloader)); got != "far marked" {
		t.Errorf("two policies with different names follow %q", got)
	}
}

func TestWarningsGoByTheNamesOfEachPolicy(t *testing.T) {
	w := annotated(annotations{reloader.Auto: "true", "x.io/search": "yes", "x.io/pause": "5m", reloader.SecretAuto: "on"})
	said := strings.Join(policy.Misread([]policy.Policy{renaming}, w), "\n")
	for _, want := range []string{"write x.io/auto", `x.io/search: "yes"`, "x.io/pause: KICK ignores"} {
		if !strings.Contains(said, want) {
			t.Errorf("%q lacks %q", said, want)
		}
	}
	said = strings.Join(policy.Misread([]policy.Policy{renaming, honoring(v1alpha1.Reloader)}, w), "\n")
	if strings.Contains(said, "write x.io/auto") || strings.Count(said, reloader.SecretAuto) != 1 {
		t.Errorf("with a second policy that reads the usual names: %q", said)
	}
}

func TestBadSettingsForReloaderAreRefusedAndSelectNothing(t *testing.T) {
	with := func(names renames) v1alpha1.Discovery {
		return likeReloader(v1alpha1.ReloaderSettings{AutoReloadAll: true, Annotations: names})
	}
	for want, discovery := range map[string]v1alpha1.Discovery{
		"without Reloader in spec.discovery.honor":                      {Reloader: &v1alpha1.ReloaderSettings{AutoReloadAll: true}},
		"did you mean " + reloader.Auto:                                 with(renames{"reloader.stakater.com/atuo": "x.io/auto"}),
		"did you mean " + reloader.Search:                               with(renames{"search": "x.io/search"}),
		"write Reloader's default name as the key":                      with(renames{"x.io/auto": v1alpha1.AnnotationName(reloader.Auto)}),
		`annotations[` + reloader.Auto + `]: Invalid value: "x.io/a b"`: with(renames{reloader.Auto: "x.io/a b"}),
		`"": is not a valid annotation name`:                            with(renames{reloader.Auto: ""}),
	} {
		parsed, faults := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Discovery: discovery}})
		if len(faults) != 1 || !strings.Contains(faults[0].Error(), want) || parsed.SelectsWorkload(annotated(nil)) {
			t.Errorf("faults %v, want %q and no workload", faults, want)
		}
	}
}

func TestSourceKindsLeaveOutTheOtherKindUnlessAnotherPolicyFollowsIt(t *testing.T) {
	only := func(kind v1alpha1.SourceKind) policy.Policy {
		return discovering(v1alpha1.Discovery{SourceKinds: []v1alpha1.SourceKind{kind}})
	}
	freeze, _ := policy.Parse(&v1alpha1.ClusterKickPolicy{})
	scope := policy.ScopeOf([]policy.Policy{only(v1alpha1.ConfigMap), freeze}, annotated(nil))
	if scope.Omission(secretOf("db", deps.Declared, nil)) != policy.Unfollowed || scope.Wants(v1alpha1.Secret) {
		t.Error("a declared Secret counts, or is left out for another reason")
	}
	if got := followed(nil, nil, only(v1alpha1.ConfigMap)); got != "settings" {
		t.Errorf("only ConfigMaps: %q", got)
	}
	if got := followed(nil, nil, only(v1alpha1.ConfigMap), only(v1alpha1.Secret)); got != "db usual marked hidden settings" {
		t.Errorf("one policy for each kind: %q", got)
	}
}
