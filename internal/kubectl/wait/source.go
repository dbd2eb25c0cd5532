package wait

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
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
	query  scan.Query
	strict bool
	sleep  func(context.Context, time.Duration) bool
	// rotated holds, by namespace, each copy as it was last seen with the new values.
	rotated map[string]scan.Source
	awaited awaitedWrites
	// lastLines are the lines of the last scan, nil before the first.
	lastLines    []string
	lastReport   *scan.Report
	scanDuration time.Duration
}

// ForSource waits until no Pod has an old value of the Secret or ConfigMap that the query names, in the query's namespaces.
func ForSource(ctx context.Context, s *session.Session, query scan.Query, options Options) error {
	query.BeforeRevocation = true
	query.Rotation = sourcerecord.Rotation{Keys: options.Keys, Since: options.Since.Truncate(time.Second), WaitStartedAt: options.StartedAt}
	w := &sourceWait{Session: s, query: query, strict: options.Strict, sleep: options.sleep, rotated: map[string]scan.Source{}}
	if err := w.run(ctx); err != nil || options.OnSourceDone == nil {
		return err
	}
	return options.OnSourceDone(w.lastReport)
}

func (w *sourceWait) run(ctx context.Context) error {
	// The first scan is not retried, so that a wrong address fails at once.
	for report, err := w.scan(ctx); ctx.Err() == nil; report, err = session.RetryWhileUnavailable(ctx, w.Console, w.scan) {
		if err != nil {
			return err
		}
		progress := progressOf(report, w.query, w.strict)
		switch missing := selection.CheckExists(w.query, report); {
		case missing == nil:
		case w.lastLines == nil:
			return missing
		case progress.pods > 0, !w.query.Rotation.Since.IsZero(): // The source may be recreated, as by kubectl replace --force.
			progress.pending = append(progress.pending, missing.Error())
		}
		if w.awaited.update(report, &progress) {
			continue
		}
		if failures := slices.Concat(progress.failures, w.unverifiedWrites(report)); len(failures) > 0 {
			return errors.New(strings.Join(scan.TruncateList(failures), "\n"))
		}
		if progress.done() {
			w.lastReport = report
			return progress.printSummary(w.Console, report, w.query, w.strict)
		}
		w.printNewLines(progress.lines(w.query))
		w.sleep(ctx, max(session.PollInterval, 3*w.scanDuration)) // A slow scan is repeated less often.
	}
	return listError(session.StopReason(ctx)+" waiting for "+w.query.Source.DisplayName(), w.lastLines)
}

func (w *sourceWait) scan(ctx context.Context) (*scan.Report, error) {
	startedAt := time.Now()
	w.query.Awaited = w.awaited.versions
	report, err := scan.Run(ctx, w.Cluster, w.query)
	w.scanDuration = time.Since(startedAt)
	if err == nil && len(report.ForbiddenReads) > 0 {
		err = listError("cannot check which Pods have an old value of "+w.query.Source.DisplayName()+" in "+report.In.String(),
			report.ForbiddenReads)
	}
	return report, err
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
				"contents, so the old value may be back: do not revoke it. Check the value, and then run this command again.",
				source.Entry(), source.Namespace))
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
