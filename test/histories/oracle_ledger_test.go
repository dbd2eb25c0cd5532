package histories

import (
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	sources "github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// sourceRead is a read of a source by a manager.
type sourceRead struct {
	name            sourceref.Source
	by              *manager
	resourceVersion string
	// old is the manager's record before the read, or nil.
	old *sourcerecord.Record
	// written is the timestamp in managedFields. at is the actual time of the read, and clock is that time by the manager's clock. A manager
	// knows that the time is no earlier than the Date header of the response.
	written, at, clock time.Time
	// version is the content that was read, and previous the content that the manager knew before, -1 for none.
	version, previous int
	// maySeeCreation is true if the source was created within the last minute, and not written since that second. seesCreation is true if
	// that is so by any clock, and a policy is older than the source.
	maySeeCreation, seesCreation bool
	// oldest is the oldest content that the manager went on to read from the earlier versions.
	oldest *int
}

func sourceKey(name sourceref.Source) sources.Key {
	local, in := split(name.Name)
	return sources.Key{Namespace: in, Source: sourceref.Source{Kind: name.Kind, Name: local}}
}

// records returns the ledger as the API server stores it.
func (c *cluster) records() facts.Records {
	return must(ledger.Read(quietCtx, c, kickNamespace, ""))
}

// noteRead records that a manager reads a source. It ignores most other kinds.
func (o *oracle) noteRead(m *manager, at address) {
	if at.kind == "KickLedger" {
		clear(m.sourceReads) // The manager has lost a race and takes over the records of the winner.
	}
	name := sourceref.Source{Kind: v1alpha1.SourceKind(at.kind), Name: at.name}
	if o.c.sources[name] == nil {
		return
	}
	version := o.c.sourceVersions[o.c.objects[at].GetResourceVersion()]
	created := version.object.GetCreationTimestamp().Time
	s := sourceRead{
		name: name, by: m, resourceVersion: version.object.GetResourceVersion(), old: m.ledger.Get(sourceKey(name)),
		written: version.written, at: o.c.now, clock: latest(m.clock.Now(), o.c.second().Add(time.Microsecond)),
		version: version.content, previous: -1, oldest: new(version.content),
	}
	s.maySeeCreation = !s.written.After(created) && s.at.Sub(created) < time.Minute+tolerance
	older := func(p client.Object) bool { return p.GetCreationTimestamp().Time.Before(created) }
	certainlyRecent := s.at.Sub(s.written) < time.Minute-tolerance
	s.seesCreation = s.maySeeCreation && certainlyRecent && slices.ContainsFunc(m.cache.all("KickPolicy"), older)
	if s.old != nil {
		s.previous = o.c.sourceVersions[s.old.ResourceVersion].content
	}
	m.sourceReads[name] = s
	if s.previous < s.version {
		o.changeReads[name] = append(o.changeReads[name], s)
	}
}

// caughtUp reports whether the manager has also read content that was replaced before this read.
func (s sourceRead) caughtUp() bool { return *s.oldest < s.version }

// first reports whether this is the first read of the source.
func (s sourceRead) first() bool { return s.previous < 0 }

// readsOfChange returns, for each manager, the first read that showed a change.
func (o *oracle) readsOfChange(name sourceref.Source, change int) []sourceRead {
	var found []sourceRead
	for _, s := range o.changeReads[name] {
		if s.previous < change && change <= s.version {
			found = append(found, s)
		}
	}
	return found
}

// checkRecords checks the ledger records that a manager has made from its last reads.
func (o *oracle) checkRecords(m *manager, records facts.Records) {
	for _, name := range slices.SortedFunc(maps.Keys(m.sourceReads), byName) {
		s := m.sourceReads[name]
		if record := records.Get(sourceKey(name)); record != nil && record.ResourceVersion == s.resourceVersion {
			o.logf("%s: change %d of %s has the timestamp %s", m, o.c.sourceVersions[s.resourceVersion].content, name, record.ChangedAt.UTC().Format(clockFormat))
			o.checkTimestamp(s, record.ChangedAt)
		}
	}
	clear(m.sourceReads)
}

// checkTimestamp checks the recorded timestamp against the history. A timestamp may be too early only within the known limits.
func (o *oracle) checkTimestamp(s sourceRead, timestamp time.Time) {
	history := o.c.history[s.name]
	if s.first() {
		o.checkFirstReadTimestamp(s, history[s.version], timestamp)
		return
	}
	switch same := maps.Equal(history[s.previous].data, history[s.version].data); {
	case same && s.caughtUp():
	case same && !timestamp.Equal(s.old.ChangedAt):
		o.fail("I6: %s is the same, and its timestamp moves from %s to %s", s.name, s.old.ChangedAt, timestamp)
	case !same && !timestamp.After(s.old.ChangedAt):
		o.fail("I2: %s has changed, and its timestamp stays %s", s.name, timestamp)
	case !same:
		o.checkChangeTimestamp(s, history[s.version], timestamp)
	}
}

func (o *oracle) checkFirstReadTimestamp(s sourceRead, last change, timestamp time.Time) {
	switch early := last.at.Sub(timestamp); {
	case !timestamp.Equal(s.written):
		o.fail("I1: the first read of %s has the timestamp %s, and the API server says %s", s.name, timestamp, s.written)
	case early >= time.Second && !last.noTimestamp:
		o.fail("I1: the first read of %s has a timestamp %s before its change", s.name, early)
	}
}

func (o *oracle) checkChangeTimestamp(s sourceRead, last change, timestamp time.Time) {
	byServer := s.written.After(s.old.LastWrite)
	skipped := time.Duration(s.version-*s.oldest) * sourcerecord.Precision // Each change is later than the one before.
	ahead := timestamp.After(s.clock.Add(skipped)) && timestamp.After(s.old.LastChange().Add(skipped+sourcerecord.Precision))
	switch {
	case ahead && byServer && !timestamp.Before(s.written.Add(time.Second)), ahead && !byServer && !timestamp.Equal(s.written):
		o.fail("I6: a change of %s, written in the second %s and read at %s, has the timestamp %s", s.name, s.written, s.clock, timestamp)
	case timestamp.After(last.at.Truncate(time.Second)): // Later than any Pod that was scheduled before, which has whole seconds.
	case byServer && last.noTimestamp && !o.removesKey(s): // A key was added and removed again.
	default:
		o.fail("I2: the change of %s at %s has the timestamp %s (clock %s)", s.name, last.at, timestamp, s.clock)
	}
}

// removesKey reports whether a read lacks a key that the manager knew.
func (o *oracle) removesKey(s sourceRead) bool {
	history := o.c.history[s.name]
	return !s.first() && slices.ContainsFunc(slices.Collect(maps.Keys(history[s.previous].data)), func(key string) bool {
		return history[s.version].data[key] == ""
	})
}

// sourcesRecordedBefore reports whether all sources of a new workload are in the ledger, delivered, and older than the workload.
func (o *oracle) sourcesRecordedBefore(w *workload) bool {
	names := w.uses().sources()
	if len(o.c.managers) != 1 || o.c.managers[0].working {
		return false // Two leaders may deliver a change twice, and a stalled leader late.
	}
	for _, name := range names {
		// The manager may not know yet that a second leader has delivered a change.
		for _, records := range []facts.Records{o.c.records(), o.c.managers[0].ledger} {
			record := records.Get(sourceKey(name))
			if record == nil || record.Pending || o.c.sourceVersions[record.ResourceVersion].content != o.c.content(name).version ||
				record.LastChange().After(w.created) {
				return false
			}
		}
	}
	return len(names) > 0
}
