package helm

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestFluxMayStoreTheRecordsInTheNamespaceOfItsHelmRelease(t *testing.T) {
	for label, want := range map[string][]ID{
		"": {{"shop", "web"}}, "shop": {{"shop", "web"}}, "No_Namespace": {{"shop", "web"}}, "flux": {{"shop", "web"}, {"flux", "web"}},
	} {
		got := StorageLocations(&metav1.ObjectMeta{
			Annotations: map[string]string{namespaceAnnotation: "shop", nameAnnotation: "web"}, Labels: map[string]string{fluxLabel: label},
		})
		if !slices.Equal(got, want) {
			t.Errorf("%q: %v, want %v", label, got, want)
		}
	}
}

func TestLastApplyRecognizesHelmsWrites(t *testing.T) {
	at := metav1.NewTime(time.Unix(1000, 0))
	annotates := metav1.NewFieldsV1(`{"f:metadata":{"f:annotations":{"f:meta.helm.sh/release-name":{}}}}`)
	for name, tc := range map[string]struct {
		entry metav1.ManagedFieldsEntry
		helms bool
	}{
		"the command":              {metav1.ManagedFieldsEntry{Manager: "helm", Time: &at}, true},
		"Flux":                     {metav1.ManagedFieldsEntry{Manager: "helm-controller", Time: &at}, true},
		"a program that embeds it": {metav1.ManagedFieldsEntry{Manager: "pulumi", Time: &at, FieldsV1: annotates}, true},
		"an operator's status":     {metav1.ManagedFieldsEntry{Manager: "helm-operator", Time: &at, Subresource: "status"}, false},
		"a person":                 {metav1.ManagedFieldsEntry{Manager: "kubectl-edit", Time: &at}, false},
	} {
		object := &metav1.ObjectMeta{Annotations: map[string]string{nameAnnotation: "web"}, ManagedFields: []metav1.ManagedFieldsEntry{tc.entry}}
		if got := LastApply(object); got.IsZero() == tc.helms {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestInvalidReleaseAnnotationsAreIgnored(t *testing.T) {
	for id, valid := range map[ID]bool{{"shop", "web"}: true, {"", "web"}: false, {"shop", ""}: false, {"shop", "a,b"}: false} {
		got := ReleaseOf(&metav1.ObjectMeta{
			Annotations: map[string]string{"meta.helm.sh/release-namespace": id.Namespace, "meta.helm.sh/release-name": id.Name},
		})
		if (got != ID{}) != valid {
			t.Errorf("%s names %s", id, got)
		}
	}
}
