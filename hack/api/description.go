package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/markdown"
)

var (
	// Some defaults are applied by KICK and not by the API server, so only the comment has them.
	defaultSentence = regexp.MustCompile(` Defaults to ([^.]+)\.`)
	defaultMention  = regexp.MustCompile(`(\w+), the default,`)
	quotedCommand   = regexp.MustCompile(`"(kubectl [^"]+)"`)
)

// paragraphs returns the comment of a field, with each paragraph on one line.
func paragraphs(comment string) []string {
	var all []string
	for paragraph := range strings.SplitSeq(comment, "\n\n") {
		all = append(all, strings.Join(strings.Fields(paragraph), " "))
	}
	return all
}

// defaultValue is the default from the schema or else from the comment. It is empty if there is none.
func (f field) defaultValue() string {
	if value := f.schema.Default; value != nil && plain(*value) != "{}" {
		return plain(*value)
	}
	comment := strings.Join(paragraphs(f.schema.Description), " ")
	for _, pattern := range []*regexp.Regexp{defaultSentence, defaultMention} {
		if found := pattern.FindStringSubmatch(comment); found != nil {
			return found[1]
		}
	}
	if f.schema.Type == "boolean" {
		return "false"
	}
	return ""
}

func (f field) defaultCell() string {
	switch value := f.defaultValue(); {
	case f.required:
		return "required"
	case value == "", strings.Contains(value, " "):
		return value
	default:
		return markdown.Code(value)
	}
}

// descriptionCell is the comment without the name and the default, which have their own columns, and without the known paragraphs.
// It adds the CEL rules that the comment does not state.
func (f field) descriptionCell(known ...string) string {
	own := slices.DeleteFunc(paragraphs(f.schema.Description), func(paragraph string) bool { return slices.Contains(known, paragraph) })
	text := strings.Replace(format(own), " Defaults to "+f.defaultValue()+".", "", 1)
	text = defaultMention.ReplaceAllStringFunc(text, func(mention string) string {
		value, _, _ := strings.Cut(mention, ",")
		if strings.Contains(text, "With "+mention) {
			return value + ","
		}
		return value
	})
	if rest, named := strings.CutPrefix(text, f.name+" "); named {
		text = markdown.Capitalize(strings.TrimPrefix(rest, "is "))
	}
	text, example, hasExample := strings.Cut(text, " Example: ")
	for _, rule := range rulesOf(f.schema) {
		demand, _, _ := strings.Cut(strings.TrimPrefix(rule.Message, f.name+" "), ", such as ")
		if !isDurationRule(rule) && !strings.Contains(text, demand) {
			text += " " + markdown.Capitalize(demand) + "."
		}
	}
	if hasExample {
		text += " Example: " + example
	}
	return text
}

// format joins paragraphs, and formats their commands and examples as code.
func format(texts []string) string {
	formatted := make([]string, len(texts))
	for i, text := range texts {
		if example, found := strings.CutPrefix(text, "Example: "); found {
			text = "Example: " + markdown.Code(example) + "."
		}
		formatted[i] = quotedCommand.ReplaceAllString(text, "`$1`")
	}
	return strings.Join(formatted, " ")
}
