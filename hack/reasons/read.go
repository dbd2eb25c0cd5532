package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/constants"
	"github.com/kick-dev/kick/hack/internal/markdown"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// entry explains a reason in one place.
type entry struct {
	reason, place   string
	meaning, advice string
}

// read returns the entries of a package in the order of its source, or every error in its comments.
func read(folder string) ([]entry, error) {
	source, err := constants.Parse(folder)
	if err != nil {
		return nil, err
	}
	var entries []entry
	var errs []error
	for _, c := range source.Constants() {
		if !strings.HasPrefix(c.Name, "Reason") {
			continue
		}
		found, err := entriesOf(c)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s %w", c.Position, c.Name, err))
		}
		entries = append(entries, found...)
	}
	if len(entries)+len(errs) == 0 {
		return nil, fmt.Errorf("%s declares no constant Reason…", folder)
	}
	return entries, errors.Join(errs...)
}

var paragraph = regexp.MustCompile(`(?s)^(\w+) \((\w+)\): (\S.*?)(?:\nDo: (\S.*))?$`)

func entriesOf(c constants.Constant) ([]entry, error) {
	if c.Value == "" {
		return nil, errors.New("is not a string literal: write its value in quotes")
	}
	var entries []entry
	for text := range strings.SplitSeq(c.Comment, "\n\n") {
		parts := paragraph.FindStringSubmatch(text)
		if len(parts) == 0 || parts[1] != c.Name {
			return nil, fmt.Errorf("lacks its text: begin each paragraph of its comment with %q", c.Name+" (PLACE): what it means")
		}
		e := entry{reason: c.Value, place: parts[2], meaning: parts[3], advice: parts[4]}
		if err := e.check(); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// check also takes the advice for a request from its row.
func (e *entry) check() error {
	i := slices.IndexFunc(sections, func(s section) bool { return s.place == e.place })
	switch {
	case i < 0:
		var places []string
		for _, s := range sections {
			places = append(places, s.place)
		}
		return fmt.Errorf("names the unknown place %s: write one of %s", e.place, strings.Join(places, ", "))
	case sections[i].phase != "":
		row := requeststatus.RowOf(e.reason)
		if row == (requeststatus.Row{}) || e.advice != "" {
			return errors.New(`needs a row in internal/core/requeststatus/reasons.go, and no line "Do:"`)
		}
		e.advice = adviceOf(row)
		return nil
	case e.advice == "":
		return fmt.Errorf(`does not say what to do in %s: add a line "Do: …"`, e.place)
	default:
		return nil
	}
}

// adviceOf leaves out the target of the command.
func adviceOf(row requeststatus.Row) string {
	var sentences []string
	if row.Step != "" {
		sentences = append(sentences, markdown.Capitalize(row.Step)+".")
	}
	switch command := row.Action.On(advice.Target{}, "")[0].Command(); {
	case row.Action == advice.Override && strings.HasPrefix(row.Purpose, "to "): // The page says what an override is for.
		return markdown.Capitalize(row.Step) + ", or override."
	case row.Action == advice.Override:
		sentences = append(sentences, markdown.Capitalize(row.Purpose)+", override.")
	case command != "":
		sentences = append(sentences, markdown.Capitalize(row.Purpose)+", run "+markdown.Code(command)+".")
	}
	return strings.Join(sentences, " ")
}
