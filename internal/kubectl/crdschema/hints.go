package crdschema

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// synonyms are names that other tools give to KICK's fields.
var synonyms = map[string]string{
	"schedule": "cron", "start": "from", "end": "until", "to": "until", "type": "kind", "tz": "timeZone", "zone": "timeZone",
	"selector": "workloadSelector", "labelSelector": "workloadSelector", "podSelector": "workloadSelector",
	"labels": "matchLabels", "paused": "suspend", "syncWindows": "windows",
}

// ClosestName returns the known name that a name misspells, empty if none is close.
func ClosestName(name string, known []string) string {
	closest := ""
	minDistance := len([]rune(name))/3 + 1
	for _, candidate := range known {
		if distance := levenshtein.ComputeDistance(strings.ToLower(name), strings.ToLower(candidate)); distance < minDistance {
			closest = candidate
			minDistance = distance
		}
	}
	return closest
}

// index matches a list index in a field path.
var index = regexp.MustCompile(`\[\d+\]`)

// lookup descends along a path as far as the schema knows it, and returns the rest of the path.
func (s *Schema) lookup(path string) (node *structuralschema.Structural, rest string) {
	node = s.structural
	rest = index.ReplaceAllString(path, "")
	for {
		name, below, _ := strings.Cut(rest, ".")
		child, known := node.Properties[name]
		if !known {
			return node, rest
		}
		node = cmp.Or(child.Items, &child)
		rest = below
	}
}

// UnknownFieldHint says what to write in place of an unknown field.
func (s *Schema) UnknownFieldHint(path string) string {
	parent, name := s.lookup(path)
	siblings := slices.Sorted(maps.Keys(parent.Properties))
	if strings.HasPrefix(path, "metadata.") { // A CRD does not describe metadata.
		siblings = []string{"annotations", "labels", "name", "namespace"}
	}
	if closest := cmp.Or(ClosestName(name, siblings), ClosestName(synonyms[name], siblings)); closest != "" {
		return "write " + closest
	}
	paths := map[string][]string{}
	spec := s.structural.Properties["spec"]
	collectPaths(paths, "spec", &spec)
	closest := cmp.Or(ClosestName(name, slices.Sorted(maps.Keys(paths))), synonyms[name])
	switch {
	case len(paths[closest]) > 0:
		return "move this field to " + strings.Join(slices.Sorted(slices.Values(paths[closest])), " or ")
	case slices.Contains(siblings, "matchLabels"):
		return "write labels under matchLabels"
	default:
		return "the fields here are " + strings.Join(siblings, ", ")
	}
}

// collectPaths adds the paths of all fields below a schema, by the name of the field.
func collectPaths(paths map[string][]string, path string, node *structuralschema.Structural) {
	if node.Items != nil {
		path += "[]"
		node = node.Items
	}
	for name, child := range node.Properties {
		paths[name] = append(paths[name], path+"."+name)
		collectPaths(paths, path+"."+name, &child)
	}
}

// withHints keeps one error for each field. Where the API server would name only a type or a missing field, it says what to write.
func (s *Schema) withHints(errs field.ErrorList) field.ErrorList {
	slices.SortStableFunc(errs, func(a, b *field.Error) int { return strings.Compare(a.Field, b.Field) })
	errs = slices.CompactFunc(errs, func(a, b *field.Error) bool { return a.Field == b.Field })
	for _, fieldErr := range errs {
		if fieldErr.Type != field.ErrorTypeTypeInvalid && fieldErr.Type != field.ErrorTypeRequired {
			continue
		}
		if hint := s.hint(fieldErr); hint != "" {
			fieldErr.Detail = hint
		}
	}
	return errs
}

func (s *Schema) hint(fieldErr *field.Error) string {
	node, rest := s.lookup(fieldErr.Field)
	_, example, hasExample := strings.Cut(node.Description, "Example: ")
	hasEnum := node.ValueValidation != nil && len(node.ValueValidation.Enum) > 0
	switch {
	case strings.Contains(fieldErr.Detail, "of type integer"):
		return "write a whole number, without quotes"
	case hasExample && rest == "":
		return "write a value such as " + example
	case strings.Contains(fieldErr.Detail, "of type string") && rest == "" && hasEnum:
		values := make([]string, len(node.ValueValidation.Enum))
		for i, value := range node.ValueValidation.Enum {
			values[i] = fmt.Sprintf("%q", value.Object)
		}
		return "write one of " + strings.Join(values, ", ") + ", with the quotes"
	case strings.Contains(fieldErr.Detail, "of type string") && fieldErr.BadValue != "array" && fieldErr.BadValue != "object":
		return fmt.Sprintf("YAML reads this as a %s; put it in quotes", fieldErr.BadValue)
	case strings.Contains(fieldErr.Detail, "of type boolean"):
		return "write true or false, without quotes"
	case strings.Contains(fieldErr.Detail, "of type object"):
		return `write "key: value" lines below it, without dashes`
	case strings.Contains(fieldErr.Detail, "of type array"):
		return `write a list, with "- " before each item`
	default:
		return ""
	}
}
