package doctor_test

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/integration"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestDoctorReportsMissingIntegrationCRDsAndPermissions(t *testing.T) {
	type step func(*fakeCluster)
	installed := func(f *integration.Integration) step {
		return func(h *fakeCluster) {
			h.resources = append(h.resources, &metav1.APIResourceList{
				GroupVersion: f.Resource.GroupVersion().String(), APIResources: []metav1.APIResource{{Name: f.Resource.Resource}},
			})
		}
	}
	denied := func(permission string) step { return func(h *fakeCluster) { h.denied[permission] = true } }
	argoRolloutIn := func(namespace string) step {
		return func(h *fakeCluster) {
			argoRollout := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout"}}
			h.objects = append(h.objects, named(argoRollout, namespace, "web"))
		}
	}
	driver := func(tag string, arguments ...string) step {
		return func(h *fakeCluster) {
			set := &appsv1.DaemonSet{}
			set.Spec.Template.Spec.Containers = []corev1.Container{{Image: "registry.k8s.io/csi-secrets-store/driver:" + tag, Args: arguments}}
			h.objects = append(h.objects, named(set, "kube-system", "csi"))
		}
	}
	republished := func(h *fakeCluster) {
		object := &storagev1.CSIDriver{Spec: storagev1.CSIDriverSpec{RequiresRepublish: new(true)}}
		h.objects = append(h.objects, named(object, "", "secrets-store.csi.k8s.io"))
	}
	const rotates = "--enable-secret-rotation"
	argo := installed(integration.ArgoRollouts)
	csi := installed(integration.SecretsStoreCSI)
	includesArgoRollouts := func(h *fakeCluster) {
		get[*v1alpha1.KickPolicy](h).Spec.Discovery.Kinds = []v1alpha1.WorkloadKind{v1alpha1.ArgoRollout}
	}
	followsCSI := func(h *fakeCluster) {
		get[*v1alpha1.KickPolicy](h).Spec.Discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
	}
	usesArgoCD := func(h *fakeCluster) { get[*v1alpha1.KickPolicy](h).Spec.GitOps.Provider = v1alpha1.ProviderArgoCD }
	for name, tc := range map[string]struct {
		steps      []step
		hasProblem bool
		says       []string // nil for no result
	}{
		"installed, and not asked for": {[]step{argo, csi, denied("patch rollouts")}, false, nil},
		"all there":                    {[]step{argo, includesArgoRollouts, argoRolloutIn("shop")}, false, []string{"shop/web: the CRD is installed"}},
		"no CRD":                       {[]step{includesArgoRollouts}, true, []string{"the CRD rollouts.argoproj.io is not installed", "install Argo Rollouts"}},
		"no permission to patch": {
			[]step{argo, includesArgoRollouts, denied("patch rollouts")}, true, []string{"patch rollouts.argoproj.io", "argoRollouts.enabled"},
		},
		"no permission for the statuses": {
			[]step{csi, followsCSI, denied("watch secretproviderclasspodstatuses")}, true, []string{"secretsStoreCSI.enabled"},
		},
		"no driver":                     {[]step{csi, followsCSI}, false, []string{"the driver's DaemonSet was not found"}},
		"rotation by default":           {[]step{csi, followsCSI, driver("v1.5.6")}, false, []string{"kube-system/csi) is off", "enableSecretRotation"}},
		"rotation switched off":         {[]step{csi, followsCSI, driver("v1.5.6", rotates, rotates+"=false")}, false, []string{"is off"}},
		"rotation by variable":          {[]step{csi, followsCSI, driver("v1.5.6", rotates+"=$(ON)")}, false, []string{`is "$(ON)"`}},
		"rotation by polling":           {[]step{csi, followsCSI, driver("v1.5.6", rotates)}, false, []string{"is on"}},
		"rotation by kubelet":           {[]step{csi, followsCSI, driver("v1.6.0", rotates+"=true"), republished}, false, []string{"is on"}},
		"no republish":                  {[]step{csi, followsCSI, driver("v1.6.0@sha256:1", rotates)}, false, []string{"is off", "requiresRepublish"}},
		"no permission to see Rollouts": {[]step{argo, denied("list rollouts")}, true, []string{"workloadRef", "list rollouts"}},
		"Rollouts that no policy includes": {
			[]step{argo, includesArgoRollouts, argoRolloutIn("shop"), argoRolloutIn("bank")}, false, []string{"their kind: bank/web ", "discovery.kinds"},
		},
		"Argo Rollouts are not Argo CD": {[]step{argo, usesArgoCD}, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := healthy(t)
			for _, do := range tc.steps {
				do(h)
			}
			results := doctor.Run(t.Context(), h.input(t))
			output := ""
			for _, result := range results {
				if result.Check == "Integrations" {
					output += fmt.Sprintln(result.Detail, result.Fix)
				}
			}
			unexpected := tc.says == nil && output != ""
			if doctor.HasProblem(results) != tc.hasProblem || unexpected {
				t.Errorf("results: %+v", results)
			}
			for _, text := range tc.says {
				if !strings.Contains(output, text) {
					t.Errorf("does not say %q: %s", text, output)
				}
			}
		})
	}
}
