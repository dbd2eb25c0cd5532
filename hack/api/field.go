package main

import (
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

type schema = apiextensionsv1.JSONSchemaProps

// field is a node of a CRD's schema.
type field struct {
	name string
	// path leads from the root to the field, as in spec.schedule.windows[].cron.
	path     string
	required bool
	schema   schema
}

// element is the schema of the items if the field is a list, and otherwise the field's own schema.
func (f field) element() schema {
	if f.schema.Items != nil {
		return *f.schema.Items.Schema
	}
	return f.schema
}

// prefix begins the path of each child.
func (f field) prefix() string {
	switch {
	case f.path == "":
		return ""
	case f.schema.Items != nil:
		return f.path + "[]."
	default:
		return f.path + "."
	}
}

func (f field) child(name string) field {
	parent := f.element()
	return field{name: name, path: f.prefix() + name, required: slices.Contains(parent.Required, name), schema: parent.Properties[name]}
}

// children lists the required fields and then the optional fields, each by name. A standard type has none.
func (f field) children() []field {
	if standardType(f.element()) != "" {
		return nil
	}
	var required, optional []field
	for _, name := range slices.Sorted(maps.Keys(f.element().Properties)) {
		if child := f.child(name); child.required {
			required = append(required, child)
		} else {
			optional = append(optional, child)
		}
	}
	return append(required, optional...)
}

// descendants lists all fields below this one, each before its own children.
func (f field) descendants() []field {
	var all []field
	for _, child := range f.children() {
		all = append(append(all, child), child.descendants()...)
	}
	return all
}

// below returns the fields of a list that are descendants of this one.
func (f field) below(fields []field) []field {
	return slices.DeleteFunc(slices.Clone(fields), func(other field) bool { return !strings.HasPrefix(other.path, f.prefix()) })
}
