package wait

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// printSummary prints the result of a finished wait, and the evidence for it. With strict, every caveat is an error.
func (p *sourceProgress) printSummary(out session.Console, report *scan.Report, query scan.Query, strict bool) error {
	if err := p.checkCaveats(query, strict); err != nil {
		return err
	}
	lines := slices.Concat(scan.TruncateList(copyLines(report, query)), report.Notes, scan.TruncateList(p.allCaveats()))
	switch {
	case len(p.valueCaveats) > 0:
		lines = append(lines, expectHint)
	case query.Source.Name != "" && query.Rotation.Since.IsZero() && len(query.Expected) == 0:
		lines = append(lines, "If the value is synced from elsewhere, add --expect KEY=FILE: until the sync, the Pods look up to date.")
	}
	if p.searched {
		lines = append(lines, "no Secret, ConfigMap or Pod spec in "+report.In.Any()+" has the old value")
	}
	if query.Source.Name != "" {
		lines = append(lines, query.Source.DisplayName()+": "+p.verdict(report))
	}
	for _, line := range lines {
		out.PrintLine("%s", line)
	}
	return nil
}

func (p *sourceProgress) checkCaveats(query scan.Query, strict bool) error {
	failed := failure{CannotVerify, "some Pods may have an old value", p.allCaveats()}
	if query.Source.Name != "" {
		failed.heading += " of " + query.Source.DisplayName()
	}
	switch {
	case len(p.withoutTimestamp) > 0:
		failed.reasons = p.withoutTimestamp
	case !strict || len(failed.reasons) == 0:
		return nil
	case p.reverted:
		failed.result = RolledBack
	}
	if len(p.withoutTimestamp)+len(p.valueCaveats) > 0 {
		failed.heading += ". " + expectHint
	}
	return failed
}

// copyLines say what is known of each copy of the named source.
func copyLines(report *scan.Report, query scan.Query) (lines []string) {
	for _, source := range report.Sources {
		line := fmt.Sprintf("%s in namespace %s: %s", source.Entry(), source.Namespace, source.Age(report.Now))
		sawChange := !source.ChangedAt.IsZero() && !query.Rotation.Since.IsZero()
		switch rotation := source.Rotation; {
		case query.Source.Name == "":
			return nil
		case len(query.Expected) > 0:
			line += ", and has the expected value in " + selection.KeyList(query.Expected.Keys())
		case sawChange && rotation.Compared && len(rotation.Keys) > 0:
			line += ", in " + selection.KeyList(rotation.Keys)
		}
		lines = append(lines, line)
	}
	return lines
}

func (p *sourceProgress) verdict(report *scan.Report) string {
	checked := " (" + textutil.Plural(p.pods, "Pod", "Pods") + " checked)"
	switch {
	case len(p.caveats) > 0:
		return "nothing is left to wait for, but some Pods could not be verified; --strict makes this an error"
	case len(p.valueCaveats) > 0 && p.pods > 0:
		return "no Pod in " + report.In.Any() + " is older than the last write" + checked + ", but the value could not be verified; " +
			"--strict makes this an error"
	case p.pods == 0 && p.unaffected > 0:
		return "nothing to wait for: no running Pod in " + report.In.Any() + " reads these keys"
	case p.pods == 0:
		return "nothing to wait for: no running Pod in " + report.In.Any() + " refers to it"
	default:
		return "no Pod in " + report.In.Any() + " has an old value" + checked
	}
}
