package helm

import (
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

const (
	// faultPatience is how long a record that cannot be read blocks a restart.
	faultPatience = 30 * time.Second
	// hookLag is how much later than the last write of a record the change by a hook can be dated. Both times are rounded.
	hookLag = 2 * time.Second
	// RetryAfter is the pause before another try to read such a record.
	RetryAfter = 10 * time.Second
)

// Question is a restart that may have to wait.
type Question struct {
	// Brings are the changes that the restart would deliver.
	Brings freshness.Changes
	// Deadline is how long Helm may leave a pending revision unwritten. After that the revision counts as failed.
	Deadline time.Duration
	Now      time.Time
}

// Hold is a wait for Helm.
type Hold struct {
	stored.Wait
	Message   string
	RecheckAt time.Time
}

// Hold returns nil if the release does not block the restart.
func (r Release) Hold(q Question) *Hold {
	needed := r.Needed(q)
	switch {
	case len(needed) == 0 && !r.Unseen:
		return nil
	case r.ByRequest:
		return r.Reported
	case !r.Supplied:
		return &Hold{Wait: stored.HelmInProgress, Message: "waiting until KICK has read the records of the Helm release " + r.String()}
	}
	if last := len(r.Revisions) - 1; r.running(last, q) && !r.applied(last) {
		end := r.Newest().WrittenAt.Add(q.Deadline)
		return &Hold{stored.HelmInProgress, fmt.Sprintf(
			"Helm is %s the release %s (revision %d) and has not applied its manifests yet, so the restart waits; if Helm hangs, KICK "+
				"treats the revision as failed at %s",
			activities[r.Newest().Status], r.ID, r.Newest().Number, end.UTC().Format(time.RFC3339)), end}
	}
	for _, source := range q.Brings.Newest() {
		if failed := r.rejected(source, q); failed != nil && !restartedByHand(q.Brings, failed.WrittenAt) {
			return &Hold{Wait: stored.ReleaseFailed, Message: r.rejection(source, failed)}
		}
	}
	return r.unreadable(needed, q.Now)
}

// Needed returns the part of Revisions whose records the answer depends on. It is empty unless Helm is at work, or a change may come
// from a revision that failed. It begins with the last success before those, which has the templates to compare with.
func (r Release) Needed(q Question) []Revision {
	for i := range r.Revisions {
		if !r.running(i, q) && !r.suspect(i, q) {
			continue
		}
		for i > 0 && !r.Revisions[i].succeeded() {
			i--
		}
		return r.Revisions[i:]
	}
	return nil
}

// running reports whether Helm is at work on a revision.
func (r Release) running(i int, q Question) bool {
	return i == len(r.Revisions)-1 && r.Revisions[i].Pending() && q.Now.Before(r.Revisions[i].WrittenAt.Add(q.Deadline))
}

// suspect reports whether a revision has not succeeded, and may have made one of the changes.
func (r Release) suspect(i int, q Question) bool {
	if r.Revisions[i].succeeded() {
		return false
	}
	for source, at := range q.Brings {
		afterStart := !at.Before(r.Revisions[i].CreatedAt) || r.pruned(at)
		if source.Kind != v1alpha1.Manual && afterStart && !at.After(r.end(i, q)) {
			return true
		}
	}
	return false
}

// end is the latest time that a change by a revision can have.
func (r Release) end(i int, q Question) time.Time {
	end := r.Revisions[i].WrittenAt
	if r.Revisions[i].Pending() {
		end = end.Add(q.Deadline)
	}
	if i+1 < len(r.Revisions) {
		end = instant.Earliest(end, r.Revisions[i+1].CreatedAt)
	}
	return end.Add(time.Second)
}

// pruned reports whether Helm has deleted a revision that may have run at this time.
func (r Release) pruned(at time.Time) bool {
	previous := 0
	for _, revision := range r.Revisions {
		if revision.CreatedAt.After(at) {
			return revision.Number > previous+1
		}
		previous = revision.Number
	}
	return false
}

// record returns the answers of a revision. One that cannot be read blocks nothing: it counts as applied, and names no source.
func (r Release) record(i int) *Record {
	if record := r.Revisions[i].Record; record != nil && record.Fault == "" {
		return record
	}
	return &Record{Progress: Applied}
}

// begun reports whether Helm got as far as the manifests of a revision.
func (r Release) begun(i int) bool {
	if progress := r.record(i).Progress; progress != Unsure {
		return progress != BeforeManifests
	}
	start := r.Revisions[i].CreatedAt
	if i > 0 && r.Revisions[i-1].WrittenAt.Equal(start) { // A write in that second may be from the revision before.
		start = start.Add(time.Second)
	}
	return !instant.Latest(r.WorkloadApplied, r.OthersApplied).Before(start)
}

// applied reports whether the workload has the template of a revision, and no hook is left that should precede its Pods. A hook that
// waits for the restart counts too, because Helm would never get further.
func (r Release) applied(i int) bool {
	revision, record := r.Revisions[i], r.record(i)
	awaited := record.AwaitsKICK && revision.Pending()
	switch {
	case revision.succeeded(), record.Progress == Applied, awaited:
		return true
	case !r.begun(i):
		return false
	default:
		return !r.WorkloadApplied.Before(revision.CreatedAt) || r.keepsTemplate(i)
	}
}

// keepsTemplate reports whether a revision has the Pod template that Helm last gave the workload. Helm may then never write it.
func (r Release) keepsTemplate(i int) bool {
	for before, revision := range slices.Backward(r.Revisions[:i]) {
		if revision.succeeded() || !r.WorkloadApplied.Before(revision.CreatedAt) {
			templates := r.record(before).Templates
			return templates == nil || templates[r.Workload] == r.record(i).Templates[r.Workload]
		}
	}
	return false
}

// rejected returns the failed revision that has made the change of a source, or nil if there is none or the change has gone out since.
// A change goes out with the next revision that is applied, unless that one passes it by.
func (r Release) rejected(source deps.Source, q Question) (failed *Revision) {
	at, object := q.Brings[source], Object{r.Workload.Namespace, string(source.Kind), source.Name}
	pruned, passedBy := r.pruned(at), false
	for i, revision := range slices.Backward(r.Revisions) {
		started := !at.Before(revision.CreatedAt)
		prunedSince := pruned && started
		if prunedSince || at.After(r.end(i, q)) {
			break
		}
		switch {
		case !r.applied(i), !started && r.mayYetWrite(i, object, q):
		case r.passesBy(i, object):
			passedBy = true
		case !passedBy || revision.succeeded():
			return nil
		}
		if !revision.succeeded() && r.wrote(i, object, at) {
			if failed = &r.Revisions[i]; started {
				break
			}
		}
	}
	return failed
}

// passesBy reports whether a revision neither writes a source nor brings new code for it. A rollback leaves what hooks have written,
// and so does an upgrade with --no-hooks.
func (r Release) passesBy(i int, source Object) bool {
	oldCode := r.record(i).Rollback || r.repeatsSuccess(i)
	return oldCode && !r.record(i).names(source)
}

// repeatsSuccess reports whether a revision has the Pod template of the last one that succeeded.
func (r Release) repeatsSuccess(i int) bool {
	template, known := r.record(i).Templates[r.Workload]
	for before, revision := range slices.Backward(r.Revisions[:i]) {
		if revision.succeeded() {
			return known && template == r.record(before).Templates[r.Workload]
		}
	}
	return false
}

// mayYetWrite reports whether a running revision has a source among its manifests, and nothing proves that Helm has come past it. Helm
// writes sources before workloads.
func (r Release) mayYetWrite(i int, source Object, q Question) bool {
	record := r.record(i)
	past := record.Progress == Applied || record.AwaitsKICK || !r.WorkloadApplied.Before(r.Revisions[i].CreatedAt)
	return r.running(i, q) && slices.Contains(record.Sources, source) && !past
}

// wrote reports whether a revision has given a source the content that dates from a time before its end. An earlier date counts if the
// revision of that time is pruned: a hook that writes the same content again makes no new change.
func (r Release) wrote(i int, source Object, at time.Time) bool {
	revision, record := r.Revisions[i], r.record(i)
	started := !at.Before(revision.CreatedAt)
	if slices.Contains(record.HookSources, source) {
		afterStart := started || r.pruned(at)
		return afterStart && !at.After(revision.WrittenAt.Add(hookLag))
	}
	return started && slices.Contains(record.Sources, source) && r.begun(i)
}

// restartedByHand reports whether a person has asked for the restart since a failure.
func restartedByHand(brings freshness.Changes, since time.Time) bool {
	for source, at := range brings {
		if source.Kind == v1alpha1.Manual && !at.Before(since) {
			return true
		}
	}
	return false
}

func (r Release) rejection(source deps.Source, failed *Revision) string {
	outcome := "failed"
	if failed.Pending() {
		outcome = "was never finished"
	}
	return fmt.Sprintf("the change to %s %s is part of revision %d of the Helm release %s, which %s; a restart would run the old code "+
		"with the new settings, so KICK waits; upgrade the release again, restore the %s, or run kubectl kick restart",
		source.Kind, source.Name, failed.Number, r.ID, outcome, source.Kind)
}

// unreadable waits a short while for a record that cannot be read, since the fault may pass.
func (r Release) unreadable(needed []Revision, now time.Time) *Hold {
	for _, revision := range slices.Backward(needed) {
		if revision.Record == nil || revision.Record.Fault == "" {
			continue
		}
		if end := revision.Record.FaultSince.Add(faultPatience); now.Before(end) {
			return &Hold{stored.HelmInProgress, fmt.Sprintf(
				"KICK cannot read the record of revision %d of the Helm release %s: %s; the restart waits for that revision until %s",
				revision.Number, r.ID, revision.Record.Fault, end.UTC().Format(time.RFC3339)), instant.Earliest(end, now.Add(RetryAfter))}
		}
	}
	return nil
}
