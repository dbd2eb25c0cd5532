package main

import (
	"strings"
	"testing"
)

func TestTheTableSaysWhichTargetsAreMet(t *testing.T) {
	report := newReport(Shape{}, "")
	report.add("change", "requests", 14, "").atMost(14)
	report.add("start", "until ready", 10.5, "s").atMost(10)
	report.add("change", "p99", 70, "ms")
	var table strings.Builder
	report.Markdown(&table)
	const want = `
| change | requests | ≤ 14 | 14 | yes |
| start | until ready | ≤ 10 s | 10.5 s | no |
| change | p99 |  | 70 ms |  |
`
	if !strings.Contains(table.String(), want) {
		t.Errorf("got%s\nwant%s", table.String(), want)
	}
}
