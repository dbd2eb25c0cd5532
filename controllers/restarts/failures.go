package restarts

import (
	"context"

	"github.com/kick-dev/kick/internal/cluster/health"
)

// Failures lists the workloads that KICK has not been able to reconcile.
func (c *Controller) Failures(context.Context) (failures []health.Failure) {
	for key, work := range c.unfinished.Overdue() {
		failures = append(failures, health.NewFailure(key, work.Since, "check or restart the workload", work.Err))
	}
	return failures
}
