package health

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Ping is the value of the annotation registration.SourcesAnnotation in a dry run that only tests whether the API server can call the
// webhook. The webhook admits it unchanged.
const Ping = "ping"

// Pinger checks that the API server can reach KICK's webhooks. Nothing else shows that, because the webhooks for restarts fail open.
type Pinger struct {
	Writer client.Writer
	// Namespace is KICK's own, where no tenant's quota applies.
	Namespace string

	timedOut bool
}

// Check returns an error if the API server cannot call the webhook. Other refusals of the dry run say nothing about KICK's webhooks.
// Calls must not overlap.
func (p *Pinger) Check(ctx context.Context) error {
	ping := newDryRun(p.Namespace, Ping)
	if p.timedOut {
		// A validating webhook of another tool may have been the slow one. The API server refuses a wrong name before it calls those.
		ping.Name = Ping
	}
	err := p.Writer.Create(ctx, ping, client.DryRunAll)
	p.timedOut = errors.Is(err, context.DeadlineExceeded)
	if p.timedOut || Unreachable(err) {
		return fmt.Errorf("the API server cannot call KICK's webhooks; kubectl kick doctor checks their certificate and Service: %w", err)
	}
	return nil
}
