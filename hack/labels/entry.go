package main

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/kick-dev/kick/hack/internal/constants"
)

// The kinds of keys.
const (
	label      = "Label"
	annotation = "Annotation"
)

// entry is a documented constant.
type entry struct {
	constants.Constant

	// kind is Label, Annotation, or the type of an event.
	kind               string
	meaning, on, setBy string
}

func (e entry) isEvent() bool { return e.kind != label && e.kind != annotation }

var (
	entryStart = regexp.MustCompile(`(?m)^(\w+) \((Label|Annotation|Normal|Warning|Normal or Warning)\): `)
	entryText  = regexp.MustCompile(`(?s)^(\S.*?)\nOn: (\S.*?)(?:\nSet by: (\S.*))?$`)
)

func entriesOf(source constants.Source) ([]entry, error) {
	var entries []entry
	var errs []error
	for _, c := range source.Constants() {
		start := entryStart.FindStringSubmatch(c.Comment)
		if len(start) < 2 || start[1] != c.Name {
			continue
		}
		_, text, _ := strings.Cut(c.Comment, start[0])
		e := entry{Constant: c, kind: start[2]}
		if err := e.parse(text); err != nil {
			errs = append(errs, fmt.Errorf("%s: %s %w", c.Position, c.Name, err))
		}
		entries = append(entries, e)
	}
	return entries, errors.Join(errs...)
}

func (e *entry) parse(text string) error {
	parts := entryText.FindStringSubmatch(text)
	switch {
	case e.Value == "":
		return errors.New("is not a string literal: write its value in quotes")
	case parts == nil:
		return errors.New(`does not name its objects: add a line "On: …"`)
	case parts[3] == "" && !e.isEvent():
		return errors.New(`does not say who sets it: add a line "Set by: …"`)
	}
	e.meaning = parts[1]
	e.on = parts[2]
	e.setBy = parts[3]
	return nil
}
