package main

import (
	"strings"
	"testing"
)

func TestProgressRepeatsTheActivityWithItsStatus(t *testing.T) {
	var out strings.Builder
	p := &progress{out: &out}
	p.begin("phase %s", "adoption")
	p.show(func() string { return "12 requests" })
	p.repeat()
	if !strings.HasSuffix(out.String(), "phase adoption: 12 requests\n") {
		t.Errorf("the output is %q", out.String())
	}
}
