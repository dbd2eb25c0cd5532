// Package apiserver guards the connection to the API server. It waits for a server that is unreachable or not ready yet, notices a restore
// of etcd, stops the writes of a former leader, and provides a client whose writes return only metadata.
package apiserver

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
)

const (
	// retryInterval is the time between two attempts to reach the API server.
	retryInterval = 2 * time.Second
	// probeTimeout limits one attempt.
	probeTimeout = 10 * time.Second
	// logInterval is the time between two log lines about the wait.
	logInterval = time.Minute
)

// WaitFor calls probe until the API server answers or ctx ends. It returns any error that a retry cannot fix.
func WaitFor(ctx context.Context, log logr.Logger, probe func(context.Context) error) error {
	sometimes := &rate.Sometimes{First: 1, Interval: logInterval}
	lasting := false
	var lastErr error
	_ = wait.PollUntilContextCancel(ctx, retryInterval, true, func(ctx context.Context) (bool, error) {
		lastErr = probe(ctx)
		if !isTransient(lastErr) {
			return true, nil
		}
		sometimes.Do(func() {
			if lasting {
				log.Error(lastErr, "still waiting for the API server")
			} else {
				log.Info("waiting for the API server", "reason", lastErr.Error())
			}
			lasting = true
		})
		return false, nil
	})
	if ctx.Err() != nil {
		return nil //nolint:nilerr // A shutdown is not a failure.
	}
	return lastErr
}

// Unavailable returns an error if the API server is not ready and a retry may help. A server that has just started refuses requests
// that it permits a moment later.
func Unavailable(ctx context.Context, server rest.Interface) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := server.Get().AbsPath("/readyz").MaxRetries(0).Do(ctx).Error()
	if !isTransient(err) {
		return nil
	}
	if _, isStatus := errors.AsType[*apierrors.StatusError](err); isStatus { // The response lists every check, which is too long to log.
		return apierrors.NewServiceUnavailable("it is not ready yet")
	}
	return err
}

// isTransient reports whether the API server is unreachable or temporarily unavailable, so that a retry may help. An untrusted
// certificate, an unknown host and a refused request are permanent.
func isTransient(err error) bool {
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		code := status.Status().Code
		return code >= http.StatusInternalServerError || code == http.StatusTooManyRequests
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		return !lookup.IsNotFound
	}
	if connection, ok := errors.AsType[*net.OpError](err); ok {
		return connection.Op != "remote error" // A TLS alert, such as a rejected client certificate.
	}
	timedOut := errors.Is(err, context.DeadlineExceeded) || utilnet.IsTimeout(err)
	return timedOut || utilnet.IsProbableEOF(err) || utilnet.IsHTTP2ConnectionLost(err)
}
