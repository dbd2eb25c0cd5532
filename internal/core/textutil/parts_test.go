package textutil_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// The messages are written out, because stored messages have this form.
func TestATableShowsTheFirstPartOfAMessage(t *testing.T) {
	for name, tc := range map[string]struct {
		parts          []string
		message, first string
	}{
		"no part":           {},
		"one part":          {[]string{"paused"}, "paused", "paused"},
		"advice":            {[]string{"paused", "resume it"}, "paused; resume it", "paused"},
		"empty parts":       {[]string{"", "paused", "", "resume it", ""}, "paused; resume it", "paused"},
		"a message as part": {[]string{"paused; resume it", "soon"}, "paused; resume it; soon", "paused"},
		"a user's text":     {[]string{"denied: " + textutil.OnePart("no; later"), "ask"}, "denied: no, later; ask", "denied: no, later"},
		"a bare semicolon":  {[]string{"denied by a;b", "ask"}, "denied by a;b; ask", "denied by a;b"},
	} {
		message := textutil.JoinParts(tc.parts...)
		if first := textutil.FirstPart(message); message != tc.message || first != tc.first {
			t.Errorf("%s: got %q and %q, want %q and %q", name, message, first, tc.message, tc.first)
		}
	}
}
