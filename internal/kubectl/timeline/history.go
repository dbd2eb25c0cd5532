package timeline

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/report"
)

// EarliestStart moves the beginning of a timeline back until it includes every recorded restart and every open request, with their causes.
func EarliestStart(requests []v1alpha1.KickRequest, from time.Time) time.Time {
	for i := range requests {
		status := &requests[i].Status
		causes := pastCauses(status)
		if !status.Phase.Terminal() {
			causes = append(causes, status.Causes...)
		}
		for _, cause := range causes {
			from = timeutil.Earliest(from, cause.ChangedAt.Time)
		}
	}
	return from
}

func pastCauses(status *v1alpha1.KickRequestStatus) []v1alpha1.SourceChange {
	var causes []v1alpha1.SourceChange
	for i := range status.History {
		causes = append(causes, report.Causes(&status.History[i])...)
	}
	return causes
}

// addHistory adds the recorded restarts. They replace the restarts that events show, because an event can be late. The waits and ends
// that events show stay, because their messages say more.
func (l *Lane) addHistory(history []v1alpha1.RestartRecord, now time.Time) {
	if len(history) == 0 {
		return
	}
	// An event has the clock of KICK's node, which may be a little behind.
	first := history[len(history)-1].StartedAt.Add(-timestampTolerance)
	l.Items = slices.DeleteFunc(l.Items, func(item Item) bool {
		partOfRestart := item.Kind == Restart || item.Kind == Rollout
		return partOfRestart && item.From.After(first)
	})
	var items []Item
	for _, record := range slices.Backward(history) {
		items = slices.Concat(items, l.missingWait(&record), restartOf(&record, now), l.missingEnd(&record))
	}
	l.Items = append(l.Items, items...)
}

func restartOf(record *v1alpha1.RestartRecord, now time.Time) []Item {
	rollout := ongoingRollout(record.StartedAt.Time, now)
	if record.EndedAt != nil {
		rollout.To = &record.EndedAt.Time
		rollout.Ongoing = false
	}
	return []Item{{Kind: Restart, From: record.StartedAt.Time, Text: "restarting because of " + report.DescribeRestart(record)}, rollout}
}

// missingWait returns the part of a restart's wait whose events have expired.
func (l *Lane) missingWait(record *v1alpha1.RestartRecord) []Item {
	if record.Waited == nil {
		return nil
	}
	from := record.Waited.Since.Time
	to := record.StartedAt.Time
	if l.has(Wait, from) {
		return nil
	}
	for _, item := range l.Items {
		if item.Kind == Wait && item.From.After(from) {
			to = timeutil.Earliest(to, item.From)
		}
	}
	reasons := strings.Join(record.Waited.Reasons, ", ")
	return []Item{{Kind: Wait, From: from, To: &to, Text: reasons, reason: reasons}}
}

// missingEnd returns the end of a restart, unless the lane shows it.
func (l *Lane) missingEnd(record *v1alpha1.RestartRecord) []Item {
	kind := Failed
	if record.Result == v1alpha1.ReasonSucceeded || record.Result == v1alpha1.ResultSuperseded {
		kind = Done
	}
	if record.EndedAt == nil || l.has(kind, record.EndedAt.Time) {
		return nil
	}
	end := Item{Kind: kind, From: record.EndedAt.Time, Text: record.Result, reason: record.Result}
	switch {
	case record.Failure == "":
	case kind == Done:
		end.Text += " after a failure: " + record.Failure
	default:
		end.Text += ": " + record.Failure
	}
	return []Item{end}
}
