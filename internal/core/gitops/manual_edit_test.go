package gitops_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/gitops"
)

func TestAManualEditIsWarnedOfTheToolThatUndoesIt(t *testing.T) {
	appliedBy := func(manager, fields string) metav1.ObjectMeta {
		return metav1.ObjectMeta{ManagedFields: []metav1.ManagedFieldsEntry{
			{Manager: manager, FieldsV1: metav1.NewFieldsV1(`{"f:spec":{` + fields + `}}`)},
		}}
	}
	flux := appliedBy("kustomize-controller", `"f:guard":{}`)
	merging := flux
	merging.Annotations = map[string]string{"kustomize.toolkit.fluxcd.io/ssa": "merge"}
	for name, tc := range map[string]struct {
		object        metav1.ObjectMeta
		manager, want string
	}{
		"no tool":                   {appliedBy("kubectl", `"f:guard":{}`), "kubectl-patch", ""},
		"Flux":                      {flux, "kubectl-patch", gitops.KeepUnderFlux},
		"Flux, with the flag":       {flux, "flux-client-side-apply", ""},
		"Flux merges":               {merging, "kubectl-edit", ""},
		"Flux makes the edit":       {flux, "kustomize-controller", ""},
		"Git has the field":         {appliedBy("kustomize-controller", `"f:suspend":{}`), "flux-client-side-apply", "flux suspend kustomization"},
		"a HelmRelease":             {appliedBy("helm-controller", ""), "kubectl-patch", "flux suspend helmrelease"},
		"Argo CD":                   {appliedBy("argocd-controller", ""), "kubectl-patch", "Argo CD"},
		"Argo CD, by an annotation": {metav1.ObjectMeta{Annotations: map[string]string{gitops.TrackingAnnotation: "a"}}, "k9s", "Argo CD"},
	} {
		got := gitops.ManualEdit{Object: &tc.object, Manager: tc.manager, Field: "suspend"}.RevertWarning()
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestALabelOnAnObjectOfFluxIsSetToLast(t *testing.T) {
	const plain = "kubectl label secret/db -n shop a=b"
	for want, labels := range map[string]map[string]string{plain: nil, plain + " " + gitops.KeepUnderFlux: {gitops.KustomizationLabel: "apps"}} {
		if got := gitops.LabelCommand("secret/db", "shop", labels, "a=b"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
