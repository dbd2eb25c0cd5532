package session

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// maxShownFailures is how many of KICK's failures a command prints before its own output.
const maxShownFailures = 3

// ReportHealth warns if KICK is not working for a namespace, at once and whenever that changes. The empty namespace stands for all. The
// caller has to call stop.
func (s *Session) ReportHealth(ctx context.Context, namespaces ...string) (stop func()) {
	s.Console = s.Synchronized()
	s.HealthNamespaces = namespaces
	s.HealthAtStart = s.Health(ctx, namespaces...)
	shown := s.PrintNewWarnings(nil, HealthWarnings(s.HealthAtStart))
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	polling.Go(func() {
		for began := time.Now(); Sleep(ctx, max(health.PublishInterval/2, Backoff(time.Since(began)))); {
			if current := s.Health(ctx, namespaces...); ctx.Err() == nil {
				shown = s.PrintNewWarnings(shown, HealthWarnings(current))
			}
		}
	})
	return func() {
		cancel()
		polling.Wait()
	}
}

// PrintNewWarnings prints the warnings that are not shown yet, and returns all warnings.
func (c Console) PrintNewWarnings(shown, warnings []string) []string {
	for _, warning := range warnings {
		if !slices.Contains(shown, warning) {
			text.NewWriter(c.ErrOut).Parts("Warning: ", warning)
		}
	}
	return warnings
}

// HealthWarnings says what keeps KICK from working, and what the user could not find out.
func HealthWarnings(current connection.Health) (warnings []string) {
	if current.NotRunning != "" {
		return []string{fmt.Sprintf("KICK is not running: %s. It restarts nothing, and KickRequests show their last stored state. "+
			"For details, run: kubectl kick doctor", current.NotRunning)}
	}
	failures := current.Failures.Failures
	for _, failure := range failures[:min(len(failures), maxShownFailures)] {
		warnings = append(warnings, failure.String())
	}
	if more := current.Failures.Count() - len(warnings); more > 0 {
		warnings = append(warnings, fmt.Sprintf("KICK has %s; to see them, run: kubectl get events -A --field-selector reason=KickError",
			textutil.Plural(more, "more failure", "more failures")))
	}
	if current.Unknown != "" {
		warnings = append(warnings, "this command cannot tell whether KICK does all its work: "+current.Unknown)
	}
	return warnings
}
