// Package crdschema applies the defaults and validation of KICK's CRDs, without an API server.
package crdschema

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/config"
)

// Schema of a kind.
type Schema struct {
	validator  validation.SchemaValidator
	structural *structuralschema.Structural
	rules      *cel.Validator
}

// CRDs returns the CustomResourceDefinitions that belong to this version. They are compiled in, so a CRD that does not parse is a
// defect of the build, and panics.
func CRDs() []apiextensionsv1.CustomResourceDefinition { return parsedCRDs().DeepCopy().Items }

var parsedCRDs = sync.OnceValue(func() *apiextensionsv1.CustomResourceDefinitionList {
	files := must(fs.Glob(config.CRDs, "crd/bases/*.yaml"))
	crds := make([]apiextensionsv1.CustomResourceDefinition, len(files))
	for i, file := range files {
		utilruntime.Must(yaml.UnmarshalStrict(must(config.CRDs.ReadFile(file)), &crds[i]))
	}
	return &apiextensionsv1.CustomResourceDefinitionList{Items: crds}
})

func must[T any](value T, err error) T {
	utilruntime.Must(err)
	return value
}

// schemas parses the schemas once, by kind. A folder may hold thousands of objects.
var schemas = sync.OnceValue(func() map[string]*Schema {
	byKind := map[string]*Schema{}
	for _, crd := range CRDs() {
		byKind[crd.Spec.Names.Kind] = parse(crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
	}
	return byKind
})

// Of returns the schema of a kind of KICK's.
func Of(kind string) (*Schema, error) {
	if schema, known := schemas()[kind]; known {
		return schema, nil
	}
	kinds := slices.Sorted(maps.Keys(schemas()))
	return nil, fmt.Errorf("KICK has no kind %q: write %s", kind, cmp.Or(ClosestName(kind, kinds), "one of "+strings.Join(kinds, ", ")))
}

func parse(written *apiextensionsv1.JSONSchemaProps) *Schema {
	var internal apiextensions.JSONSchemaProps
	utilruntime.Must(apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(written, &internal, nil))
	structural := must(structuralschema.NewStructural(&internal))
	validator, _, err := validation.NewSchemaValidator(&internal)
	utilruntime.Must(err)
	return &Schema{validator: validator, structural: structural, rules: cel.NewValidator(structural, true, celconfig.PerCallLimit)}
}

// Check sets the defaults of an object and returns every violation of its schema.
func (s *Schema) Check(ctx context.Context, object map[string]any) field.ErrorList {
	defaulting.PruneNonNullableNullsWithoutDefaults(object, s.structural)
	defaulting.Default(object, s.structural)
	errs := append(validateMetadata(object), s.withHints(validation.ValidateCustomResource(nil, object, s.validator))...)
	if len(errs) > 0 || s.rules == nil {
		return errs // CEL rules run only on objects that match the schema.
	}
	ruleErrs, _ := s.rules.Validate(ctx, nil, s.structural, object, nil, celconfig.RuntimeCELCostBudget)
	return s.withHints(ruleErrs)
}

// validateMetadata validates the metadata of an object. It allows for a namespace and a generated name that are filled in later.
func validateMetadata(object map[string]any) field.ErrorList {
	given := unstructured.Unstructured{Object: object}
	filled := &metav1.ObjectMeta{
		Name: given.GetName(), GenerateName: given.GetGenerateName(), Namespace: cmp.Or(given.GetNamespace(), metav1.NamespaceDefault),
		Labels: given.GetLabels(), Annotations: given.GetAnnotations(), Finalizers: given.GetFinalizers(),
	}
	if filled.Name == "" && filled.GenerateName != "" {
		filled.Name = filled.GenerateName + "x"
	}
	return apivalidation.ValidateObjectMeta(filled, true, apivalidation.NameIsDNSSubdomain, field.NewPath("metadata"))
}

// Prune drops the fields that the schema does not know, as the API server does, and returns their paths, sorted.
func (s *Schema) Prune(object map[string]any) []string {
	// Malformed metadata is skipped here, and reported when the object is decoded.
	_, _, inMetadata, _ := objectmeta.GetObjectMetaWithOptions(object,
		objectmeta.ObjectMetaOptions{DropMalformedFields: true, ReturnUnknownFieldPaths: true})
	tracked := structuralschema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true}
	return slices.Sorted(slices.Values(append(inMetadata, pruning.PruneWithOptions(object, s.structural, true, tracked)...)))
}
