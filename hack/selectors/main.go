// Command selectors writes the limits of label selectors into the CRDs that its arguments name. controller-gen has no marker for the
// fields of a type from another module.
package main

import (
	"fmt"
	"os"

	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The longest texts that Kubernetes accepts in a selector.
//
// Source: https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#syntax-and-character-set
const (
	maxValueLength    = 63
	maxKeyLength      = 253 + len("/") + 63
	maxOperatorLength = 32 // The webhook names the operators, which helps more than a length does.
)

func main() {
	for _, file := range os.Args[1:] {
		if err := rewrite(file); err != nil {
			fmt.Fprintf(os.Stderr, "selectors: %s: %v\n", file, err)
			os.Exit(1)
		}
	}
}

func rewrite(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var crd any
	if err := yaml.Unmarshal(text, &crd); err != nil {
		return err
	}
	limitAll(crd)
	if text, err = yaml.Marshal(crd); err != nil {
		return err
	}
	return os.WriteFile(file, append([]byte("---\n"), text...), 0o644)
}

// limitAll finds the selectors below a node by their fields.
func limitAll(node any) {
	switch node := node.(type) {
	case []any:
		for _, item := range node {
			limitAll(item)
		}
	case map[string]any:
		if node["matchLabels"] != nil && node["matchExpressions"] != nil {
			limit(node)
		}
		for _, child := range node {
			limitAll(child)
		}
	}
}

func limit(selector map[string]any) {
	nestedMap(selector, "matchLabels")["maxProperties"] = v1alpha1.MaxSelectorTerms
	nestedMap(selector, "matchLabels", "additionalProperties")["maxLength"] = maxValueLength
	nestedMap(selector, "matchExpressions")["maxItems"] = v1alpha1.MaxSelectorTerms
	expression := nestedMap(selector, "matchExpressions", "items", "properties")
	nestedMap(expression, "key")["maxLength"] = maxKeyLength
	nestedMap(expression, "operator")["maxLength"] = maxOperatorLength
	nestedMap(expression, "values")["maxItems"] = v1alpha1.MaxSelectorValues
	nestedMap(expression, "values", "items")["maxLength"] = maxValueLength
}

func nestedMap(node map[string]any, path ...string) map[string]any {
	for _, name := range path {
		node = node[name].(map[string]any)
	}
	return node
}
