package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// sourceWait waits until the old values are gone from a source, from its copies in other namespaces, and from every Pod.
type sourceWait struct {
	*session.Session
	// query names no source if the wait is only for oldValue, which is nil without that flag.
	query    scan.Query
	oldValue *oldValueCheck
	strict   bool
	sleep    func(context.Context, time.Duration) bool
	// rotated holds, by namespace, each copy as it was last seen with the new values.
	rotated map[string]scan.Source
	awaited awaitedWrites
	// lastLines are the lines of the last scan, nil before the first.
	lastLines    []string
	last         scans
	caveats      []string
	scanDuration time.Duration
}

// scans are the results of one round: for the source, and for the old value. If the wait is for one of them, both are that result.
type scans struct{ source, search *scan.Report }

// ForSource waits until no Pod has an old value of the Secret or ConfigMap that the query names, in the query's namespaces. With an old
// value in the options, the query need not name a source.
func ForSource(ctx context.Context, s *session.Session, query scan.Query, options Options) error {
	query.BeforeRevocation = true
	query.Expected = options.Expected
	query.Rotation = sourcerecord.Rotation{Keys: options.Keys, Since: options.Since.Truncate(time.Second), WaitStartedAt: options.StartedAt}
	w := &sourceWait{
		Session: s, query: query, strict: options.Strict || len(options.Expected) > 0, sleep: options.sleep,
		rotated: map[string]scan.Source{},
	}
	if options.OldValue != nil {
		w.oldValue = &oldValueCheck{scan.Query{In: query.In, OldValue: options.OldValue}}
	}
	err := w.run(ctx)
	if options.OnOutcome == nil {
		return err
	}
	if w.last.source != nil {
		w.last.source.OldValue = w.last.search.OldValue
	}
	return errors.Join(err, options.OnOutcome(outcomeOf(err, w.caveats, w.last.source)))
}

func (w *sourceWait) run(ctx context.Context) error {
	// The first scan is not retried, so that a wrong address fails at once.
	for found, err := w.scan(ctx); ctx.Err() == nil; found, err = session.RetryWhileUnavailable(ctx, w.Console, w.scan) {
		if err != nil {
			return err
		}
		progress := w.progressOf(found)
		w.last = found
		w.caveats = progress.allCaveats()
		if repeat := w.awaitsKick() && w.awaited.update(found.source, &progress); repeat {
			continue
		}
		if w.awaitsKick() {
			for _, line := range w.unverifiedWrites(found.source) {
				progress.fail(CannotVerify, line)
			}
		}
		if len(progress.failure.reasons) > 0 {
			return progress.failure
		}
		if progress.done() {
			return progress.printSummary(w.Console, found.source, w.query, w.strict)
		}
		w.printNewLines(progress.lines(w.query))
		w.sleep(ctx, max(session.PollInterval, 3*w.scanDuration)) // A slow scan is repeated less often.
	}
	stopped := failure{Interrupted, session.StopReason(ctx) + " waiting for " + subjectOf(w.query), w.lastLines}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		stopped.result = TimedOut
	}
	return stopped
}

// awaitsKick reports whether the result rests on KICK's record of the source.
func (w *sourceWait) awaitsKick() bool {
	return w.query.Source.Name != "" && len(w.query.Expected) == 0
}

// progressOf classifies one round.
func (w *sourceWait) progressOf(found scans) (progress sourceProgress) {
	if w.query.Source.Name != "" {
		progress = progressOf(found.source, w.query, w.strict)
		progress.addLostValues(w.last.source, found.source, w.query.Expected)
		switch missing := selection.CheckExists(w.query, found.source); {
		case missing == nil:
		case w.lastLines == nil:
			progress.failure = failure{result: Mismatch, reasons: []string{missing.Error()}}
		case progress.pods > 0, !w.query.Rotation.Since.IsZero(), !w.awaitsKick(): // It may be recreated, as by kubectl replace --force.
			progress.pending = append(progress.pending, missing.Error())
		}
	}
	if w.oldValue != nil {
		progress.addOldValue(found.search, w.query.Source)
	}
	return progress
}

// scan reads the named source last, so that a rollback during a long search is seen.
func (w *sourceWait) scan(ctx context.Context) (found scans, err error) {
	defer func(startedAt time.Time) { w.scanDuration = time.Since(startedAt) }(time.Now())
	if w.oldValue != nil {
		if found.search, err = w.oldValue.run(ctx, w.Cluster); err != nil || w.query.Source.Name == "" {
			return scans{found.search, found.search}, err
		}
	}
	w.query.Awaited = w.awaited.versions
	w.query.Previous = w.last.source
	if found.source, err = scan.Run(ctx, w.Cluster, w.query); err != nil {
		return found, err
	}
	if report := found.source; len(report.ForbiddenReads) > 0 {
		heading := "cannot check which Pods have an old value of " + w.query.Source.DisplayName() + " in " + report.In.String()
		return found, failure{CannotVerify, heading, report.ForbiddenReads}
	}
	found.search = cmp.Or(found.search, found.source)
	return found, nil
}

// subjectOf names what a wait is for.
func subjectOf(query scan.Query) string {
	if query.Source.Name == "" {
		return "the old value to be gone"
	}
	return query.Source.DisplayName()
}

// printNewLines prints the lines that are new.
func (w *sourceWait) printNewLines(lines []string) {
	for _, line := range lines {
		if !slices.Contains(w.lastLines, line) {
			w.PrintLine("%s", line)
		}
	}
	w.lastLines = lines
}

// unverifiedWrites names the copies that were written again after the rotation, while KICK could not compare their contents.
func (w *sourceWait) unverifiedWrites(report *scan.Report) (failures []string) {
	if !failsOnRevert(w.query) {
		return nil
	}
	for _, source := range report.Sources {
		now := source.Rotation
		before, known := w.rotated[source.Namespace]
		compared := before.Rotation.Compared && now.Compared
		switch {
		case source.Version == "":
			continue
		case known && before.Version != source.Version && !compared:
			failures = append(failures, fmt.Sprintf("%s in namespace %s was written again during the wait, and KICK cannot compare its "+
				"contents, so the old value may be back: do not revoke it. %s",
				source.Entry(), source.Namespace, expectHint))
		}
		if now.State != sourcerecord.NotReplaced && now.Unread == "" {
			w.rotated[source.Namespace] = source
		}
	}
	return failures
}

// failsOnRevert reports whether a revert to earlier content fails the wait. A setting in a ConfigMap is often switched on and off.
func failsOnRevert(query scan.Query) bool {
	return query.Source.Kind == v1alpha1.Secret || !query.Rotation.Since.IsZero()
}
