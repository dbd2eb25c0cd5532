package doctor

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

var statusLabels = map[Status]string{OK: "ok", Warning: "WARNING", Problem: "PROBLEM", Skipped: "skipped"}

// titles replace names of checks in the text. The JSON keeps the names, because programs match them.
var titles = map[string]string{"Rights": "Permissions", "Account": "Service account"}

func (r Result) title() string { return cmp.Or(titles[r.Check], r.Check) }

// WriteText writes the results in three columns.
func WriteText(out io.Writer, results []Result) error {
	w := text.NewWriter(out)
	counts := map[Status]int{}
	for _, result := range results {
		counts[result.Status]++
	}
	shown := condensed(results)
	statusWidth := 0
	titleWidth := 0
	for _, result := range shown {
		statusWidth = max(statusWidth, len(statusLabels[result.Status]))
		titleWidth = max(titleWidth, len(result.title()))
	}
	for _, result := range shown {
		label := fmt.Sprintf("%-*s   %-*s   ", statusWidth, statusLabels[result.Status], titleWidth, result.title())
		w.Parts(label, result.Detail)
		if result.Fix != "" {
			w.Parts(strings.Repeat(" ", len(label))+"→ ", result.Fix)
		}
	}
	w.Line("\n%s ok, %s, %s, %d skipped.", textutil.Plural(counts[OK], "check", "checks"),
		textutil.Plural(counts[Problem], "problem", "problems"), textutil.Plural(counts[Warning], "warning", "warnings"), counts[Skipped])
	return w.Err()
}

// condensed gives one entry to the results that say the same.
func condensed(results []Result) (shown []Result) {
	var forbidden []string
	for _, result := range results {
		if result.Detail == withoutKICK {
			result.Check = "Other checks"
		}
		result.Detail = cmp.Or(result.summary, result.Detail)
		switch {
		case result.forbidden:
			forbidden = append(forbidden, result.title())
		case !slices.Contains(shown, result):
			shown = append(shown, result)
		}
	}
	if forbidden == nil {
		return shown
	}
	detail := "you do not have the permission to check: " + strings.Join(slices.Compact(forbidden), ", ")
	return append(shown, Result{Check: "Other checks", Status: Skipped, Detail: detail, Fix: askAdministrator})
}
