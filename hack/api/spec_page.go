package main

import (
	"fmt"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/hack/internal/markdown"
)

const specIntro = `These are the fields under ~spec~ in ~%s~, as ~kubectl explain~ shows them. See also [Status fields](status.md).

- A **duration** has up to 32 characters and the units w, d, h, m, s and ms, such as ~90s~, ~2h 30m~ or ~1d~. A day is always 24 hours.
- A **label selector** is the standard Kubernetes type. It can have up to %[2]d ~matchLabels~ and %[2]d ~matchExpressions~, and an
  expression can have up to %[3]d values.`

var specLayout = layout{
	titles: []string{"Field", "Type", "Default", "Description"},
	cells:  func(f field) []string { return []string{describeType(f.schema), f.defaultCell(), f.descriptionCell()} },
}

func specPage(all kinds) *markdown.Page {
	page := markdown.NewPage("the CRDs", "API reference")
	page.Add(fmt.Sprintf(markdown.Prose(specIntro), v1alpha1.GroupVersion, v1alpha1.MaxSelectorTerms, v1alpha1.MaxSelectorValues))
	addSpec(page, all.policy)
	addDifferences(page, all.clusterPolicy, all.policy)
	addSpec(page, all.notification)
	addSpec(page, all.request)
	return page
}

func addKind(page *markdown.Page, k kind) {
	scope := "Namespaced"
	if k.Scope == apiextensionsv1.ClusterScoped {
		scope = "Cluster-scoped"
	}
	facts := []string{scope, "Short name: " + markdown.Code(k.Names.ShortNames...)}
	for _, rule := range rulesOf(k.root.schema) {
		facts = append(facts, strings.Replace(rule.Message, "metadata.name", "`metadata.name`", 1))
	}
	page.Add("## "+k.Names.Kind, format(paragraphs(k.root.schema.Description)), strings.Join(facts, ". ")+".")
}

func addSpec(page *markdown.Page, k kind) {
	addKind(page, k)
	spec := k.root.child("spec")
	specLayout.addFields(page, spec, spec.descendants())
}

// addDifferences adds the fields that the base kind lacks or describes differently. It omits the paragraphs that both comments have.
func addDifferences(page *markdown.Page, k, base kind) {
	baseFields := map[string]field{}
	for _, f := range base.root.child("spec").descendants() {
		baseFields[f.path] = f
	}
	spec := k.root.child("spec")
	differing := slices.DeleteFunc(spec.descendants(), func(f field) bool {
		other, shared := baseFields[f.path]
		return shared && slices.Equal(specLayout.cells(f), specLayout.cells(other))
	})
	addKind(page, k)
	page.Add(fmt.Sprintf("A %s has all fields of a %s. The table lists only the additional fields and the differences.",
		k.Names.Kind, base.Names.Kind))
	layout{titles: specLayout.titles, cells: func(f field) []string {
		known := paragraphs(baseFields[f.path].schema.Description)
		return []string{describeType(f.schema), f.defaultCell(), f.descriptionCell(known...)}
	}}.addTable(page, spec, differing)
}
