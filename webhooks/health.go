package webhooks

import (
	"context"
	"errors"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/health"
)

// healthReader returns the message that tells the users of a namespace whether KICK has a leader, and what it cannot do there.
// A stranger gets only the number of the failures.
type healthReader func(ctx context.Context, namespace string, stranger bool) (string, error)

func newHealthReader(live client.Reader, options Options) healthReader {
	return func(ctx context.Context, namespace string, stranger bool) (string, error) {
		leader, leaderErr := health.ReadLeader(ctx, live, options.Namespace)
		failures, failuresErr := health.ReadFailures(ctx, live, options.Namespace, options.Clock.Now())
		noLeader := options.LeaderElection && leader.Absent(options.Clock.Now())
		answer := health.Answer{NoLeader: noLeader, Summary: failures.ForUsersOf(namespace)}
		if stranger {
			answer.Summary = answer.OnlyCounted()
		}
		message, err := answer.Message()
		return message, errors.Join(leaderErr, failuresErr, err)
	}
}
