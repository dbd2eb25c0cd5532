package explain

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
	"github.com/kick-dev/kick/internal/report"
)

// WriteText writes the answer, and then the evidence for it.
func (r Report) WriteText(out io.Writer) error {
	w := text.NewWriter(out)
	w.Line("State:  %s in namespace %s %s", r.Workload, r.Namespace, r.Answer.State)
	w.Line("Why:    %s", r.Answer.Why)
	w.Line("To do:  %s\n", strings.ReplaceAll(r.Answer.ToDo, "WORKLOAD", r.Workload+" -n "+r.Namespace))
	w.Table(func(row func(cells ...string)) {
		if len(r.Policies) > 0 {
			row("Policies:", strings.Join(r.Policies, ", ")+policyModeSuffixes[r.PolicyMode])
		}
		if r.Request != nil {
			row("KickRequest:", r.requestLine())
		}
		if r.rolloutProgress == "" || !quotes(r.Answer.Why, r.rolloutProgress) {
			row("Rollout:", r.Rollout)
		}
		if r.Result.Outcome == Undecided && r.Decision.Action != ActionNothing && !quotes(r.Result.Text, r.Answer.Why) {
			row("Pods:", r.Result.Text)
		}
	})
	w.List("Warnings", slices.DeleteFunc(slices.Clone(r.Warnings), func(warning string) bool { return warning == r.Answer.Why }))
	w.List("Not seen", r.ForbiddenReads)
	r.writeSources(w)
	r.writeEvidence(w)
	w.List("Checks before a restart", r.checks())
	r.writeHistory(w)
	return w.Err()
}

// quotes reports whether one text of a report includes another, whatever their wording. It only keeps the layout from showing a text twice.
func quotes(whole, part string) bool { return strings.Contains(whole, part) }

var policyModeSuffixes = map[string]string{"Suspended": "; restarts are suspended", "DryRun": " (dry run)"}

// requestLine adds the stored message only if the plugin has no result of its own.
func (r Report) requestLine() string {
	state := slices.Compact([]string{r.Request.Phase, cmp.Or(r.Request.Reason, "not processed yet")})
	line := r.Request.Name + " (" + strings.Join(state, ", ") + ")"
	if r.Decision.Action == ActionUnknown && r.Request.Message != "" {
		line += ": " + r.Request.Message
	}
	return line
}

func (r Report) writeHistory(w *text.Writer) {
	if len(r.History) == 0 {
		return
	}
	w.Line("\nLast restarts")
	w.Table(func(row func(cells ...string)) {
		row("  STARTED", "TOOK", "RESULT", "BECAUSE OF")
		for _, record := range r.History {
			took := "-"
			result := "running"
			if record.EndedAt != nil {
				took = text.Duration(record.EndedAt.Sub(record.StartedAt.Time).Round(time.Second))
				result = record.Result
			}
			row("  "+record.StartedAt.UTC().Format(time.RFC3339), took, result, report.DescribeRestart(&record))
			if record.Failure != "" {
				row("", "", "", "failed: "+record.Failure)
			}
		}
	})
}

var followedColumn = map[SourceStatus]string{
	Followed: "yes", Ignored: "no", NotCovered: "no", Missing: "-", NeverRead: "not yet", NewerVersionUnread: "yes", Forbidden: "?",
}

func (r Report) writeSources(w *text.Writer) {
	sources := slices.DeleteFunc(slices.Clone(r.Sources), func(source Source) bool { return source.OfServiceAccount })
	if len(sources) == 0 {
		return
	}
	w.Line("\nSources")
	w.Table(func(row func(cells ...string)) {
		row("  NAME", "CHANGED", "FOLLOWED", "READ BY", "KEYS", "NOTE")
		for _, source := range sources {
			changed := "-"
			keys := "all"
			if source.ChangedAt != nil {
				changed = formatTime(*source.ChangedAt)
			}
			if len(source.Keys) > 0 {
				keys = strings.Join(source.Keys, ",")
			}
			note := source.Detail
			if source.GeneratedBy != "" {
				note = textutil.JoinParts(note, "controlled by "+source.GeneratedBy)
			}
			if note == "" && source.Writers != "" {
				note = "written by " + source.Writers
			}
			row("  "+source.DisplayName(), changed, followedColumn[source.Status], strings.Join(source.ReadBy, ", "), keys, note)
		}
	})
}

func (r Report) writeEvidence(w *text.Writer) {
	if len(r.Evidence) == 0 {
		return
	}
	w.Line("\nEvidence")
	for _, evidence := range r.Evidence {
		name := sourceref.Parse(evidence.Source).DisplayName()
		lastWriteUnread := func(source Source) bool { return source.Name == evidence.Source && source.Status == NewerVersionUnread }
		if slices.ContainsFunc(r.Sources, lastWriteUnread) {
			name += ", without the last write, which KICK has not read"
		}
		w.Line("  %s: %s", name, evidence.Text)
		for _, line := range evidence.Lines {
			w.Line("    %s", line)
		}
	}
}

// checks lists the checks of the gate. Those that simply pass share the last line.
func (r Report) checks() (lines []string) {
	var passed []string
	for _, check := range r.Gate {
		switch {
		case check.Passed && check.ShowDetail:
			lines = append(lines, check.Name+": "+check.Detail)
		case check.Passed:
			passed = append(passed, check.Name)
		case quotes(r.Answer.Why, check.Detail):
			lines = append(lines, fmt.Sprintf("blocked by %s (%s): see above", check.Name, check.Reason))
		default:
			detail := withEnd(check.Detail, cmp.Or(check.bypassAt, check.timerEndsAt))
			lines = append(lines, fmt.Sprintf("blocked by %s (%s): %s", check.Name, check.Reason, detail))
		}
	}
	if len(passed) > 0 && r.Decision.Action != ActionUnknown {
		lines = append(lines, "not blocked by: "+strings.Join(passed, ", "))
	}
	return lines
}

// withEnd adds the end of a wait, which may be empty, to a message.
func withEnd(message, endsAt string) string {
	if endsAt == "" {
		return message
	}
	return message + " (this wait ends at " + endsAt + ")"
}
