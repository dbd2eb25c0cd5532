package chart

import (
	"slices"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

func TestArtifactHubListsEveryCRD(t *testing.T) {
	chart, err := loaded()
	if err != nil {
		t.Fatal(err)
	}
	type entry struct{ Kind, Version, Name string }
	var listed []entry
	if err := yaml.Unmarshal([]byte(chart.Metadata.Annotations["artifacthub.io/crds"]), &listed); err != nil {
		t.Fatal(err)
	}
	for _, o := range standard("").mustRender(t) {
		crd, ok := o.(*apiextensionsv1.CustomResourceDefinition)
		if ok && !slices.Contains(listed, entry{crd.Spec.Names.Kind, crd.Spec.Versions[0].Name, crd.Name}) {
			t.Errorf("artifacthub.io/crds in Chart.yaml lacks %s", crd.Name)
		}
	}
}
