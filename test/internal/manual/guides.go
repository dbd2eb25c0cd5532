package manual

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// continuesQuickstart matches a sentence such as "The examples continue the [quickstart](quickstart.md)".
var continuesQuickstart = regexp.MustCompile(`(?i)\bcontinu[^.]*\]\(quickstart\.md`)

// Guides returns the pages that say that they continue the quickstart, in the order of the README's table of pages.
func Guides(checkout fs.FS) ([]string, error) {
	readme, err := fs.ReadFile(checkout, "README.md")
	if err != nil {
		return nil, err
	}
	_, table, _ := strings.Cut(string(readme), "\n## Documentation\n")
	position := func(page string) int { return strings.Index(table, "("+page+")") }

	pages, err := fs.Glob(checkout, "docs/*.md")
	if err != nil {
		return nil, err
	}
	var guides []string
	for _, page := range pages {
		text, err := fs.ReadFile(checkout, page)
		if err != nil {
			return nil, err
		}
		if !continuesQuickstart.Match(text) {
			continue
		}
		if position(page) < 0 {
			return nil, fmt.Errorf("%s continues the quickstart, but the README does not list it under Documentation", page)
		}
		guides = append(guides, page)
	}
	slices.SortFunc(guides, func(a, b string) int { return position(a) - position(b) })
	return guides, nil
}
