package policy_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
)

type annotations = map[string]string

var reloader = foreign.Usual()

func discovering(discovery v1alpha1.Discovery) policy.Policy {
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Discovery: discovery}})
	return parsed
}

func honoring(tools ...v1alpha1.Tool) policy.Policy {
	return discovering(v1alpha1.Discovery{Honor: tools})
}

func annotated(own annotations) policy.Workload {
	return policy.Workload{Namespace: "shop", Kind: v1alpha1.Deployment, Annotations: own}
}

func secretOf(name string, origin deps.Origin, own annotations) policy.Source {
	return policy.Source{Source: deps.Source{Kind: v1alpha1.Secret, Name: name}, Origin: origin, Annotations: own}
}

func TestHonourFollowsExactlyWhatTheAnnotationsName(t *testing.T) {
	sources := []policy.Source{
		secretOf("db", deps.Template, nil), secretOf("marked", deps.Template, annotations{reloader.Match: "true"}),
		secretOf("ignored", deps.Template, annotations{reloader.Ignore: "true"}),
		secretOf("far", deps.Foreign, annotations{reloader.Match: "true"}), secretOf("declared", deps.Declared, nil),
		{Source: deps.Source{Kind: v1alpha1.ConfigMap, Name: "settings"}},
	}
	for _, tc := range []struct {
		own, pod annotations
		want     string
	}{
		{nil, nil, "unmanaged"},
		{annotations{reloader.Auto: "false"}, annotations{reloader.Auto: "true"}, "unmanaged"},
		{annotations{reloader.SecretReload: " , ", reloader.SecretExclude: "db", foreign.WaveSecrets: "far"}, nil, "unmanaged"},
		{annotations{reloader.Auto: "true"}, nil, "db marked declared settings"},
		{nil, annotations{reloader.ConfigMapAuto: "True"}, "declared settings"},
		{annotations{reloader.SecretAuto: "true", reloader.SecretExclude: "db, declared"}, nil, "marked"},
		{annotations{reloader.Search: "true"}, nil, "marked declared"},
		{annotations{reloader.SecretReload: "f.*,ignored,settings"}, nil, "far declared"},
		{annotations{foreign.WaveUpdate: "true", foreign.WaveSecrets: "shop/far"}, nil, "db marked ignored far declared settings"},
		{annotations{foreign.WaveUpdate: "true", foreign.WaveSecrets: "bank/far,f.r"}, nil, "db marked ignored declared settings"},
	} {
		w := annotated(tc.own)
		w.PodAnnotations = tc.pod
		scope := policy.ScopeOf([]policy.Policy{honoring(v1alpha1.Reloader, v1alpha1.Wave)}, w)
		var got []string
		for _, source := range sources {
			if scope.AdmitsSource(source) {
				got = append(got, source.Name)
			}
		}
		if !scope.Managed() {
			got = append(got, "unmanaged")
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%v, on the template %v: %q, want %q", tc.own, tc.pod, got, tc.want)
		}
	}
}

func TestOnlyAPolicyThatHonoursAToolFollowsItsNames(t *testing.T) {
	w := annotated(annotations{reloader.SecretReload: "far", foreign.WaveUpdate: "true"})
	narrow := discovering(v1alpha1.Discovery{
		Honor: []v1alpha1.Tool{v1alpha1.Reloader}, DependencySelector: &metav1.LabelSelector{MatchLabels: map[string]string{"tier": "db"}},
	})
	scope := policy.ScopeOf([]policy.Policy{honoring(), honoring(v1alpha1.Wave), narrow}, w)
	if scope.AdmitsSource(secretOf("far", deps.Foreign, nil)) || !scope.AdmitsSource(secretOf("db", deps.Template, nil)) {
		t.Error("the other policies count a source that only Reloader's annotation names, or miss their own")
	}
}

func TestReloadersClassesCountOnlyIfThePolicyFollowsCSI(t *testing.T) {
	following := discovering(v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}, SecretsStoreCSI: v1alpha1.SourcesFollow})
	asking, plain := annotated(annotations{reloader.ClassReload: "vault"}), honoring(v1alpha1.Reloader)
	if scope := policy.ScopeOf([]policy.Policy{following}, asking); !scope.FollowsCSI() || !scope.FollowsClass("vault") ||
		scope.FollowsClass("other") || policy.Misread(scope.Policies, asking) != nil {
		t.Error("the named class alone has to count, without a warning")
	}
	if policy.ScopeOf([]policy.Policy{following}, annotated(annotations{reloader.SecretAuto: "true"})).FollowsCSI() {
		t.Error("a workload that asks for Secrets alone follows CSI")
	}
	said := strings.Join(policy.Misread([]policy.Policy{plain}, asking), "\n")
	if policy.ScopeOf([]policy.Policy{plain}, asking).FollowsCSI() || !strings.Contains(said, "secretsStoreCSI: Follow") {
		t.Errorf("without the field it follows CSI, or says %q", said)
	}
}

func TestGeneratedSourcesCountUnlessEveryPolicyIgnoresThem(t *testing.T) {
	w, ignoring := annotated(nil), discovering(v1alpha1.Discovery{GeneratedSources: v1alpha1.SourcesIgnore})
	w.Owners = []metav1.OwnerReference{{UID: "first", Controller: new(true)}, {UID: "second"}}
	scope := policy.ScopeOf([]policy.Policy{ignoring}, w)
	if scope.Omission(policy.Source{Controller: "second"}) != policy.Generated {
		t.Error("the source of an owner that is not the controller counts")
	}
	if !scope.AdmitsSource(policy.Source{Controller: "stranger"}) || !scope.AdmitsSource(policy.Source{}) {
		t.Error("the source of another owner, or of none, is left out")
	}
	if !policy.ScopeOf([]policy.Policy{ignoring, honoring()}, w).AdmitsSource(policy.Source{Controller: "first"}) {
		t.Error("a policy with the default leaves it out")
	}
}
