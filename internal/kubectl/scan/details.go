package scan

import (
	"io"
	"maps"
	"reflect"
	"slices"

	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// WriteDetails writes each source with its consumers and their Pods.
func (r *Report) WriteDetails(out io.Writer) error {
	w := text.NewWriter(out)
	r.writeOutages(w)
	for _, source := range r.Sources {
		last := source.Age(r.Now)
		if at := source.Time(); !at.IsZero() {
			last += ", at " + timestamp(at)
		}
		w.Line("%s in namespace %s: %s", source.Entry(), source.Namespace, last)
		if len(source.Consumers) == 0 {
			w.Line("  No running Pod uses this %s.", source.Kind)
		}
		writeConsumers(w, source.Consumers)
	}
	if len(r.Sources) == 0 {
		w.Line("No Secret or ConfigMap is in use.")
	}
	details := *r
	if len(r.Sources) > 0 && slices.Equal(r.Next, r.explainCommand()) { // The user has just run that command.
		details.Next = nil
	}
	return details.writeEnd(w, r.notChecked("explain"))
}

// writeConsumers gives each of a few Pods a line. Many Pods are counted by their result.
func writeConsumers(w *text.Writer, consumers []Consumer) {
	podsByResult := map[string][]string{}
	pods := 0
	for _, c := range consumers {
		pods += len(c.Pods)
		for _, pod := range c.Pods {
			result := c.label(pod.State) + "; " + pod.Why
			podsByResult[result] = append(podsByResult[result], pod.Name)
		}
	}
	if pods > maxPods {
		writeGroups(w, consumers)
		for _, result := range slices.Sorted(maps.Keys(podsByResult)) {
			names := podsByResult[result]
			w.Hanging("  ", textutil.Plural(len(names), "Pod", "Pods")+" ("+textutil.JoinFirst(1, names, 0)+"): "+result)
		}
		w.Line("  -o yaml lists every workload and Pod.")
		return
	}
	for _, c := range consumers {
		w.Hanging("  ", c.Message())
		for _, pod := range c.Pods {
			w.Line("    Pod %s, scheduled %s: %s: %s", pod.Name, timestamp(pod.ScheduledAt), c.label(pod.State), pod.Why)
		}
	}
}

// writeGroups describes one of the consumers that are alike and need nothing from the user, and only names the others.
func writeGroups(w *text.Writer, consumers []Consumer) {
	var firsts []Consumer
	others := map[string][]string{}
	for _, c := range consumers {
		if i := slices.IndexFunc(firsts[:min(len(firsts), maxRows)], c.isRoutineLike); i >= 0 {
			others[firsts[i].Owner] = append(others[firsts[i].Owner], c.Owner)
		} else {
			firsts = append(firsts, c)
		}
	}
	for _, c := range firsts[:min(len(firsts), maxRows)] {
		w.Hanging("  ", c.Message())
		if names := others[c.Owner]; len(names) > 0 {
			w.Line("    likewise: %s", textutil.JoinShort(names))
		}
	}
	if more := len(firsts) - maxRows; more > 0 {
		w.Line("  … and %d more", more)
	}
}

func (c *Consumer) isRoutineLike(other Consumer) bool {
	routine := c.State == UpToDate || c.Restart.Automatic
	alike := c.State == other.State && reflect.DeepEqual(c.Restart, other.Restart) && min(len(c.Pods), len(other.Pods)) > 0
	return routine && alike && len(c.Crashing())+len(other.Crashing()) == 0
}
