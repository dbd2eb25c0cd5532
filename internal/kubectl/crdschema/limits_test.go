package crdschema_test

import (
	"fmt"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/kick-dev/kick/internal/kubectl/crdschema"
)

// unlimited lists the lists, maps and texts below a schema that may have any size.
func unlimited(path string, node *apiextensionsv1.JSONSchemaProps) (paths []string) {
	entries := node.AdditionalProperties
	isText := node.Type == "string" || node.XIntOrString
	unlimitedText := isText && node.MaxLength == nil && len(node.Enum) == 0
	unlimitedList := node.Type == "array" && node.MaxItems == nil
	unlimitedMap := entries != nil && node.MaxProperties == nil
	noLimit := unlimitedText || unlimitedList || unlimitedMap
	if noLimit || node.XPreserveUnknownFields != nil {
		paths = append(paths, path)
	}
	if node.Items != nil {
		paths = append(paths, unlimited(path+"[]", node.Items.Schema)...)
	}
	if entries != nil && entries.Schema != nil {
		paths = append(paths, unlimited(path+".*", entries.Schema)...)
	}
	for name, child := range node.Properties {
		paths = append(paths, unlimited(path+"."+name, &child)...)
	}
	return paths
}

func TestEveryListAndTextThatUsersWriteHasALimit(t *testing.T) {
	crds := crdschema.CRDs()
	specs := 0
	for _, crd := range crds {
		for _, version := range crd.Spec.Versions {
			if spec, has := version.Schema.OpenAPIV3Schema.Properties["spec"]; has {
				specs++
				for _, path := range unlimited("spec", &spec) {
					t.Errorf("%s %s needs MaxItems, MaxProperties, MaxLength or Enum", crd.Spec.Names.Kind, path)
				}
			}
		}
	}
	if specs < 4 {
		t.Errorf("only %d kinds have a spec", specs)
	}
}

func TestASelectorPassesAtItsLimitAndIsRefusedPastIt(t *testing.T) {
	expressions := func(count int, key string, values ...any) map[string]any {
		var terms []any
		for range count {
			terms = append(terms, map[string]any{"key": key, "operator": "In", "values": values})
		}
		return map[string]any{"matchExpressions": terms}
	}
	for path, tc := range map[string]struct {
		limit    int
		selector func(size int) map[string]any
	}{
		"matchExpressions":              {64, func(n int) map[string]any { return expressions(n, "app", "web") }},
		"matchExpressions[0].key":       {317, func(n int) map[string]any { return expressions(1, strings.Repeat("k", n), "web") }},
		"matchExpressions[0].values[0]": {63, func(n int) map[string]any { return expressions(1, "app", strings.Repeat("v", n)) }},
		"matchExpressions[0].values": {1000, func(n int) map[string]any {
			values := make([]any, n)
			for i := range values {
				values[i] = fmt.Sprint("v", i)
			}
			return expressions(1, "app", values...)
		}},
		"matchLabels": {64, func(n int) map[string]any {
			labels := map[string]any{}
			for i := range n {
				labels[fmt.Sprint("k", i)] = "v"
			}
			return map[string]any{"matchLabels": labels}
		}},
	} {
		t.Run(path, func(t *testing.T) {
			schema, _ := crdschema.Of("ClusterKickPolicy")
			errs := func(size int) string {
				return fmt.Sprint(schema.Check(t.Context(), map[string]any{
					"metadata": map[string]any{"name": "p"}, "spec": map[string]any{"namespaceSelector": tc.selector(size)},
				}))
			}
			if got := errs(tc.limit); got != "[]" {
				t.Errorf("at the limit: %s", got)
			}
			if got := errs(tc.limit + 1); !strings.Contains(got, "spec.namespaceSelector."+path+":") || !strings.Contains(got, fmt.Sprint(" ", tc.limit)) {
				t.Errorf("past the limit: %s", got)
			}
		})
	}
}
