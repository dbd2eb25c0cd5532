package main

import (
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/healthz"
)

// probes serves /healthz and /readyz. controller-runtime's probe server needs a manager, and the manager needs the API server. This
// server starts earlier, so a replica that waits for the API server is alive but not ready.
type probes struct {
	ready atomic.Pointer[healthz.Handler]
}

// serveProbes starts the server. An empty address or 0 turns it off.
func serveProbes(address string) (*probes, error) {
	p := &probes{}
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

// judgeBy sets the readiness checks. The caller must not add checks afterwards.
func (p *probes) judgeBy(checks readiness) { p.ready.Store(&healthz.Handler{Checks: checks}) }

func (p *probes) handler() http.Handler {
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

func (p *probes) serveReady(w http.ResponseWriter, r *http.Request) {
	checks := p.ready.Load()
	if checks == nil {
		http.Error(w, "waiting for the API server; the log says why", http.StatusServiceUnavailable)
		return
	}
	checks.ServeHTTP(w, r)
}
