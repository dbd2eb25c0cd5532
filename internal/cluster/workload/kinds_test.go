package workload_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/config"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// apiKinds returns the sorted values of the enum of WorkloadKind, from the generated CRD.
func apiKinds(t *testing.T) (kinds []v1alpha1.WorkloadKind) {
	t.Helper()
	text, err := config.CRDs.ReadFile("crd/bases/kick.dev_kickrequests.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var crd apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(text, &crd); err != nil {
		t.Fatal(err)
	}
	spec := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
	for _, value := range spec.Properties["targetRef"].Properties["kind"].Enum {
		kinds = append(kinds, v1alpha1.WorkloadKind(strings.Trim(string(value.Raw), `"`)))
	}
	slices.Sort(kinds)
	return kinds
}

func TestEveryKindOfTheAPIIsInEveryTable(t *testing.T) {
	if diff := cmp.Diff(apiKinds(t), workload.Kinds()); diff != "" {
		t.Fatalf("kinds (-API +table):\n%s", diff)
	}
	scheme := runtime.NewScheme()
	builder := runtime.NewSchemeBuilder(clientgoscheme.AddToScheme, workload.AddToScheme)
	if err := builder.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	for _, kind := range workload.Kinds() {
		t.Run(string(kind), func(t *testing.T) {
			object, _ := workload.NewObject(kind)
			registered, _, err := scheme.ObjectKinds(object)
			if want := kind.GroupVersion().WithKind(string(kind)); err != nil || registered[0] != want {
				t.Errorf("the scheme has %v (%v), and GroupVersion gives %v", registered, err, want)
			}
			if workload.RestartField(kind) == "" || workload.RestartCommand(kind) == "" {
				t.Error("the restart field or the restart command is missing")
			}

			object.SetNamespace("shop")
			object.SetName("web")
			workloads := &workload.Client{Live: fake.NewClientBuilder().WithScheme(scheme).WithObjects(object).Build()}
			key := workload.Key{Namespace: "shop", Kind: kind, Name: "web"}
			if w, err := workloads.GetLive(t.Context(), key); w == nil || w.Key != key {
				t.Errorf("GetLive returns %+v, %v", w, err)
			}
			if listed, err := workloads.InNamespace(t.Context(), "shop"); len(listed) != 1 {
				t.Errorf("InNamespace returns %d workloads, %v", len(listed), err)
			}
		})
	}
}

func TestAnUnknownKindIsNotTreatedAsAKnownKind(t *testing.T) {
	const kind v1alpha1.WorkloadKind = "CronJob"
	if version := kind.GroupVersion(); !version.Empty() {
		t.Errorf("GroupVersion is %s", version)
	}
	if field := workload.RestartField(kind); field != "" {
		t.Errorf("RestartField is %q", field)
	}
	if command := workload.RestartCommand(kind); command != "" {
		t.Errorf("RestartCommand is %q", command)
	}
	workloads := &workload.Client{Live: fake.NewFakeClient()}
	_, err := workloads.GetLive(t.Context(), workload.Key{Namespace: "shop", Kind: kind, Name: "web"})
	if err == nil || !strings.Contains(err.Error(), "unknown kind") {
		t.Errorf("GetLive returns the error %v", err)
	}
}
