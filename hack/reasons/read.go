package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// entry explains a reason in one place.
type entry struct {
	reason, place         string
	meaning, ends, advice string
}

// read returns the entries of a package in the order of its source, or every error in its comments.
func read(folder string) ([]entry, error) {
	paths, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil {
		return nil, err
	}
	var entries []entry
	var errs []error
	positions := token.NewFileSet()
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, path, nil, parser.ParseComments)
		if err != nil {
			return nil, err
		}
		for _, c := range constants(file) {
			found, err := c.entries()
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %s %w", positions.Position(c.name.Pos()), c.name, err))
			}
			entries = append(entries, found...)
		}
	}
	if len(entries)+len(errs) == 0 {
		return nil, fmt.Errorf("%s declares no constant Reason…", folder)
	}
	return entries, errors.Join(errs...)
}

type constant struct {
	name *ast.Ident
	// value is empty unless the constant is a string literal.
	value, comment string
}

// constants returns the constants of a file whose names begin with Reason.
func constants(file *ast.File) []constant {
	var found []constant
	for _, declaration := range file.Decls {
		group, ok := declaration.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, spec := range group.Specs {
			spec := spec.(*ast.ValueSpec)
			comment := spec.Doc
			if !group.Lparen.IsValid() {
				comment = group.Doc
			}
			for i, name := range spec.Names {
				if strings.HasPrefix(name.Name, "Reason") {
					found = append(found, constant{name, literal(spec.Values, i), comment.Text()})
				}
			}
		}
	}
	return found
}

func literal(values []ast.Expr, i int) string {
	if i < len(values) {
		if written, ok := values[i].(*ast.BasicLit); ok {
			text, _ := strconv.Unquote(written.Value)
			return text
		}
	}
	return ""
}

var paragraph = regexp.MustCompile(`(?s)^(\w+) \((\w+)\): (\S.*?)(?:\nEnds: (\S.*?))?(?:\nDo: (\S.*))?$`)

func (c constant) entries() ([]entry, error) {
	if c.value == "" {
		return nil, errors.New("is not a string literal: write its value in quotes")
	}
	var entries []entry
	for text := range strings.SplitSeq(strings.TrimSpace(c.comment), "\n\n") {
		parts := paragraph.FindStringSubmatch(text)
		if len(parts) == 0 || parts[1] != c.name.Name {
			return nil, fmt.Errorf("lacks its text: begin each paragraph of its comment with %q", c.name.Name+" (PLACE): what it means")
		}
		e := entry{reason: c.value, place: parts[2], meaning: parts[3], ends: parts[4], advice: parts[5]}
		if err := e.check(); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func (e entry) check() error {
	i := slices.IndexFunc(sections, func(s section) bool { return s.place == e.place })
	switch {
	case i < 0:
		var places []string
		for _, s := range sections {
			places = append(places, s.place)
		}
		return fmt.Errorf("names the unknown place %s: write one of %s", e.place, strings.Join(places, ", "))
	case e.advice == "":
		return fmt.Errorf(`does not say what to do in %s: add a line "Do: …"`, e.place)
	case sections[i].open() && e.ends == "":
		return fmt.Errorf(`does not say when it ends in %s: add a line "Ends: …" before "Do: …"`, e.place)
	case !sections[i].open() && e.ends != "":
		return fmt.Errorf(`has a line "Ends: …", which the table of %s does not show: move it into the meaning`, e.place)
	default:
		return nil
	}
}
