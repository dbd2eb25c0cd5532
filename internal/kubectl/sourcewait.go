package kubectl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// source reads the arguments of a wait for a Secret or ConfigMap.
func (o waitOptions) source(arguments []string) (scan.Query, error) {
	query, err := parseQuery("wait", arguments)
	switch {
	case query.Pod != "":
		return query, errors.New("a Pod is never updated: wait for its workload, Secret or ConfigMap, or use kubectl kick explain pod/NAME")
	case err == nil && o.selector != "":
		return query, errors.New("a wait for a Secret or ConfigMap checks every Pod that uses it: remove -l")
	default:
		return query, err
	}
}

// waitForSource scans until no Pod has an old value of a source, or of its copies in all namespaces.
func waitForSource(ctx context.Context, s *session, options waitOptions, arguments []string) error {
	query, err := options.source(arguments)
	if err != nil {
		return err
	}
	query.Namespace, query.WrittenBy = string(s.In(options.everywhere)), s.Now()
	since, err := options.changedSince.before(query.WrittenBy)
	if err != nil {
		return err
	}
	name := query.Source.Entry()
	var shown []string
	var began time.Time
	look := func(ctx context.Context) (*scan.Report, error) {
		began = time.Now()
		report, err := scan.Run(ctx, s.Cluster, query)
		if err == nil && len(report.Unseen) > 0 {
			err = listError("cannot check which Pods have an old value of "+name+" in "+report.Where(), report.Unseen)
		}
		return report, err
	}
	// The first scan is not repeated, so that a wrong address fails at once.
	for report, err := look(ctx); ctx.Err() == nil; report, err = acrossOutages(ctx, s.console, look) {
		if err != nil {
			return err
		}
		progress := progressOf(report, since)
		switch missing := checkExists(query, report); {
		case missing == nil:
		case shown == nil:
			return missing
		case progress.pods > 0, !since.IsZero(): // It may be on its way back, as with kubectl replace --force.
			progress.pending = append(progress.pending, missing.Error())
		}
		if progress.over() {
			return progress.conclude(s, name, report, options)
		}
		lines := append([]string{progress.counts(name)}, scan.Limited(progress.pending)...)
		for _, line := range lines {
			if !slices.Contains(shown, line) {
				s.say("%s", line)
			}
		}
		shown = lines
		pause(ctx, max(pollInterval, 3*time.Since(began))) // A large cluster gets time to rest.
	}
	return listError(whyStopped(ctx)+" waiting for "+name, shown)
}

// sourceProgress sorts the results of one scan.
type sourceProgress struct {
	pods, affected int
	// pending says what the wait is for, with what needs a person first. undated names the copies that no wait can verify.
	pending, undated []string
	// assumed says what KICK treats as up to date without a proof.
	assumed []string
}

func progressOf(report *scan.Report, since time.Time) (p sourceProgress) {
	var automatic, unchanged []string
	for _, source := range report.Sources {
		in := " in namespace " + source.Namespace
		switch at := source.Time(); {
		case source.Missing, len(source.Consumers) == 0 && since.IsZero():
		case at.IsZero():
			p.undated = append(p.undated, source.Entry()+in+" has no timestamp in managedFields, and KICK has not seen it change")
		case at.Before(since.Truncate(time.Second)):
			unchanged = append(unchanged, source.Namespace)
		}
		for _, consumer := range source.Consumers {
			p.pods, p.affected = p.pods+len(consumer.Pods), p.affected+len(consumer.Affected())
			line := consumer.Sentence()
			if report.Namespace == "" {
				line = source.Namespace + ": " + line
			}
			switch {
			case consumer.State == scan.UpToDate:
			case consumer.State == scan.Assumed:
				p.assumed = append(p.assumed, line)
			case consumer.Restart.Automatic:
				automatic = append(automatic, line)
			default:
				p.pending = append(p.pending, line)
			}
		}
	}
	if slices.Sort(unchanged); len(unchanged) > 0 {
		p.pending = slices.Insert(p.pending, 0, fmt.Sprintf("not changed since %s in %s: %s",
			utc(since), words.Count(len(unchanged), "namespace", "namespaces"), words.First(20, unchanged, 0)))
	}
	p.pending, p.assumed = append(p.pending, automatic...), append(p.assumed, report.Warnings...)
	return p
}

func (p sourceProgress) over() bool { return len(p.pending) == 0 || len(p.undated) > 0 }

func (p sourceProgress) counts(name string) string {
	return fmt.Sprintf("%s: %d of %s may have an old value", name, p.affected, words.Count(p.pods, "Pod", "Pods"))
}

// conclude ends the wait, and says what the result rests on.
func (p sourceProgress) conclude(s *session, name string, report *scan.Report, options waitOptions) error {
	switch {
	case len(p.undated) > 0:
		return listError("cannot check which Pods have an old value of "+name, p.undated)
	case options.strict && len(p.assumed) > 0:
		return listError("some Pods may have an old value of "+name, p.assumed)
	}
	var copies []string
	for _, source := range report.Sources {
		copies = append(copies, fmt.Sprintf("%s in namespace %s: %s", name, source.Namespace, source.Age(report.Now)))
	}
	notes := slices.Concat(report.Legend(), report.Notes, []string{scan.BlindSpots})
	if options.changedSince.String() == "" {
		notes = append(notes, "If the value is synced from elsewhere, add --changed-since: until the sync, the Pods look up to date.")
	}
	for _, line := range slices.Concat(scan.Limited(copies), notes, scan.Limited(p.assumed)) {
		s.say("%s", line)
	}
	switch {
	case p.pods == 0:
		s.say("%s: nothing to wait for: no running Pod in %s refers to it", name, report.Anywhere())
	case len(p.assumed) > 0:
		s.say("%s: nothing is left to wait for, but some Pods could not be verified; --strict makes this an error", name)
	default:
		s.say("%s: no Pod in %s has an old value (%s checked)", name, report.Anywhere(), words.Count(p.pods, "Pod", "Pods"))
	}
	return nil
}

// listError returns an error with a line for each item.
func listError(heading string, items []string) error {
	lines := []string{heading}
	for _, item := range items[:min(len(items), mostFailures)] {
		lines = append(lines, "  "+text.Flat(item))
	}
	if more := len(items) - mostFailures; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return errors.New(strings.Join(lines, "\n"))
}
