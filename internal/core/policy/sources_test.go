package policy_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

type annotations = map[string]string

var reloader = toolannotation.DefaultReloaderAnnotations()

func policyWithDiscovery(discovery v1alpha1.Discovery) policy.Policy {
	parsed, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Discovery: discovery}})
	return parsed
}

func policyHonoring(tools ...v1alpha1.Tool) policy.Policy {
	return policyWithDiscovery(v1alpha1.Discovery{Honor: tools})
}

func annotated(own annotations) policy.Workload {
	return policy.Workload{Namespace: "shop", Kind: v1alpha1.Deployment, Annotations: own}
}

func secretOf(name string, origin sourceref.Origin, own annotations) policy.Source {
	return policy.Source{Kind: v1alpha1.Secret, Name: name, Origin: origin, Annotations: own}
}

func TestHonorFollowsExactlyWhatTheAnnotationsName(t *testing.T) {
	sources := []policy.Source{
		secretOf("db", sourceref.Template, nil), secretOf("marked", sourceref.Template, annotations{reloader.Match: "true"}),
		secretOf("ignored", sourceref.Template, annotations{reloader.Ignore: "true"}),
		secretOf("far", sourceref.OtherTool, annotations{reloader.Match: "true"}), secretOf("declared", sourceref.Declared, nil),
		{Kind: v1alpha1.ConfigMap, Name: "settings"},
	}
	for _, tc := range []struct {
		own, pod annotations
		want     string
	}{
		{nil, nil, "unmanaged"},
		{annotations{reloader.Auto: "false"}, annotations{reloader.Auto: "true"}, "unmanaged"},
		{annotations{reloader.SecretReload: " , ", reloader.SecretExclude: "db", toolannotation.WaveSecrets: "far"}, nil, "unmanaged"},
		{annotations{reloader.Auto: "true"}, nil, "db marked declared settings"},
		{nil, annotations{reloader.ConfigMapAuto: "True"}, "declared settings"},
		{annotations{reloader.SecretAuto: "true", reloader.SecretExclude: "db, declared"}, nil, "marked"},
		{annotations{reloader.Search: "true"}, nil, "marked declared"},
		{annotations{reloader.SecretReload: "f.*,ignored,settings"}, nil, "far declared"},
		{annotations{toolannotation.WaveUpdate: "true", toolannotation.WaveSecrets: "shop/far"}, nil, "db marked ignored far declared settings"},
		{annotations{toolannotation.WaveUpdate: "true", toolannotation.WaveSecrets: "bank/far,f.r"}, nil, "db marked ignored declared settings"},
	} {
		w := annotated(tc.own)
		w.PodAnnotations = tc.pod
		effective := policy.EffectiveFor([]policy.Policy{policyHonoring(v1alpha1.Reloader, v1alpha1.Wave)}, w)
		var got []string
		for _, source := range sources {
			if effective.IncludesSource(source) {
				got = append(got, source.Name)
			}
		}
		if !effective.Managed() {
			got = append(got, "unmanaged")
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%v, on the template %v: %q, want %q", tc.own, tc.pod, got, tc.want)
		}
	}
}

func TestOnlyAPolicyThatHonorsAToolFollowsItsNames(t *testing.T) {
	w := annotated(annotations{reloader.SecretReload: "far", toolannotation.WaveUpdate: "true"})
	narrow := policyWithDiscovery(v1alpha1.Discovery{
		Honor: []v1alpha1.Tool{v1alpha1.Reloader}, DependencySelector: &metav1.LabelSelector{MatchLabels: map[string]string{"tier": "db"}},
	})
	effective := policy.EffectiveFor([]policy.Policy{policyHonoring(), policyHonoring(v1alpha1.Wave), narrow}, w)
	if effective.IncludesSource(secretOf("far", sourceref.OtherTool, nil)) || !effective.IncludesSource(secretOf("db", sourceref.Template, nil)) {
		t.Error("the other policies count a source that only Reloader's annotation names, or miss their own")
	}
}

func TestReloadersClassesCountOnlyIfThePolicyFollowsCSI(t *testing.T) {
	following := policyWithDiscovery(v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}, SecretsStoreCSI: v1alpha1.SourcesFollow})
	asking := annotated(annotations{reloader.ClassReload: "vault"})
	plain := policyHonoring(v1alpha1.Reloader)
	if effective := policy.EffectiveFor([]policy.Policy{following}, asking); !effective.FollowsCSI() || !effective.FollowsClass("vault") ||
		effective.FollowsClass("other") || policy.AnnotationWarnings(effective.Policies, asking) != nil {
		t.Error("the named class alone has to count, without a warning")
	}
	if policy.EffectiveFor([]policy.Policy{following}, annotated(annotations{reloader.SecretAuto: "true"})).FollowsCSI() {
		t.Error("a workload that asks for Secrets alone follows CSI")
	}
	warnings := strings.Join(policy.AnnotationWarnings([]policy.Policy{plain}, asking), "\n")
	if policy.EffectiveFor([]policy.Policy{plain}, asking).FollowsCSI() || !strings.Contains(warnings, "secretsStoreCSI: Follow") {
		t.Errorf("without the field it follows CSI, or says %q", warnings)
	}
}

func TestGeneratedSourcesCountUnlessEveryPolicyIgnoresThem(t *testing.T) {
	w := annotated(nil)
	ignoring := policyWithDiscovery(v1alpha1.Discovery{GeneratedSources: v1alpha1.SourcesIgnore})
	w.Owners = []metav1.OwnerReference{{UID: "first", Controller: new(true)}, {UID: "second"}}
	effective := policy.EffectiveFor([]policy.Policy{ignoring}, w)
	if effective.Exclusion(policy.Source{Controller: "second"}) != policy.GeneratedByOwner {
		t.Error("the source of an owner that is not the controller counts")
	}
	if !effective.IncludesSource(policy.Source{Controller: "stranger"}) || !effective.IncludesSource(policy.Source{}) {
		t.Error("the source of another owner, or of none, is left out")
	}
	if !policy.EffectiveFor([]policy.Policy{ignoring, policyHonoring()}, w).IncludesSource(policy.Source{Controller: "first"}) {
		t.Error("a policy with the default leaves it out")
	}
}
