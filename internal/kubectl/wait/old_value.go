package wait

import (
	"context"
	"slices"

	"github.com/kick-dev/kick/internal/core/review"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// oldValueCheck looks for the old value in every source and Pod of some namespaces.
type oldValueCheck struct {
	query scan.Query
}

// run searches once.
func (c *oldValueCheck) run(ctx context.Context, cluster *connection.Cluster) (*scan.Report, error) {
	report, err := scan.Run(ctx, cluster, c.query)
	if err != nil {
		return nil, err
	}
	if len(report.ForbiddenReads) > 0 {
		return nil, failure{CannotVerify, "cannot search for the old value in " + report.In.String(), report.ForbiddenReads}
	}
	c.query.Previous = report
	c.query.Awaited = report.Versions() // KICK need not have read the later writes to a source that has no old value before or after them.
	for _, place := range report.OldValue {
		delete(c.query.Awaited, place.Source)
	}
	return report, nil
}

// addOldValue adds the result of a search. A source may have had the old value until its last change, so a Pod that is older than that
// change may have the value too. The wait for the named source has its own rules for that.
func (p *sourceProgress) addOldValue(search *scan.Report, named sourceref.Source) {
	p.searched = true
	for _, warning := range search.Warnings { // A misspelt declaration may hide Pods that have the old value.
		if !slices.Contains(p.caveats, warning) {
			p.caveats = append(p.caveats, warning)
		}
	}
	var lines []string
	for _, place := range search.OldValue {
		lines = append(lines, place.Message())
	}
	if len(lines) == 0 {
		for _, reader := range search.FormerReaders {
			lines = append(lines, reader.Namespace+": "+reader.Owner+" still runs Pods that started with the old value")
		}
	}
	for _, source := range search.Sources {
		name := source.Key().Source
		if name == named || review.IsServiceAccountSource(name) {
			continue
		}
		prefix := source.Entry() + " in namespace " + source.Namespace + " may have had the old value earlier: "
		for _, consumer := range source.Consumers {
			if consumer.State != scan.UpToDate {
				lines = append(lines, prefix+consumer.Message())
			}
		}
	}
	p.pending = slices.Concat(slices.Compact(lines), p.pending)
}
