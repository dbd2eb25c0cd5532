// Package shape applies the defaults and validation of KICK's CRDs, without an API server.
package shape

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

// CRDs returns the CustomResourceDefinitions that belong to this version.
func CRDs() ([]apiextensionsv1.CustomResourceDefinition, error) {
	var crds []apiextensionsv1.CustomResourceDefinition
	files, err := fs.Glob(config.CRDs, "crd/bases/*.yaml")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		text, err := config.CRDs.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var crd apiextensionsv1.CustomResourceDefinition
		if err := yaml.UnmarshalStrict(text, &crd); err != nil {
			return nil, fmt.Errorf("parse %s: %w", file, err)
		}
		crds = append(crds, crd)
	}
	return crds, nil
}

// schemas parses the schemas once, by kind. A folder may hold thousands of objects.
var schemas = sync.OnceValues(func() (map[string]*Schema, error) {
	crds, err := CRDs()
	if err != nil {
		return nil, err
	}
	byKind := map[string]*Schema{}
	for i := range crds {
		if byKind[crds[i].Spec.Names.Kind], err = parse(&crds[i]); err != nil {
			return nil, err
		}
	}
	return byKind, nil
})

// Of returns the schema of a kind of KICK's.
func Of(kind string) (*Schema, error) {
	byKind, err := schemas()
	if err != nil || byKind[kind] != nil {
		return byKind[kind], err
	}
	kinds := slices.Sorted(maps.Keys(byKind))
	return nil, fmt.Errorf("KICK has no kind %q: write %s", kind, cmp.Or(Meant(kind, kinds), "one of "+strings.Join(kinds, ", ")))
}

func parse(crd *apiextensionsv1.CustomResourceDefinition) (*Schema, error) {
	var internal apiextensions.JSONSchemaProps
	err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(
		crd.Spec.Versions[0].Schema.OpenAPIV3Schema, &internal, nil)
	if err != nil {
		return nil, fmt.Errorf("read the schema of %s: %w", crd.Name, err)
	}
	s := &Schema{}
	if s.structural, err = structuralschema.NewStructural(&internal); err != nil {
		return nil, fmt.Errorf("read the schema of %s: %w", crd.Name, err)
	}
	if s.validator, _, err = validation.NewSchemaValidator(&internal); err != nil {
		return nil, fmt.Errorf("read the schema of %s: %w", crd.Name, err)
	}
	s.rules = cel.NewValidator(s.structural, true, celconfig.PerCallLimit)
	return s, nil
}

// Check sets the defaults of an object and returns every fault of its shape.
func (s *Schema) Check(ctx context.Context, object map[string]any) field.ErrorList {
	defaulting.PruneNonNullableNullsWithoutDefaults(object, s.structural)
	defaulting.Default(object, s.structural)
	faults := append(metadata(object), s.explained(validation.ValidateCustomResource(nil, object, s.validator))...)
	if len(faults) > 0 || s.rules == nil {
		return faults // CEL rules run only on objects that match the schema.
	}
	broken, _ := s.rules.Validate(ctx, nil, s.structural, object, nil, celconfig.RuntimeCELCostBudget)
	return s.explained(broken)
}

// metadata validates the metadata of an object. It allows for a namespace and a generated name that are filled in later.
func metadata(object map[string]any) field.ErrorList {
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
