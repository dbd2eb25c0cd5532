package main

import (
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/markdown"
)

// layout is the columns of a page's tables. The first column has the path of the field, and cells returns the others.
type layout struct {
	titles []string
	cells  func(field) []string
}

// addFields adds some descendants of spec or status. Each child with fields of its own gets a heading and a table, and the other
// children share the first table.
func (l layout) addFields(page *markdown.Page, parent field, shown []field) {
	var simple, nested []field
	for _, f := range shown {
		switch {
		case f.path != parent.prefix()+f.name:
		case len(f.below(shown)) > 0:
			nested = append(nested, f)
		default:
			simple = append(simple, f)
		}
	}
	l.addTable(page, parent, simple)
	for _, f := range nested {
		page.Add("### "+f.name, introduce(f))
		l.addTable(page, f, f.below(shown))
	}
}

func (l layout) addTable(page *markdown.Page, parent field, fields []field) {
	var rows [][]string
	for _, f := range fields {
		rows = append(rows, slices.Insert(l.cells(f), 0, markdown.Code(strings.TrimPrefix(f.path, parent.prefix()))))
	}
	page.Table(l.titles, rows)
}

// introduce is the comment of a field with its full path in place of its name.
func introduce(f field) string {
	subject := markdown.Code(f.path)
	if f.required && strings.HasPrefix(f.path, "spec.") {
		subject += " (required)"
	}
	return subject + strings.TrimPrefix(format(paragraphs(f.schema.Description)), f.name)
}
