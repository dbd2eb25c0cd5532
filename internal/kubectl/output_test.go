package kubectl

import (
	"io"
	"strings"
	"testing"
	"unicode"

	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

var textsWithControlChars = []string{
	"a\bb", "a\u009b2Jb", "a\u202eb", "\u2066a\u2069", "a\x1b[2Jb", "a\rb", "a\x7fb", "a\u0085b", "a\u2028b", "a\vb\fc", "a\x00b",
	"a\u200fb", "a\nVerdict: fresh", "a\tb", "two\nlines \\ and \"quotes\" \u202e\n",
}

func isUnprintable(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }

func TestUserTextIsEscapedInLinesListsAndTables(t *testing.T) {
	for _, reason := range append(textsWithControlChars, "a\x9bb") {
		var out strings.Builder
		w := text.NewWriter(terminal{&out, newPlugin(nil, "")})
		w.Line("because of %s", strings.ReplaceAll(reason, "\t", " "))
		w.List("Reasons", []string{strings.ReplaceAll(reason, "\t", " ")})
		w.Table(func(row func(cells ...string)) { row(reason, "x") })
		(&statusTable{tabWriter: noopFlusher{terminal{&out, newPlugin(nil, "")}}}).row("", reason)
		if shown := out.String(); strings.ContainsFunc(shown, isUnprintable) || strings.Contains(shown, "\x9b") || strings.Count(shown, "\n") != 6 {
			t.Errorf("%q is shown as %q", reason, shown)
		}
	}
}

type noopFlusher struct{ io.Writer }

func (noopFlusher) Flush() error { return nil }

func TestJSONAndYAMLKeepAValueThatTheyEscape(t *testing.T) {
	for _, format := range []string{formatJSON, formatYAML} {
		for _, reason := range textsWithControlChars {
			var out strings.Builder
			var read map[string][]string
			if err := write(terminal{&out, newPlugin(nil, "")}, format, map[string][]string{"reasons": {reason, "true"}}, nil); err != nil {
				t.Fatalf("%s of %q: %v", format, reason, err)
			}
			if err := yaml.Unmarshal([]byte(out.String()), &read); err != nil || read["reasons"][0] != reason || strings.ContainsFunc(out.String(), isUnprintable) {
				t.Errorf("%s of %q: %q reads as %q, %v", format, reason, out.String(), read, err)
			}
		}
	}
}

func TestNonASCIITextIsNotEscaped(t *testing.T) {
	const reason = "Größe, 証明書, שלום, می\u200cخواهم, 👩\u200d💻, C:\\new"
	if got := text.OneLine(reason); got != reason {
		t.Errorf("%q", got)
	}
}
