package scan

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// NotCheckedNotice says what no scan can see.
const NotCheckedNotice = "Not checked: programs that read a Secret or ConfigMap through the Kubernetes API " +
	"(unless an annotation declares it), image pull secrets, the nodePublishSecretRef of CSI volumes, " +
	"files written by Vault Agent, and consumers outside the cluster."

// statePhrases say in a sentence what a state means.
var statePhrases = map[State]string{
	Old: "has the old value", PossiblyOld: "may have the old value", Deleted: "uses a deleted Secret or ConfigMap",
	Unknown: "cannot be verified", Assumed: "is only assumed to be up to date",
}

// The limits of the text. JSON has none.
const maxRows, maxRowsPerSource, maxPods, maxListItems = 50, 10, 20, 10

// WriteTable writes a row for each source and consumer with stale Pods. A wide table has more columns, and no limit of rows.
func (r *Report) WriteTable(out io.Writer, wide bool) error {
	w := text.NewWriter(out)
	rows := [][]string{{"NAMESPACE", "SOURCE", "LAST", "WORKLOAD", "PODS", "STATE", "RESTARTED BY", "TIME", "WHY", "POD NAMES", "REMEDY"}}
	stale := map[string]bool{}
	unverifiedByReason := map[string][]string{}
	omitted := map[string]int{}
	for _, source := range r.Sources {
		for n, c := range source.Consumers {
			if !c.State.Stale() {
				why := "a workload " + statePhrases[c.State] + ", because " + c.Why
				unverifiedByReason[why] = append(unverifiedByReason[why], source.Entry()+" in "+source.Namespace)
				continue
			}
			for _, name := range c.Affected() {
				stale[source.Namespace+"/"+name] = true
			}
			full := n >= maxRowsPerSource || len(rows) > maxRows
			if full && !wide {
				omitted[source.Entry()]++
				continue
			}
			rows = append(rows, []string{
				source.Namespace, source.Entry(), source.Age(r.Now), c.Owner, fmt.Sprintf("%d/%d", len(c.Affected()), len(c.Pods)),
				string(c.State), c.Restart.short(),
				timestamp(source.Time()), c.Why, textutil.JoinShort(c.Affected()), cmp.Or(c.Restart.Remedy, "-"),
			})
		}
	}
	first := min(len(r.Namespace), 1)
	last := slices.Index(rows[0], "TIME")
	if wide {
		last = len(rows[0])
	}
	if len(rows) > 1 {
		w.Table(func(row func(...string)) {
			for _, cells := range rows {
				row(cells[first:last]...)
			}
		})
		var more []string
		for _, name := range slices.Sorted(maps.Keys(omitted)) {
			more = append(more, fmt.Sprintf("%d of %s", omitted[name], name))
		}
		w.List("Rows not shown (use -o wide to see them):", TruncateList(more))
		w.Line("")
	}
	w.Line("%s", r.summary(len(stale)))
	var unverified []string
	for _, why := range slices.Sorted(maps.Keys(unverifiedByReason)) {
		unverified = append(unverified, textutil.JoinShort(slices.Compact(unverifiedByReason[why]))+": "+why)
	}
	w.List("Not verified:", unverified)
	return r.writeEnd(w)
}

func (r *Report) summary(stale int) string {
	pods := textutil.Plural(r.Pods, "Pod", "Pods") + " in " + r.In.String()
	switch {
	case r.Pods == 0:
		return "Found no running Pod to check in " + r.In.Any() + "."
	case stale > 0:
		return fmt.Sprintf("Checked %s: %d may have an old value.", pods, stale)
	case !r.Verified():
		return "Checked " + pods + ", but the result is incomplete."
	default:
		return "Checked " + pods + ": every Secret and ConfigMap in use is up to date."
	}
}

