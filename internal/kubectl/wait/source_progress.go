package wait

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// sourceProgress classifies the results of one scan for a source.
type sourceProgress struct {
	// pods counts the Pods that were checked, affected those that may have an old value, and unaffected those that read other keys.
	pods, affected, unaffected int
	// failure ends the wait at once, if it has reasons.
	failure failure
	// pending says what the wait is for, starting with what needs an action by the user. unread names the copies whose last write KICK has
	// not read yet.
	pending, unread []string
	// overrideHints name the commands that bypass a freeze.
	overrideHints []string
	// withoutTimestamp names the copies that have no timestamp, so that no wait can verify them.
	withoutTimestamp []string
	// caveats say which Pods are treated as up to date without a proof. valueCaveats say why a copy may have an old value, which the
	// expected values would settle.
	caveats, valueCaveats []string
	// reverted is true if one of those is a return to an earlier value. searched is true if the wait looks for an old value.
	reverted, searched bool
}

// expectHint is the way out of every doubt about which value a source has.
const expectHint = "To check the value itself, add --expect KEY=FILE."

// fail adds a reason. A rollback outweighs other results.
func (p *sourceProgress) fail(result Result, reason string) {
	if p.failure.result != RolledBack {
		p.failure.result = result
	}
	p.failure.reasons = append(p.failure.reasons, reason)
}

func (p *sourceProgress) allCaveats() []string { return slices.Concat(p.valueCaveats, p.caveats) }

func progressOf(report *scan.Report, query scan.Query, strict bool) (p sourceProgress) {
	var automatic, unchanged []string
	for _, source := range report.Sources {
		prefix := ""
		if report.Namespace == "" {
			prefix = source.Namespace + ": "
		}
		notReplaced := source.Rotation.State == sourcerecord.NotReplaced
		if notReplaced {
			unchanged = append(unchanged, source.Namespace)
		}
		if len(query.Expected) == 0 {
			p.addRotation(&source, query)
		} else if !p.addContents(&source, query.Expected) {
			notReplaced = true
		}
		for _, consumer := range source.Consumers {
			p.count(&consumer, notReplaced)
			line := prefix + consumer.Message()
			switch {
			case consumer.State == scan.UpToDate:
			case consumer.State == scan.Unknown && source.Rotation.Unread != "":
			case consumer.State == scan.Assumed:
				p.caveats = append(p.caveats, line)
			case consumer.Restart.Automatic:
				automatic = append(automatic, line)
			default:
				p.pending = append(p.pending, line)
			}
			if advice := consumer.Restart.EmergencyAdvice; advice != "" && !slices.Contains(p.overrideHints, advice) {
				p.overrideHints = append(p.overrideHints, advice)
			}
		}
		for _, line := range source.Rotation.Unfinished {
			if strict {
				automatic = append(automatic, prefix+line)
			} else {
				p.caveats = append(p.caveats, prefix+line)
			}
		}
	}
	p.pending = slices.Concat(unchangedLines(report, query, unchanged), p.pending, automatic)
	p.caveats = append(p.caveats, report.Warnings...)
	if report.UnusedCopiesUnseen {
		p.valueCaveats = append(p.valueCaveats, scan.UnusedCopiesNote(query.Source)+": choose the namespaces with --namespaces")
	}
	return p
}

// count adds the Pods of a consumer. While a copy still has the old value, every Pod that has read the copy has the old value too.
func (p *sourceProgress) count(consumer *scan.Consumer, notReplaced bool) {
	for _, pod := range consumer.Pods {
		if pod.Unaffected {
			p.unaffected++
			continue
		}
		p.pods++
		hasUnchangedValue := notReplaced && !pod.ScheduledAt.IsZero()
		if pod.State != scan.UpToDate || hasUnchangedValue {
			p.affected++
		}
	}
}

