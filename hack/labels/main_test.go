package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kick-dev/kick/hack/internal/constants"
)

const documented = `
// Key has a note for developers.
//
// Key (Label): does
// something.
// On: Workload.
// Set by: You.
const Key = "kick.dev/key"

// EventDone (Normal): it is done.
// On: Workload.
const EventDone = "Done"

const other = "tool.io/key"

func done() { e.emit(a, b, false, EventDone, "set kick.dev/key.", "kick.dev/v1alpha1"); e.Recorder.Eventf() }
`

func readCode(t *testing.T, code string) ([]entry, error) {
	t.Helper()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "code.go"), []byte("package code\n"+code), 0o600); err != nil {
		t.Fatal(err)
	}
	source, err := constants.Parse(folder)
	if err != nil {
		t.Fatal(err)
	}
	return read(source, []foreignKey{{keys: []string{"tool.io/key"}}})
}

func TestCommentsBecomeRows(t *testing.T) {
	entries, err := readCode(t, documented)
	if err != nil {
		t.Fatal(err)
	}
	text := page(entries).String()
	for _, want := range []string{"| `kick.dev/key` | Label | Workload | You | Does something. |", "| `Done` | Normal | Workload | It is done. |"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q:\n%s", want, text)
		}
	}
}

func TestWhatThePageWouldLackIsAnError(t *testing.T) {
	for name, test := range map[string]struct{ code, want string }{
		"a new key":             {documented + `const New = "kick.dev/new"`, "kick.dev/new is not documented"},
		"a key in a message":    {documented + `var text = "set kick.dev/new=true"`, "kick.dev/new is not documented"},
		"a new prefix":          {documented + `const New = "new.kick.dev/"`, "new.kick.dev/ is not documented"},
		"another tool's key":    {documented + `const New = "tool.io/new"`, "add it to hack/labels/foreign.go"},
		"a key that is gone":    {strings.Replace(documented, "tool.io/key", "", 1), "no longer has tool.io/key"},
		"a new event":           {documented + `func f() { e.emit(a, b, true, EventNew) }`, "EventNew is not documented"},
		"a literal as a reason": {documented + `func f() { e.emit(a, b, true, "New") }`, "is not documented"},
		"another type":          {documented + `func f() { e.emit(a, b, true, EventDone) }`, "has the type Warning here"},
		"another recorder":      {documented + `func f() { recorder.Eventf() }`, "use report.Events"},
		"no objects":            {strings.Replace(documented, "// On: Workload.\nconst", "const", 1), "EventDone does not name its objects"},
		"nobody sets it":        {strings.Replace(documented, "// Set by: You.\n", "", 1), "Key does not say who sets it"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := readCode(t, test.code); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got the error %v, want one with %q", err, test.want)
			}
		})
	}
}

func TestTheCodeIsDocumented(t *testing.T) {
	if err := generate("../..", filepath.Join(t.TempDir(), "labels.md")); err != nil {
		t.Error(err)
	}
}
