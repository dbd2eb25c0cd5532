// Package constants reads constants and their comments from Go source, for the generated pages of the manual.
package constants

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
)

// Source is parsed Go code.
type Source struct {
	Files     []*ast.File
	Positions *token.FileSet
}

// Parse reads the code in and below the folders, except for tests and their helpers.
func Parse(folders ...string) (Source, error) {
	source := Source{Positions: token.NewFileSet()}
	visit := func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata", entry.Name() == "testing":
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(source.Positions, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		source.Files = append(source.Files, file)
		return err
	}
	for _, folder := range folders {
		if err := filepath.WalkDir(folder, visit); err != nil {
			return Source{}, err
		}
	}
	return source, nil
}

// Constant is a declared constant.
type Constant struct {
	Name string
	// Type is empty unless the declaration names a type of the same package.
	Type string
	// Value is empty unless the constant is a string literal.
	Value string
	// Comment is the constant's own comment, not that of its group.
	Comment  string
	Position token.Position
}

// Constants returns the package-level constants, in the order of the source.
func (s Source) Constants() []Constant {
	var found []Constant
	for _, file := range s.Files {
		for _, declaration := range file.Decls {
			if group, ok := declaration.(*ast.GenDecl); ok && group.Tok == token.CONST {
				found = append(found, s.ofGroup(group)...)
			}
		}
	}
	return found
}

func (s Source) ofGroup(group *ast.GenDecl) []Constant {
	var found []Constant
	for _, spec := range group.Specs {
		spec := spec.(*ast.ValueSpec)
		comment := spec.Doc
		if !group.Lparen.IsValid() {
			comment = group.Doc
		}
		for i, name := range spec.Names {
			c := Constant{Name: name.Name, Comment: strings.TrimSpace(comment.Text()), Position: s.Positions.Position(name.Pos())}
			if named, ok := spec.Type.(*ast.Ident); ok {
				c.Type = named.Name
			}
			if i < len(spec.Values) {
				c.Value = Literal(spec.Values[i])
			}
			found = append(found, c)
		}
	}
	return found
}

// Literal returns the value of a string literal. It is empty for any other node.
func Literal(node ast.Node) string {
	written, ok := node.(*ast.BasicLit)
	if !ok || written.Kind != token.STRING {
		return ""
	}
	text, _ := strconv.Unquote(written.Value) // The parser has checked the syntax.
	return text
}
