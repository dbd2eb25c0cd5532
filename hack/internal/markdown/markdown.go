// Package markdown writes the generated pages of the manual.
package markdown

import (
	"fmt"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Page is a page under construction.
type Page struct{ text strings.Builder }

// NewPage begins a page with its title, and with a comment that names what the page is generated from.
func NewPage(origin, title string) *Page {
	page := &Page{}
	fmt.Fprintf(&page.text, "<!-- Generated from %s by \"make generate\"; DO NOT EDIT. -->\n# %s\n", origin, title)
	return page
}

// Add adds headings and paragraphs, and skips the empty ones.
func (p *Page) Add(blocks ...string) {
	for _, block := range blocks {
		if block != "" {
			p.text.WriteString("\n" + block + "\n")
		}
	}
}

var cellEscaper = strings.NewReplacer("\n", " ", "|", `\|`)

// Table adds a table, unless it has no rows.
func (p *Page) Table(titles []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	lines := []string{line(titles), strings.Repeat("|---", len(titles)) + "|"}
	for _, row := range rows {
		lines = append(lines, line(row))
	}
	p.Add(strings.Join(lines, "\n"))
}

func line(cells []string) string {
	escaped := make([]string, len(cells))
	for i, cell := range cells {
		escaped[i] = cellEscaper.Replace(cell)
	}
	return "| " + strings.Join(escaped, " | ") + " |"
}

// String returns the text of the page.
func (p *Page) String() string { return p.text.String() }

// Write stores the page in a file.
func (p *Page) Write(path string) error {
	return os.WriteFile(path, []byte(p.String()), 0o644) //nolint:gosec // A page of the manual, at the path that make names.
}

// Prose replaces each ~ with a backtick, which a raw string literal cannot contain.
func Prose(text string) string { return strings.ReplaceAll(text, "~", "`") }

// Code formats each name as code, and separates the names with commas.
func Code(names ...string) string {
	if len(names) == 0 {
		return ""
	}
	return "`" + strings.Join(names, "`, `") + "`"
}

// Capitalize begins a text with a capital letter.
func Capitalize(text string) string {
	if text == "" {
		return ""
	}
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}
