package webhooks

import (
	"context"
	"errors"
	"net/http"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/cluster/health"
)

// healthHandler tells the users of a namespace whether KICK has a leader, and what it cannot do in their namespace.
func healthHandler(live client.Reader, options Options) admission.HandlerFunc {
	return func(ctx context.Context, request admission.Request) admission.Response {
		leader, leaderErr := health.ReadLeader(ctx, live, options.Namespace)
		failures, failuresErr := health.ReadFailures(ctx, live, options.Namespace, options.Clock.Now())
		noLeader := options.LeaderElection && leader.Absent(options.Clock.Now())
		answer := health.Answer{NoLeader: noLeader, Summary: failures.ForUsersOf(request.Namespace)}
		message, err := answer.Message()
		if err := errors.Join(leaderErr, failuresErr, err); err != nil {
			return admission.Errored(http.StatusInternalServerError, err)
		}
		return admission.Denied(message)
	}
}
