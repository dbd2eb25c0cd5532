// Package outbound sends messages to receivers outside the cluster. It does not depend on Kubernetes. It reports only the
// kind of a failure, never the destination or the response.
package outbound

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/kick-dev/kick/internal/core/notify"
)

const (
	// sendTimeout limits one attempt, from the DNS lookup to the end of the response.
	sendTimeout = 10 * time.Second
	// maxResponseBytes is how much of a response is read, so that the connection can be reused.
	maxResponseBytes = 64 << 10
)

// Sender sends messages.
type Sender struct {
	client    *http.Client
	userAgent string
}

// New returns a sender. The sender follows no redirects, because they may lead to a host that is not permitted.
func New(userAgent string) *Sender {
	transport := &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS12},
		MaxIdleConnsPerHost:   1,
		IdleConnTimeout:       time.Minute,
		TLSHandshakeTimeout:   sendTimeout,
		ResponseHeaderTimeout: sendTimeout,
		ForceAttemptHTTP2:     true,
	}
	transport.OnProxyConnectResponse = func(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
		if response.StatusCode != http.StatusOK {
			return proxyError(response.StatusCode)
		}
		return nil
	}
	return &Sender{userAgent: userAgent, client: &http.Client{
		Transport:     transport,
		Timeout:       sendTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Send makes one attempt to deliver a message.
func (s *Sender) Send(ctx context.Context, to notify.Endpoint, message notify.Message) notify.Outcome {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to.URL.String(), bytes.NewReader(message.Body))
	if err != nil {
		return notify.Outcome{Failure: "the URL and the headers in the Secret do not form a valid HTTP request"}
	}
	for _, header := range to.Headers {
		request.Header.Add(header.Name, header.Value)
	}
	request.Header.Set("Content-Type", message.ContentType)
	request.Header.Set("Idempotency-Key", message.ID)
	if request.Header.Get("User-Agent") == "" {
		request.Header.Set("User-Agent", s.userAgent)
	}
	response, err := s.client.Do(request)
	if err != nil {
		return notify.Outcome{Failure: describeError(err)}
	}
	defer func() { _ = response.Body.Close() }()
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxResponseBytes)) // Drained only to reuse the connection.
	return notify.OutcomeOfStatus(response.StatusCode, retryAfter(response.Header, time.Now()))
}

// proxyError is the status with which a proxy has refused a tunnel.
type proxyError int

// Error implements error.
func (e proxyError) Error() string {
	return fmt.Sprintf("the proxy refused the connection to the receiver with HTTP status %d", int(e))
}

// describeError names the kind of an error. The error itself repeats the URL.
func describeError(err error) string {
	var (
		lookup   *net.DNSError
		verify   *tls.CertificateVerificationError
		unknown  x509.UnknownAuthorityError
		mismatch x509.HostnameError
		timeout  net.Error
		dial     *net.OpError
		refused  proxyError
	)
	switch {
	case errors.As(err, &refused):
		return refused.Error()
	case errors.As(err, &dial) && dial.Op == "proxyconnect":
		return "KICK cannot connect to the proxy"
	case errors.As(err, &verify), errors.As(err, &unknown), errors.As(err, &mismatch):
		return "the receiver's TLS certificate is not trusted"
	case errors.Is(err, http.ErrSchemeMismatch):
		return "the URL starts with https://, but the receiver does not use TLS"
	case errors.As(err, &lookup):
		return "the DNS lookup of the receiver's host failed"
	case errors.Is(err, context.Canceled):
		return "the attempt to send was canceled"
	case errors.As(err, &timeout) && timeout.Timeout():
		return "the request to the receiver timed out"
	case errors.As(err, &dial) && dial.Op == "dial":
		return "KICK cannot connect to the receiver"
	default:
		return "the connection to the receiver was lost"
	}
}
