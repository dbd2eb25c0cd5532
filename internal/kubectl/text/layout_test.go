package text_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/text"
	"github.com/kick-dev/kick/internal/testing/prose"
)

func TestPartsWrapProseAndKeepACommandWhole(t *testing.T) {
	cause := strings.Repeat("the Pods größer ", 20) + "wait"
	command := "kubectl kick explain deployment/" + strings.Repeat("w", text.Width) + " -n shop"
	var out strings.Builder
	text.NewWriter(&out).Parts("Why:  ", cause+"; to find out, run: "+command)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != command {
		t.Errorf("the last line is %s", last)
	}
	for _, line := range lines[:len(lines)-1] {
		if len([]rune(line)) > text.Width {
			t.Errorf("too wide: %s", line)
		}
	}
	want := "Why:  " + cause + "\n      to find out, run: " + command + "\n"
	if got := prose.Unwrapped(out.String()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
