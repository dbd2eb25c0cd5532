package restarts

import "context"

// TakeOverNamespace learns what earlier leaders have begun in a namespace that this leader could not read at first. It has to succeed
// before the first reconcile there, so that the running restarts count against the limits.
func (c *Controller) TakeOverNamespace(ctx context.Context, namespace string) error {
	if err := c.Ledger.Load(ctx); err != nil {
		return err
	}
	running, err := c.takeOver(ctx)
	for key, spec := range running {
		if key.Namespace == namespace {
			c.limiter.countRunning(key, spec)
		}
	}
	return err
}
