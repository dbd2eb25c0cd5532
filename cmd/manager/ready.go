package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
)

// readiness holds the checks that have to pass before a replica is ready, by name.
type readiness map[string]healthz.Checker

// add adds a check and logs its failures.
func (r readiness) add(name string, check healthz.Checker) {
	r[name] = explained(ctrl.Log.WithName("readiness"), name, check)
}

// numbers matches durations, ports and the like. Two reasons that differ only in numbers count as the same.
var numbers = regexp.MustCompile(`[0-9]+`)

// explained logs why a check fails, whenever the reason changes. The probe's response only names the check.
func explained(log logr.Logger, name string, check healthz.Checker) healthz.Checker {
	var last atomic.Value
	return func(r *http.Request) error {
		err := check(r)
		reason := ""
		if err != nil {
			reason = numbers.ReplaceAllString(err.Error(), "")
		}
		if said := last.Swap(reason); err != nil && said != reason {
			log.Info("not ready", "check", name, "reason", err.Error())
		}
		return err
	}
}

// syncGlance is how long a probe waits for the caches. It is short, because the probe only asks for their state.
const syncGlance = 100 * time.Millisecond

// cachesSynced reports ready once the first lists of all watched objects have arrived.
func cachesSynced(mgr ctrl.Manager) healthz.Checker {
	return func(r *http.Request) error {
		ctx, cancel := context.WithTimeout(r.Context(), syncGlance)
		defer cancel()
		if !mgr.GetCache().WaitForCacheSync(ctx) {
			return errors.New("the caches are not synced yet")
		}
		return nil
	}
}

// serving checks that the webhooks answer over TLS, with a certificate that the API server will accept.
type serving struct {
	address           string
	certFile, keyFile string
	clock             clock.PassiveClock
}

func newServing(o options, clock clock.PassiveClock) serving {
	return serving{
		address:  net.JoinHostPort("127.0.0.1", strconv.Itoa(o.webhookPort)),
		certFile: filepath.Join(o.webhookCertDir, "tls.crt"),
		keyFile:  filepath.Join(o.webhookCertDir, "tls.key"),
		clock:    clock,
	}
}

// check implements healthz.Checker. The served certificate has to be valid now and match the file. During a renewal the files may not
// form a pair, and the last good pair keeps serving. A certificate that the manager makes has no files.
func (s serving) check(r *http.Request) error {
	served, err := s.served(r.Context())
	if err != nil {
		return fmt.Errorf("the webhook does not answer: %w", err)
	}
	if now := s.clock.Now(); now.Before(served.NotBefore) || now.After(served.NotAfter) {
		return fmt.Errorf("the webhook serves a certificate that is valid from %s to %s only", served.NotBefore, served.NotAfter)
	}
	pair, err := tls.LoadX509KeyPair(s.certFile, s.keyFile)
	if err != nil {
		return nil //nolint:nilerr // the last good pair still serves
	}
	if !bytes.Equal(pair.Certificate[0], served.Raw) {
		return errors.New("the webhook does not serve the certificate on disk yet")
	}
	return nil
}

// served returns the certificate that this replica's own server presents, without verifying it.
func (s serving) served(ctx context.Context) (*x509.Certificate, error) {
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the caller inspects the certificate
	connection, err := dialer.DialContext(ctx, "tcp", s.address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = connection.Close() }()
	return connection.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}
