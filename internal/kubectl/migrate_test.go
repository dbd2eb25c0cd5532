package kubectl

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestMigrateDetectsArgoRolloutDowntime(t *testing.T) {
	for spec, want := range map[string]bool{
		"{}":            true,
		"{replicas: 0}": false,
		"{replicas: 2}": false,
		"{replicas: 2, strategy: {canary: {maxUnavailable: 2}}}":       true,
		"{replicas: 3, strategy: {canary: {maxUnavailable: 2}}}":       false,
		"{replicas: 3, strategy: {blueGreen: {maxUnavailable: 100%}}}": true,
	} {
		var object unstructured.Unstructured
		if err := yaml.Unmarshal([]byte("apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nspec: "+spec), &object); err != nil {
			t.Fatal(err)
		}
		if found, err := workloadFromUnstructured(&object, []string{"spec", "template"}); err != nil || found.Downtime != want {
			t.Errorf("%s: downtime is %t, want %t (%v)", spec, found.Downtime, want, err)
		}
	}
}
