package podreport

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// UnreadHint ends a sentence about a write that the ledger lacks.
const UnreadHint = " (if this takes more than a minute, run kubectl kick doctor)"

// SourceFacts is what the plugin has read about one source.
type SourceFacts struct {
	Kind v1alpha1.SourceKind
	// Forbidden is true if the user may not list the kind, and Missing if the source does not exist.
	Forbidden, Missing bool
	// Current is the version that the source has. HasTimestamp is false if its LastWrite is only the creation.
	Current      sourcerecord.SourceVersion
	HasTimestamp bool
	// Record is nil if the user can read none. LostKey is true if one of its keys seems to be gone from the source.
	Record  *sourcerecord.Record
	LostKey bool
	// Asked is true if the plugin has asked KICK's webhook. Answer is the version that KICK has read by its response, zero for none.
	Asked  bool
	Answer sourcerecord.SourceVersion
	// OnlyFromWebhook is true if the user may not read the source itself.
	OnlyFromWebhook bool
	// ReportedChange is the last change that a request or the webhook names.
	ReportedChange time.Time
	// Followed is true if a managed workload counts the changes of the source.
	Followed bool
	// KickReady is true if KICK runs, and KickSwitchedOn if it is installed and has replicas.
	KickReady, KickSwitchedOn bool
	// Awaited is the version that KICK has to have read, empty for the current one.
	Awaited string
	// ByValue is true if the plugin has compared the values. Immutable is known only then.
	ByValue, Immutable bool
}

// LastChange says when a source last changed, and how certain that is.
type LastChange struct {
	// ChangedAt is set if KICK saw the content change. Otherwise WrittenAt is the last write by an owner of the content, if known.
	ChangedAt, WrittenAt time.Time
	// Untimed is a change that KICK has reported and that has no timestamp, such as the removal of a key.
	Untimed time.Time
	// Outdated is true if the source was written after its record, and KICK is not going to read it.
	Outdated bool
	// MayBeCached is true if nothing rules out that a kubelet serves an immutable predecessor.
	MayBeCached bool
	// UnknownReason says why the last change may be later than known. AssumedReason says the same if waiting cannot resolve it.
	UnknownReason, AssumedReason string
	// UnreadReason says why KICK has yet to read the awaited version, and is empty if nothing waits for that.
	UnreadReason string
}

// LastChange combines the ledger and the metadata.
func (f SourceFacts) LastChange() LastChange {
	kind := string(f.Kind)
	switch {
	case f.Forbidden:
		return LastChange{UnknownReason: "you do not have permission to list " + kind + "s"}
	case f.Missing:
		return LastChange{}
	case f.OnlyFromWebhook && f.Answer.ResourceVersion == "":
		why := "you may not read the " + kind + ", and KICK does not answer or has not read it yet"
		return LastChange{UnknownReason: why, UnreadReason: why}
	}
	last := f.withTime(f.checkRead())
	if !f.ByValue {
		return last
	}
	// With the values, revocation.Decide settles the doubts about the time without KICK.
	last.UnknownReason = ""
	last.AssumedReason = ""
	if last.MayBeCached = f.Immutable && !f.hasCurrentRecord(last); last.MayBeCached {
		last.AssumedReason = "the " + kind + " is immutable, and only KICK can tell whether it has replaced one of the same name, " +
			"which a kubelet may still serve; if the name is new, wait with only --old-value-file and --state, " +
			"and otherwise use a new name"
	}
	return last
}

func (f SourceFacts) hasCurrentRecord(last LastChange) bool { return f.Record != nil && !last.Outdated }

// checkRead returns the doubts that remain because KICK has not read the current version.
func (f SourceFacts) checkRead() (last LastChange) {
	followed := f.Followed || f.Answer.ResourceVersion != ""
	managerRuns := f.Asked || f.KickReady
	read := sourcerecord.ReadInput{Current: f.Current, Recorded: f.Answer, Watched: followed && managerRuns && !f.ByValue}
	if f.Record != nil {
		read.Recorded = sourcerecord.SourceVersion{ResourceVersion: f.Record.ResourceVersion, LastWrite: f.Record.LastWrite}
	}
	if read.Watched { // Otherwise nobody is going to read the later writes, and the record is outdated.
		read.Awaited = f.Awaited
	}
	switch sourcerecord.CheckRead(read) {
	case sourcerecord.NeverRead:
		if f.Asked {
			last.AssumedReason = "only KICK can detect a removed key, and KICK did not respond: check that it is running and that you " +
				"have its restart role (kick-restart by default)"
		}
	case sourcerecord.NotWatched:
		last = f.afterOutdatedRecord(read.Recorded.LastWrite, followed && f.KickSwitchedOn)
	case sourcerecord.NotRecorded:
		last.UnknownReason = "KICK has not yet recorded the last write" + UnreadHint
	case sourcerecord.WriteRead:
	}
	if !f.ByValue {
		last.UnreadReason = last.UnknownReason
	}
	return last
}

// afterOutdatedRecord is for a source that was written after its record. expectedBack is true if KICK will read it once it runs again.
func (f SourceFacts) afterOutdatedRecord(recordedWrite time.Time, expectedBack bool) LastChange {
	kind := string(f.Kind)
	doubt := "the last write to the " + kind + " has no timestamp and may have removed a key"
	if f.LostKey {
		doubt = "a key seems to be gone from the " + kind + ", which leaves no timestamp"
	}
	switch {
	case f.Current.LastWrite.After(recordedWrite) && !f.LostKey:
		return LastChange{Outdated: true}
	case expectedBack:
		return LastChange{Outdated: true, UnknownReason: doubt + ", and KICK has to be running to tell"}
	default:
		return LastChange{Outdated: true, AssumedReason: doubt + ", and KICK is stopped or no longer tracks the " + kind}
	}
}

// withTime adds the time of the last change or write. A source without data has no timestamp, because no field manager owns content.
func (f SourceFacts) withTime(last LastChange) LastChange {
	recorded := f.hasCurrentRecord(last)
	knownEmpty := recorded && len(f.Record.Keys) == 0
	switch {
	case recorded && !f.Record.ChangedAt.Equal(f.Record.FirstReadAt):
		last.ChangedAt = f.Record.ChangedAt
	case f.ReportedChange.Truncate(time.Second).After(f.Current.LastWrite):
		last.ChangedAt = f.ReportedChange
		last.Untimed = f.ReportedChange
	case !f.HasTimestamp && !knownEmpty:
		last.UnknownReason = "the " + string(f.Kind) + " has no timestamp in managedFields; writing a key and restarting the Pods ends " +
			"this doubt, and if it has no data, so does a policy for the workload, for a user who may list KickLedgers"
	case recorded:
		last.WrittenAt = f.Record.ChangedAt
	default:
		last.WrittenAt = f.Current.LastWrite
	}
	return last
}
