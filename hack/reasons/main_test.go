package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const former = "the former page"

// generated runs the generator on a package with these declarations, and returns what the page then holds.
func generated(t *testing.T, declarations string) (string, error) {
	t.Helper()
	folder := t.TempDir()
	path := filepath.Join(folder, "reasons.md")
	for name, content := range map[string]string{path: former, filepath.Join(folder, "api.go"): "package api\n" + declarations} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	refusal := generate(folder, path)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text), refusal
}

func TestAnIncompleteCommentIsRefused(t *testing.T) {
	const declared = "\nconst ReasonNew = \"New\""
	for name, test := range map[string]struct{ source, want string }{
		"no comment":             {declared, "api.go:3:7: ReasonNew lacks its text"},
		"only the group has one": {"// ReasonNew (Policy): new.\n// Do: Wait.\nconst (\nReasonNew = \"New\"\n)", "ReasonNew lacks its text"},
		"another's comment":      {"// ReasonOld (Policy): old.\n// Do: Wait." + declared, "ReasonNew lacks its text"},
		"no place":               {"// ReasonNew: new.\n// Do: Wait." + declared, "ReasonNew lacks its text"},
		"no meaning":             {"// ReasonNew (Policy):\n// Do: Wait." + declared, "ReasonNew lacks its text"},
		"unknown place":          {"// ReasonNew (Waiting): new.\n// Do: Wait." + declared, "unknown place Waiting: write one of Pending, "},
		"no advice":              {"// ReasonNew (Policy): new." + declared, "does not say what to do in Policy"},
		"no row":                 {"// ReasonNew (Failed): new." + declared, "needs a row in"},
		"advice beside a row":    {"// ReasonNew (Failed): new.\n// Do: Wait.\nconst ReasonNew = \"RolledBack\"", "and no line"},
		"empty advice":           {"// ReasonNew (Policy): new.\n// Do:" + declared, "does not say what to do in Policy"},
		"a second place":         {"// ReasonNew (Notification): new.\n// Do: Wait.\n//\n// ReasonNew (Policy): new." + declared, "to do in Policy"},
		"no literal":             {"// ReasonNew (Policy): new.\n// Do: Wait.\nconst ReasonNew = other", "is not a string literal"},
		"a second fault":         {declared + "\nconst ReasonNewer = \"Newer\"", "ReasonNewer lacks its text"},
		"no reasons":             {"const Other = 1", "declares no constant"},
	} {
		t.Run(name, func(t *testing.T) {
			text, err := generated(t, test.source)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got the error %v, want one with %q", err, test.want)
			}
			if text != former {
				t.Errorf("the page was overwritten with %q", text)
			}
		})
	}
}

func TestEachPlaceGetsItsRowAndStalledComesFromTheCode(t *testing.T) {
	text, err := generated(t, `const (
	// ReasonNeverOpens (WaitingForGate): closed
	// for good.
	//
	// ReasonNeverOpens (Policy): closed.
	// Do: Fix a|b.
	ReasonNeverOpens = "NeverOpens"
	// ReasonQuiet (WaitingForGate): quiet.
	ReasonQuiet = "QuietPeriod"
)`)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"### WaitingForGate\n\n| Reason | Meaning | Stalled | What to do |\n|---|---|---|---|\n" +
			"| `NeverOpens` | Closed for good. | **yes** | Change the windows, or override. |\n| `QuietPeriod` | Quiet. | no | Wait. |\n\n",
		"| Reason | Meaning | What to do |\n|---|---|---|\n| `NeverOpens` | Closed. | Fix a\\|b. |\n\n### SelectorsMatch",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks\n%s\nIt is:\n%s", want, text)
		}
	}
}
