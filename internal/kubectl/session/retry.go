package session

import (
	"context"
	"errors"
	"io"
	"net"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilnet "k8s.io/apimachinery/pkg/util/net"
)

// PollInterval is the shortest time between two rounds of checks.
const PollInterval = time.Second

// Backoff is the time between two rounds of a command that has been waiting for so long: a fifth of that, and at most a minute.
func Backoff(waited time.Duration) time.Duration { return min(waited/5, time.Minute) }

// APIServerStartupGrace is how long any error is retried after an outage. A starting API server denies requests until it has loaded the
// RBAC roles.
const APIServerStartupGrace = time.Minute

// RetryWhileUnavailable repeats a read while the API server is unavailable, until the context ends.
func RetryWhileUnavailable[T any](ctx context.Context, out Console, read func(context.Context) (T, error)) (T, error) {
	var downAt time.Time
	for {
		result, err := read(ctx)
		if isUnavailable(err) && ctx.Err() == nil {
			if time.Since(downAt) > APIServerStartupGrace {
				out.PrintErrLine("The API server is unavailable, trying again: %v", err)
			}
			downAt = time.Now()
		}
		if err == nil || time.Since(downAt) > APIServerStartupGrace || !Sleep(ctx, PollInterval) {
			return result, err
		}
	}
}

// isUnavailable reports whether an error comes from the network, or from an API server that stops, starts or is overloaded.
func isUnavailable(err error) bool {
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		return status.ErrStatus.Code >= 500 || apierrors.IsTooManyRequests(err)
	}
	_, network := errors.AsType[*net.OpError](err)
	disconnected := errors.Is(err, io.ErrUnexpectedEOF) || utilnet.IsProbableEOF(err) || utilnet.IsHTTP2ConnectionLost(err)
	return network || disconnected || utilnet.IsTimeout(err)
}

// Sleep sleeps, and returns false if the context ends first.
func Sleep(ctx context.Context, length time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(length):
	}
	return ctx.Err() == nil
}

// StopReason distinguishes the expiry of --timeout from an interrupt. Its result precedes the word "waiting".
func StopReason(ctx context.Context) string {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "timed out"
	}
	return "interrupted while"
}
