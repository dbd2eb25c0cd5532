package apiserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
)

// apiServer starts a fake API server and returns it with a client config.
func apiServer(t *testing.T, answer http.HandlerFunc) (*httptest.Server, *rest.Config) {
	t.Helper()
	server := httptest.NewUnstartedServer(answer)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return server, &rest.Config{Host: server.URL, CAData: authority}
}

func TestOnlyAnUnavailableAPIServerIsRetried(t *testing.T) {
	responds := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
	}
	hanging := func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
		panic(http.ErrAbortHandler) // A handler that returns sends 200, and the client may still read that.
	}
	type edit func(*httptest.Server, *rest.Config)
	for name, tc := range map[string]struct {
		answer http.HandlerFunc
		edit   edit
		waits  bool
		// timeout is how long the client waits, a minute by default.
		timeout time.Duration
	}{
		"an answer": {answer: responds(http.StatusOK)},
		"no server": {
			answer: responds(http.StatusOK), edit: func(s *httptest.Server, _ *rest.Config) { s.Close() }, waits: true,
		},
		"a connection that breaks off":    {answer: func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, waits: true},
		"no answer in time":               {answer: hanging, waits: true, timeout: time.Second},
		"an error of the server":          {answer: responds(http.StatusInternalServerError), waits: true},
		"a balancer without a server":     {answer: responds(http.StatusServiceUnavailable), waits: true},
		"too many requests":               {answer: responds(http.StatusTooManyRequests), waits: true},
		"a client that is not known":      {answer: responds(http.StatusUnauthorized)},
		"a client without the permission": {answer: responds(http.StatusForbidden)},
		"a server other than Kubernetes":  {answer: responds(http.StatusNotFound)},
		"an untrusted certificate": {
			answer: responds(http.StatusOK), edit: func(_ *httptest.Server, c *rest.Config) { c.CAData = nil },
		},
		"a certificate of another name": {
			answer: responds(http.StatusOK), edit: func(_ *httptest.Server, c *rest.Config) { c.ServerName = "elsewhere.test" },
		},
		"a server that rejects the client certificate": {
			answer: responds(http.StatusOK), edit: func(s *httptest.Server, _ *rest.Config) { s.TLS.ClientAuth = tls.RequireAnyClientCert },
		},
		"a server without TLS": {
			answer: responds(http.StatusOK), edit: func(_ *httptest.Server, c *rest.Config) {
				plain := httptest.NewServer(responds(http.StatusOK))
				t.Cleanup(plain.Close)
				c.Host = strings.Replace(plain.URL, "http:", "https:", 1)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			server, config := apiServer(t, tc.answer)
			if tc.edit != nil {
				tc.edit(server, config)
			}
			client, err := discovery.NewDiscoveryClientForConfig(config)
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(tc.timeout, time.Minute))
			defer cancel()
			err = client.RESTClient().Get().AbsPath("/readyz").MaxRetries(0).Do(ctx).Error()
			if got := isTransient(err); got != tc.waits {
				t.Errorf("retried: %t, want %t; the error is %v", got, tc.waits, err)
			}
		})
	}
	for name, tc := range map[string]struct {
		lookup net.DNSError
		waits  bool
	}{
		"a host without an address":   {net.DNSError{Err: "no such host", IsNotFound: true}, false},
		"no answer about the address": {net.DNSError{Err: "server misbehaving", IsTemporary: true}, true},
	} {
		err := &url.Error{Op: "Get", URL: "https://kubernetes.test/readyz", Err: &net.OpError{Op: "dial", Net: "tcp", Err: &tc.lookup}}
		if got := isTransient(err); got != tc.waits {
			t.Errorf("%s: retried: %t, want %t", name, got, tc.waits)
		}
	}
}

func TestWaitingForTheAPIServerLogsFewLines(t *testing.T) {
	refused := apierrors.NewUnauthorized("who are you?")
	for name, answer := range map[string]error{"until it answers": nil, "until it refuses": refused} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var logged []string
				logger := funcr.New(func(_, line string) { logged = append(logged, line) }, funcr.Options{})
				begin := time.Now()
				got := WaitFor(t.Context(), logger, func(context.Context) error {
					if time.Since(begin) < 10*time.Minute {
						return apierrors.NewServiceUnavailable("it is being upgraded")
					}
					return answer
				})
				if !errors.Is(got, answer) {
					t.Errorf("the answer is %v, want %v", got, answer)
				}
				if len(logged) < 2 || len(logged) > 11 || !strings.Contains(logged[0], "it is being upgraded") {
					t.Errorf("%d lines in ten minutes: %q", len(logged), logged)
				}
			})
		})
	}
}

func TestAShutdownEndsTheWaitForTheAPIServer(t *testing.T) {
	ctx, end := context.WithCancel(t.Context())
	err := WaitFor(ctx, logr.Discard(), func(context.Context) error {
		end()
		return apierrors.NewServiceUnavailable("it is being upgraded")
	})
	if err != nil {
		t.Error(err)
	}
}
