package revocation

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Pattern selects sources of one kind by their names, such as configmap/feature-*.
type Pattern struct{ glob sourceref.Source }

var nameGlob = regexp.MustCompile(`^[a-z0-9.*?-]+$`)

// ParsePattern reads KIND/PATTERN.
func ParsePattern(text string) (Pattern, error) {
	word, name, _ := strings.Cut(strings.TrimSpace(text), "/")
	switch kind := sourceref.ParseKind(word); {
	case kind == "", name == "":
		return Pattern{}, errors.New("write secret/NAME or configmap/NAME, where * stands for any characters, such as 'configmap/*'")
	case !nameGlob.MatchString(name):
		return Pattern{}, errors.New("write one name in lower case, with * and ? as wildcards, and repeat the flag for each further name")
	default:
		return Pattern{sourceref.Source{Kind: kind, Name: name}}, nil
	}
}

// String is the inverse of ParsePattern.
func (p Pattern) String() string { return p.glob.DisplayName() }

// MarshalText implements encoding.TextMarshaler.
func (p Pattern) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Pattern) UnmarshalText(text []byte) (err error) {
	*p, err = ParsePattern(string(text))
	return err
}

// Patterns select what any of them selects.
type Patterns []Pattern

// Match reports whether a pattern selects the source.
func (p Patterns) Match(source sourceref.Source) bool {
	return slices.ContainsFunc(p, func(pattern Pattern) bool {
		matches, _ := path.Match(pattern.glob.Name, source.Name) // ParsePattern accepts no malformed pattern.
		return matches && pattern.glob.Kind == source.Kind
	})
}

// Name reports whether a pattern is exactly the name of the source.
func (p Patterns) Name(source sourceref.Source) bool { return slices.Contains(p, Pattern{source}) }

// Union returns the patterns of both lists, each once.
func (p Patterns) Union(more Patterns) Patterns {
	all := slices.Concat(p, more)
	slices.SortFunc(all, func(a, b Pattern) int { return a.glob.Compare(b.glob) })
	return slices.Compact(all)
}