// addRotation classifies what is known about the contents of one copy.
func (p *sourceProgress) addRotation(source *scan.Source, query scan.Query) {
	rotation := source.Rotation
	since := query.Rotation.Since
	name := source.Entry() + " in namespace " + source.Namespace
	subject := name
	if len(rotation.Keys) > 0 {
		subject = selection.KeyList(rotation.Keys) + " of " + name
	}
	switch {
	case source.Missing:
	case rotation.Unread != "":
		p.unread = append(p.unread, name+" cannot be verified yet, because "+rotation.Unread)
	case selection.InvalidKeyMessage(source) != "":
		p.fail(Mismatch, selection.InvalidKeyMessage(source))
	case source.Time().IsZero():
		line := name + " has no timestamp in managedFields, and KICK has not seen it change"
		if len(source.Consumers) > 0 || !since.IsZero() {
			p.withoutTimestamp = append(p.withoutTimestamp, line)
		} else {
			p.valueCaveats = append(p.valueCaveats, line)
		}
	case failsOnRevert(query) && rotation.State == sourcerecord.RolledBack:
		p.fail(RolledBack, fmt.Sprintf("%s went back to an earlier value at %s: do not revoke that value, because it is in use again. %s",
			subject, text.UTC(rotation.At), expectHint))
	case failsOnRevert(query) && rotation.State == sourcerecord.RevertedEarlier:
		p.reverted = true
		p.valueCaveats = append(p.valueCaveats,
			fmt.Sprintf("%s went back to an earlier value at %s: do not revoke that value", subject, text.UTC(rotation.At)))
	case failsOnRevert(query) && historyGap(source) != "":
		p.valueCaveats = append(p.valueCaveats, name+": "+historyGap(source)+", so a rollback cannot be ruled out")
	case source.TimestampDoubt != "":
		p.valueCaveats = append(p.valueCaveats, name+" may have changed later than its timestamps show: "+source.TimestampDoubt)
	}
}

// historyGap says why KICK's record does not show that the value of a copy is new, and is empty if it does.
func historyGap(source *scan.Source) string {
	switch rotation := source.Rotation; {
	case rotation.State == sourcerecord.NotReplaced:
		return ""
	case rotation.State == sourcerecord.VersionsUnread:
		return "KICK has not seen every write"
	case rotation.State == sourcerecord.HistoryIncomplete:
		return "KICK's record lacks some of its values"
	case source.ChangedAt.IsZero():
		return "KICK has not seen its last write change a value"
	case rotation.State == sourcerecord.FirstReadTooLate:
		return "KICK's record begins too late"
	case !rotation.Compared:
		return "KICK has not read its last write"
	default:
		return ""
	}
}

// unchangedLines names the namespaces whose copies still have the old values.
func unchangedLines(report *scan.Report, query scan.Query, namespaces []string) []string {
	if len(namespaces) == 0 {
		return nil
	}
	slices.Sort(namespaces)
	line := fmt.Sprintf("not changed since %s in %s: %s",
		text.UTC(query.Rotation.Since), textutil.Plural(len(namespaces), "namespace", "namespaces"), textutil.JoinFirst(20, namespaces, 0))
	if keys := query.Rotation.Keys; len(keys) > 0 {
		line += " (waiting for " + selection.KeyList(keys) + ")"
	}
	if len(query.In.Names) > 0 || len(report.Sources) == 1 {
		return []string{line}
	}
	return []string{line, "if " + query.Source.DisplayName() + " is unrelated in some of these namespaces, " +
		"choose the right ones with --namespaces a,b or --namespace-selector LABELS"}
}

func (p *sourceProgress) done() bool {
	return len(p.pending)+len(p.unread) == 0 || len(p.withoutTimestamp) > 0
}

// lines says what the wait is for.
func (p *sourceProgress) lines(query scan.Query) []string {
	lines := slices.Concat(scan.TruncateList(slices.Concat(p.pending, p.unread)), p.overrideHints)
	if query.Source.Name == "" {
		return lines
	}
	counts := fmt.Sprintf("%s: %d of %s may have an old value",
		query.Source.DisplayName(), p.affected, textutil.Plural(p.pods, "Pod", "Pods"))
	return slices.Insert(lines, 0, counts)
}
