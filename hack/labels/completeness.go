package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/hack/internal/constants"
)

var (
	// ownKey finds KICK's keys anywhere in a string, such as a message.
	ownKey = regexp.MustCompile(`(?:[a-z]+\.)*kick\.dev/(?:[\w.-]*\w)?`)
	// anyKey matches a string that is one key with a domain.
	anyKey = regexp.MustCompile(`^(?:[a-z0-9-]+\.)+(?:io|com|sh|dev)/(?:[a-z][\w.-]*)?$`)
	// notAKey matches API versions, API paths, versioned Secret types and examples.
	notAKey = regexp.MustCompile(`[/.]v\d\w*$|^example\.com/|^kick\.dev/$`)
)

// inspect visits every node of the code outside of imports.
func inspect(source constants.Source, visit func(ast.Node, token.Position)) {
	for _, file := range source.Files {
		ast.Inspect(file, func(node ast.Node) bool {
			if _, isImport := node.(*ast.ImportSpec); isImport || node == nil {
				return false
			}
			visit(node, source.Positions.Position(node.Pos()))
			return true
		})
	}
}

// checkKeys reports the keys in the code that the page lacks, and the keys of other tools that the code no longer has.
func checkKeys(source constants.Source, entries []entry, foreign []foreignKey) error {
	documented := map[string]bool{}
	for _, e := range entries {
		documented[e.Value] = true
	}
	var listed []string
	for _, row := range foreign {
		listed = append(listed, row.keys...)
	}
	var errs []error
	inCode := map[string]bool{}
	inspect(source, func(node ast.Node, at token.Position) {
		text := constants.Literal(node)
		inCode[text] = true
		for _, key := range ownKey.FindAllString(text, -1) {
			if !documented[key] && !notAKey.MatchString(key) {
				errs = append(errs, fmt.Errorf("%s: %s is not documented: comment its constant as hack/labels/main.go shows", at, key))
			}
		}
		isForeign := anyKey.MatchString(text) && !notAKey.MatchString(text) && !ownKey.MatchString(text)
		if isForeign && !documented[text] && !slices.Contains(listed, text) {
			errs = append(errs, fmt.Errorf("%s: %s is not documented: add it to hack/labels/foreign.go", at, text))
		}
	})
	for _, key := range listed {
		if !inCode[key] {
			errs = append(errs, fmt.Errorf("the code no longer has %s: remove it from hack/labels/foreign.go", key))
		}
	}
	return errors.Join(errs...)
}

// checkEvents reports the events that the page lacks or gives the wrong type. All events go through report.Events.emit, which makes the
// only call of the recorder.
func checkEvents(source constants.Source, entries []entry) error {
	var errs []error
	recorderCalls := 0
	inspect(source, func(node ast.Node, at token.Position) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			return
		}
		switch method := nameOf(call.Fun); {
		case method == "Eventf":
			if recorderCalls++; recorderCalls > 1 {
				errs = append(errs, fmt.Errorf("%s: the code calls Eventf in several places: use report.Events", at))
			}
		case method == "emit" && len(call.Args) > 3:
			if err := checkEmit(nameOf(call.Args[2]), nameOf(call.Args[3]), entries); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", at, err))
			}
		}
	})
	return errors.Join(errs...)
}

func checkEmit(warning, reason string, entries []entry) error {
	at := slices.IndexFunc(entries, func(e entry) bool { return e.isEvent() && e.Name == reason })
	if at < 0 {
		return fmt.Errorf("the event reason %s is not documented: use a constant with a comment as hack/labels/main.go shows", reason)
	}
	// The type is unknown if a variable decides it.
	emitted := map[string]string{"true": "Warning", "false": "Normal"}[warning]
	if !strings.Contains(entries[at].kind, emitted) {
		return fmt.Errorf("%s has the type %s here, but its comment says %s", reason, emitted, entries[at].kind)
	}
	return nil
}

// nameOf returns the last name of x or x.y. It is empty for other expressions.
func nameOf(expression ast.Expr) string {
	switch named := expression.(type) {
	case *ast.Ident:
		return named.Name
	case *ast.SelectorExpr:
		return named.Sel.Name
	default:
		return ""
	}
}
