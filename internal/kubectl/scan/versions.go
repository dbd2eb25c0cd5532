package scan

import (
	"context"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// ReadTimeout is how long a scan waits for KICK to read the last writes. After that, their Pods are reported as Unknown.
const ReadTimeout = 20 * time.Second

// Versions holds a resourceVersion for each source. A source with a heartbeat in an annotation is hardly ever recorded at its current
// version, so a command fixes the versions that it waits for.
type Versions map[source.Key]string

// Versions returns the versions that the scan has seen.
func (r *Report) Versions() Versions {
	versions := Versions{}
	for i := range r.Sources {
		versions[r.Sources[i].Key()] = r.Sources[i].Facts.Version
	}
	return versions
}

// Key names the source.
func (s *Source) Key() source.Key {
	return source.Key{Namespace: s.Namespace, Kind: s.Kind, Name: s.Name}
}

// RunAfterRead scans until KICK has read the writes that were made before the first scan.
func RunAfterRead(ctx context.Context, s *session.Session, query Query) (*Report, error) {
	query.kickDown = s.HealthAtStart.NotRunning != ""
	deadline := timeutil.Earliest(s.Now().Add(ReadTimeout), query.ReadDeadline)
	query.Awaited = nil
	for {
		report, err := Run(ctx, s.Cluster, query)
		if err != nil {
			return nil, err
		}
		n := slices.IndexFunc(report.Sources, func(source Source) bool { return source.UnreadReason != "" })
		if n < 0 || s.Now().After(deadline) {
			return report, nil
		}
		if query.Awaited == nil {
			query.Awaited = report.Versions()
			s.PrintErrLine("Waiting for KICK to read the last write to %s.", report.Sources[n].Entry())
		}
		if !session.Sleep(ctx, session.PollInterval) {
			return nil, ctx.Err()
		}
	}
}
