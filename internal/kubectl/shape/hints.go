package shape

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

// Meant returns the known name that a name misspells, empty if none is close.
func Meant(name string, known []string) string {
	meant, least := "", len([]rune(name))/3+1
	for _, candidate := range known {
		if distance := levenshtein.ComputeDistance(strings.ToLower(name), strings.ToLower(candidate)); distance < least {
			meant, least = candidate, distance
		}
	}
	return meant
}

// index matches a list index in a field path.
var index = regexp.MustCompile(`\[\d+\]`)

// follow descends along a path as far as the schema knows it, and returns the rest of the path.
func (s *Schema) follow(path string) (reached *structuralschema.Structural, rest string) {
	reached, rest = s.structural, index.ReplaceAllString(path, "")
	for {
		name, below, _ := strings.Cut(rest, ".")
		child, known := reached.Properties[name]
		if !known {
			return reached, rest
		}
		reached, rest = cmp.Or(child.Items, &child), below
	}
}

// Instead says what to write in place of an unknown field.
func (s *Schema) Instead(path string) string {
	parent, name := s.follow(path)
	siblings := slices.Sorted(maps.Keys(parent.Properties))
	if strings.HasPrefix(path, "metadata.") { // A CRD does not describe metadata.
		siblings = []string{"annotations", "labels", "name", "namespace"}
	}
	if meant := cmp.Or(Meant(name, siblings), Meant(synonyms[name], siblings)); meant != "" {
		return "write " + meant
	}
	places := map[string][]string{}
	spec := s.structural.Properties["spec"]
	collect(places, "spec", &spec)
	meant := cmp.Or(Meant(name, slices.Sorted(maps.Keys(places))), synonyms[name])
	switch {
	case len(places[meant]) > 0:
		return "move this field to " + strings.Join(slices.Sorted(slices.Values(places[meant])), " or ")
	case slices.Contains(siblings, "matchLabels"):
		return "write labels under matchLabels"
	default:
		return "the fields here are " + strings.Join(siblings, ", ")
	}
}

// collect adds the paths of all fields below a schema, by the name of the field.
func collect(places map[string][]string, path string, of *structuralschema.Structural) {
	if of.Items != nil {
		path, of = path+"[]", of.Items
	}
	for name, child := range of.Properties {
		places[name] = append(places[name], path+"."+name)
		collect(places, path+"."+name, &child)
	}
}

// explained keeps one fault for each field. Where the API server would name only a type or a missing field, it says what to write.
func (s *Schema) explained(faults field.ErrorList) field.ErrorList {
	slices.SortStableFunc(faults, func(a, b *field.Error) int { return strings.Compare(a.Field, b.Field) })
	faults = slices.CompactFunc(faults, func(a, b *field.Error) bool { return a.Field == b.Field })
	for _, fault := range faults {
		if fault.Type != field.ErrorTypeTypeInvalid && fault.Type != field.ErrorTypeRequired {
			continue
		}
		if remedy := s.remedy(fault); remedy != "" {
			fault.Detail = remedy
		}
	}
	return faults
}

func (s *Schema) remedy(fault *field.Error) string {
	of, rest := s.follow(fault.Field)
	_, example, exemplified := strings.Cut(of.Description, "Example: ")
	switch {
	case strings.Contains(fault.Detail, "of type integer"):
		return "write a whole number, without quotes"
	case exemplified && rest == "":
		return "write a value such as " + example
	case strings.Contains(fault.Detail, "of type string") && rest == "" && of.ValueValidation != nil && len(of.ValueValidation.Enum) > 0:
		values := make([]string, len(of.ValueValidation.Enum))
		for i, value := range of.ValueValidation.Enum {
			values[i] = fmt.Sprintf("%q", value.Object)
		}
		return "write one of " + strings.Join(values, ", ") + ", with the quotes"
	case strings.Contains(fault.Detail, "of type string") && fault.BadValue != "array" && fault.BadValue != "object":
		return fmt.Sprintf("YAML reads this as a %s; put it in quotes", fault.BadValue)
	case strings.Contains(fault.Detail, "of type boolean"):
		return "write true or false, without quotes"
	case strings.Contains(fault.Detail, "of type object"):
		return `write "key: value" lines below it, without dashes`
	case strings.Contains(fault.Detail, "of type array"):
		return `write a list, with "- " before each item`
	default:
		return ""
	}
}
