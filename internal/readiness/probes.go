// Package readiness answers the kubelet's probes, and holds the checks that a replica has to pass before it is ready.
package readiness

import (
	"context"
	"errors"
	"net"
	"net/http"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
)

// Known limit: /readyz does not say why a replica is not ready. The replica's log does.

// Probes serves /healthz and /readyz. controller-runtime's probe server needs a manager, and the manager needs the API server. This
// server starts earlier, so a replica that waits for the API server is alive but not ready.
type Probes struct {
	ready atomic.Pointer[healthz.Handler]
}

// ServeProbes starts the server. An empty address or 0 turns it off.
func ServeProbes(address string) (*Probes, error) {
	p := &Probes{}
	if address == "" || address == "0" {
		return p, nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	server := &http.Server{Handler: p.handler(), ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(listener) }() // Until the process ends.
	return p, nil
}

// SetChecks sets the readiness checks. The caller must not add checks afterwards.
func (p *Probes) SetChecks(checks Checks) { p.ready.Store(&healthz.Handler{Checks: checks}) }

func (p *Probes) handler() http.Handler {
	mux := http.NewServeMux()
	for path, handler := range map[string]http.Handler{
		"/healthz": &healthz.Handler{Checks: map[string]healthz.Checker{"ping": healthz.Ping}},
		"/readyz":  http.HandlerFunc(p.serveReady),
	} {
		handler = http.StripPrefix(path, handler)
		mux.Handle(path, handler)
		mux.Handle(path+"/", handler) // Single checks.
	}
	return mux
}

func (p *Probes) serveReady(w http.ResponseWriter, r *http.Request) {
	checks := p.ready.Load()
	if checks == nil {
		http.Error(w, "waiting for the API server; see the manager's log for the reason", http.StatusServiceUnavailable)
		return
	}
	checks.ServeHTTP(w, r)
}

// Checks holds the checks that have to pass before a replica is ready, by name.
type Checks map[string]healthz.Checker

// Add adds a check and logs its failures.
func (c Checks) Add(name string, check healthz.Checker) {
	c[name] = withLog(ctrl.Log.WithName("readiness"), name, check)
}

// numbers matches durations, ports and the like. Two reasons that differ only in numbers count as the same.
var numbers = regexp.MustCompile(`[0-9]+`)

// startupTime is how long a check may fail before that is an error. Every replica begins unready.
const startupTime = 5 * time.Minute

// withLog logs why a check fails: whenever the reason changes, and as an error if the failure lasts. The probe's response only names the
// check.
func withLog(log logr.Logger, name string, check healthz.Checker) healthz.Checker {
	var mu sync.Mutex
	var lastReason string
	var errorAt time.Time
	return func(r *http.Request) error {
		err := check(r)
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			lastReason = ""
			return nil
		}
		if lastReason == "" {
			errorAt = time.Now().Add(startupTime)
		}
		reason := numbers.ReplaceAllString(err.Error(), "")
		if time.Now().After(errorAt) {
			log.Error(err, "still not ready", "check", name)
			errorAt = time.Now().Add(startupTime)
		} else if reason != lastReason {
			log.Info("not ready", "check", name, "reason", err.Error())
		}
		lastReason = reason
		return err
	}
}

// syncTimeout is how long a probe waits for the caches. It is short, because the probe only asks for their state.
const syncTimeout = 100 * time.Millisecond

// CachesSynced reports ready once the first lists of all watched objects have arrived.
func CachesSynced(caches cache.Informers) healthz.Checker {
	return func(r *http.Request) error {
		ctx, cancel := context.WithTimeout(r.Context(), syncTimeout)
		defer cancel()
		if !caches.WaitForCacheSync(ctx) {
			return errors.New("the caches are not synced yet")
		}
		return nil
	}
}