// WriteDetails writes each source with all its consumers and their Pods.
func (r *Report) WriteDetails(out io.Writer) error {
	w := text.NewWriter(out)
	for _, source := range r.Sources {
		last := source.Age(r.Now)
		if at := source.Time(); !at.IsZero() {
			last += ", at " + timestamp(at)
		}
		w.Line("%s in %s: %s", source.Entry(), source.Namespace, last)
		if len(source.Consumers) == 0 {
			w.Line("  No running Pod uses this %s.", source.Kind)
		}
		for _, c := range source.Consumers[:min(len(source.Consumers), maxRows)] {
			w.Line("  %s", c.Message())
			for _, pod := range c.Pods[:min(len(c.Pods), maxPods)] {
				w.Line("    Pod %s, scheduled %s: %s: %s", pod.Name, timestamp(pod.ScheduledAt), pod.State, pod.Why)
			}
			if more := len(c.Pods) - maxPods; more > 0 {
				w.Line("    … and %d more; -o json shows all", more)
			}
		}
		if more := len(source.Consumers) - maxRows; more > 0 {
			w.Line("  … and %d more; -o json shows all", more)
		}
	}
	if len(r.Sources) == 0 {
		w.Line("No Secret or ConfigMap is in use.")
	}
	return r.writeEnd(w)
}

func (r *Report) writeEnd(w *text.Writer) error {
	w.List("Not seen:", r.ForbiddenReads)
	w.List("Warnings:", TruncateList(r.Warnings))
	w.List("Notes:", slices.Concat(r.Notes, r.Legend()))
	w.Line("\n%s\nNext: %s", NotCheckedNotice, r.Next)
	return w.Err()
}

// Legend says which of the times in the report are exact.
func (r *Report) Legend() (lines []string) {
	if slices.ContainsFunc(r.Sources, func(s Source) bool { return !s.ChangedAt.IsZero() }) {
		lines = append(lines, `A "changed" time is exact: KICK saw the data change`)
	}
	if slices.ContainsFunc(r.Sources, func(s Source) bool { return !s.WrittenAt.IsZero() }) {
		lines = append(lines, `A "written" time is the last write in managedFields: that write may not have changed a value, `+
			"and the removal of a key leaves no timestamp")
	}
	return lines
}

// TruncateList cuts a long list of lines.
func TruncateList(lines []string) []string {
	if len(lines) <= maxListItems {
		return lines
	}
	return append(slices.Clip(lines[:maxListItems]), fmt.Sprintf("… and %d more", len(lines)-maxListItems))
}

// Age says how long ago the source was changed or written.
func (s *Source) Age(now time.Time) string {
	ago := duration.HumanDuration(max(0, now.Sub(s.Time()))) + " ago"
	switch {
	case s.Missing:
		return "missing"
	case !s.ChangedAt.IsZero():
		return "changed " + ago
	case !s.WrittenAt.IsZero():
		return "written " + ago
	default:
		return "unknown"
	}
}

// Message gives the state of a consumer, and what follows from it.
func (c *Consumer) Message() string {
	switch {
	case len(c.Pods) == 0:
		return c.Owner + ": " + c.Why
	case c.State == UpToDate:
		return c.Owner + ": up to date" + CrashingSuffix(c.Crashing())
	}
	message := fmt.Sprintf("%s %s in %d of %s", c.Owner, statePhrases[c.State], len(c.Affected()),
		textutil.Plural(len(c.Pods), "Pod", "Pods"))
	if !c.State.Stale() {
		return message + ", because " + c.Why + CrashingSuffix(c.Crashing())
	}
	message += CrashingSuffix(c.Crashing())
	switch restart := c.Restart; {
	case restart.Automatic && restart.Freeze != "":
		return message + "; waiting for " + restart.Summary + ", because " + restart.Freeze
	case restart.Automatic:
		return message + "; waiting for " + restart.Summary
	case restart.Unknown:
		return message + "; " + restart.Summary
	case restart.Freeze != "":
		return message + "; nothing will restart it, because " + restart.Summary + " (" + restart.Freeze + ")"
	default:
		return message + "; nothing will restart it, because " + restart.Summary + "; to fix: " + restart.Remedy
	}
}

func (r Restart) short() string {
	if r.Automatic || r.Unknown {
		return r.Summary
	}
	return "nothing: " + r.Summary
}

func timestamp(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return at.Format(time.RFC3339Nano)
}
