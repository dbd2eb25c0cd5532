package wait

import (
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// sourceProgress classifies the results of one scan for a source.
type sourceProgress struct {
	// pods counts the Pods that use the source, and affected the Pods that may have an old value.
	pods, affected int
	// failures end the wait at once.
	failures []string
	// pending says what the wait is for, starting with what needs an action by the user. unread names the copies whose last write KICK has
	// not read yet.
	pending, unread []string
	// overrideHints name the commands that bypass a freeze.
	overrideHints []string
	// withoutTimestamp names the copies that have no timestamp, so that no wait can verify them.
	withoutTimestamp []string
	// unverified says what is treated as up to date without a proof.
	unverified []string
	// notCompared names the namespaces in which the source may have been reverted before the wait began.
	notCompared []string
}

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
		p.addRotation(&source, query)
		for _, consumer := range source.Consumers {
			p.count(&consumer, notReplaced)
			line := prefix + consumer.Message()
			switch {
			case consumer.State == scan.UpToDate:
			case consumer.State == scan.Unknown && source.Rotation.Unread != "":
			case consumer.State == scan.Assumed:
				p.unverified = append(p.unverified, line)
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
				p.unverified = append(p.unverified, prefix+line)
			}
		}
	}
	p.pending = slices.Concat(unchangedLines(report, query, unchanged), p.pending, automatic)
	p.unverified = append(p.unverified, report.Warnings...)
	return p
}

// count adds the Pods of a consumer. While a copy still has the old value, every Pod that has read the copy has the old value too.
func (p *sourceProgress) count(consumer *scan.Consumer, notReplaced bool) {
	for _, pod := range consumer.Pods {
		p.pods++
		hasRead := !pod.Unaffected && !pod.ScheduledAt.IsZero()
		hasUnchangedValue := notReplaced && hasRead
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
		p.failures = append(p.failures, selection.InvalidKeyMessage(source))
	case source.Time().IsZero():
		if len(source.Consumers) > 0 || !since.IsZero() {
			p.withoutTimestamp = append(p.withoutTimestamp, name+" has no timestamp in managedFields, and KICK has not seen it change")
		}
	case !failsOnRevert(query):
	case rotation.State == sourcerecord.RolledBack:
		p.failures = append(p.failures, fmt.Sprintf("%s went back to an earlier value at %s: do not revoke that value, because it is in "+
			"use again. %s", subject, text.UTC(rotation.At), revertHint(query)))
	case rotation.State == sourcerecord.RevertedEarlier:
		p.unverified = append(p.unverified, fmt.Sprintf("%s went back to an earlier value at %s: do not revoke that value; "+
			"if you are rotating other keys, name them with --key, or set --changed-since", subject, text.UTC(rotation.At)))
	case rotation.State == sourcerecord.VersionsUnread:
		p.unverified = append(p.unverified, "KICK has not seen every write to "+name+", for example because KICK was down, so a rollback "+
			"cannot be ruled out: write a value that it has never had, and wait with a new --changed-since before you revoke anything")
	case rotation.State == sourcerecord.HistoryIncomplete:
		line := "KICK's record of " + subject + " lacks some of its values, so a rollback cannot be ruled out: check the value"
		if len(rotation.Keys) > 0 && len(query.Rotation.Keys) == 0 {
			line += ", or name the rotated keys with --key"
		}
		p.unverified = append(p.unverified, line)
	case !rotation.Compared, rotation.Interrupted, source.ChangedAt.IsZero():
		p.notCompared = append(p.notCompared, source.Namespace)
	}
}

func revertHint(query scan.Query) string {
	switch {
	case !query.Rotation.Since.IsZero():
		return "For the next attempt, take a new time for --changed-since."
	case len(query.Rotation.Keys) > 0:
		return "If the return is intended, set --changed-since to a time just before the return."
	default:
		return "If the return is intended, name the rotated keys with --key, or set --changed-since to a time just before the return."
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
	counts := fmt.Sprintf("%s: %d of %s may have an old value",
		query.Source.DisplayName(), p.affected, textutil.Plural(p.pods, "Pod", "Pods"))
	return slices.Concat([]string{counts}, scan.TruncateList(slices.Concat(p.pending, p.unread)), p.overrideHints)
}

// printSummary prints the result of a finished wait, and the evidence for it.
func (p *sourceProgress) printSummary(out session.Console, report *scan.Report, query scan.Query, strict bool) error {
	name := query.Source.DisplayName()
	switch {
	case len(p.withoutTimestamp) > 0:
		return listError("cannot check which Pods have an old value of "+name, p.withoutTimestamp)
	case strict && len(p.unverified) > 0:
		return listError("some Pods may have an old value of "+name, p.unverified)
	}
	var copies []string
	for _, source := range report.Sources {
		line := fmt.Sprintf("%s in namespace %s: %s", name, source.Namespace, source.Age(report.Now))
		sawChange := !source.ChangedAt.IsZero() && !query.Rotation.Since.IsZero()
		if rotation := source.Rotation; sawChange && rotation.Compared && len(rotation.Keys) > 0 {
			line += ", in " + selection.KeyList(rotation.Keys)
		}
		copies = append(copies, line)
	}
	notes := slices.Concat(report.Legend(), report.Notes, []string{report.NotChecked("wait")})
	if query.Rotation.Since.IsZero() {
		notes = append(notes, "If the value is synced from elsewhere, add --changed-since: until the sync, the Pods look up to date.")
	}
	slices.Sort(p.notCompared)
	if len(p.notCompared) > 0 {
		notes = append(notes, fmt.Sprintf("KICK has not watched %s in %s all the time, so an earlier rollback cannot be ruled out: "+
			"check that it has the new value before you revoke the old one.", name, connection.Namespaces{Names: p.notCompared}))
	}
	for _, line := range slices.Concat(scan.TruncateList(copies), notes, scan.TruncateList(p.unverified)) {
		out.PrintLine("%s", line)
	}
	switch {
	case len(p.unverified) > 0:
		out.PrintLine("%s: nothing is left to wait for, but some Pods could not be verified; --strict makes this an error", name)
	case p.pods == 0:
		out.PrintLine("%s: nothing to wait for: no running Pod in %s refers to it", name, report.In.Any())
	default:
		out.PrintLine("%s: no Pod in %s has an old value (%s checked)", name, report.In.Any(), textutil.Plural(p.pods, "Pod", "Pods"))
	}
	return nil
}
