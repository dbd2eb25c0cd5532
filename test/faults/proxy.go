package faults

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"
)

// delayBy is how long a delayed request is withheld: longer than anything that races with it takes.
const delayBy = 700 * time.Millisecond

// Proxy stands between one manager and the API server.
type Proxy struct {
	// The manager connects to URL and trusts Certificate.
	URL         string
	Certificate []byte

	server  *http.Server
	forward *httputil.ReverseProxy

	mu         sync.Mutex
	kill       func()
	injections []*Injection
	watches    map[*stream]bool
	calls      []Exchange
	record     bool
	gate       chan struct{} // closed while requests may pass
	mute       string        // the resource of which watches show nothing new
}

// Exchange is a call and the code of the answer, zero for none.
type Exchange struct {
	Call
	Code int
}

// Injection is a fault that waits for its request.
type Injection struct {
	At    Nth
	Fault Fault
	// Always repeats the fault at every such request from the n-th on.
	Always bool
	// Release ends a Hold.
	Release chan struct{}

	seen  int
	fired atomic.Bool
}

// Fired reports whether the request came and the fault has happened.
func (i *Injection) Fired() bool { return i.fired.Load() }

// NewProxy starts a proxy in front of the API server in config. The proxy forwards its client's credentials.
func NewProxy(config *rest.Config) (*Proxy, error) {
	transport, err := rest.TransportFor(&rest.Config{Host: config.Host, TLSClientConfig: config.TLSClientConfig})
	if err != nil {
		return nil, fmt.Errorf("reach the API server: %w", err)
	}
	target, err := url.Parse(config.Host)
	if err != nil {
		return nil, fmt.Errorf("reach the API server: %w", err)
	}
	p := &Proxy{watches: map[*stream]bool{}, gate: make(chan struct{})}
	close(p.gate)
	p.forward = &httputil.ReverseProxy{
		Rewrite:       func(r *httputil.ProxyRequest) { r.SetURL(target) },
		Transport:     transport,
		FlushInterval: -1,
		// An API server that is down looks the same through the proxy: the connection breaks.
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { reset(w) },
	}
	// The server speaks HTTP/1.1 only. Each open request then has its own connection, which the proxy can reset alone.
	server := httptest.NewUnstartedServer(p)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // Connections break on purpose.
	server.StartTLS()
	p.server = server.Config
	p.URL = server.URL
	p.Certificate = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return p, nil
}

// Close ends the proxy and every connection.
func (p *Proxy) Close() { _ = p.server.Close() }

// KillWith sets the function that kills the manager. That function must block until the manager is gone.
func (p *Proxy) KillWith(kill func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.kill = kill
}

// Arm makes a fault happen, at requests from now on.
func (p *Proxy) Arm(injection *Injection) *Injection {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.injections = append(p.injections, injection)
	return injection
}

// Disarm forgets a fault, and returns when it has happened if its request has come.
func (p *Proxy) Disarm(injection *Injection) {
	p.mu.Lock()
	p.injections = slices.DeleteFunc(p.injections, func(other *Injection) bool { return other == injection })
	injected := injection.seen >= injection.At.N
	p.mu.Unlock()
	for injected && !injection.Fired() {
		time.Sleep(time.Millisecond)
	}
}

// Partition withholds all requests and watch events until Heal. They then go on, unless the manager has cancelled them.
func (p *Proxy) Partition() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gate = make(chan struct{})
}

// Heal ends a Partition.
func (p *Proxy) Heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.gate:
	default:
		close(p.gate)
	}
}

// Mute withholds the watch events of a resource. The empty string ends that.
func (p *Proxy) Mute(resource string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mute = resource
}

// waitUnmuted returns when a watch of the resource is not mute.
func (p *Proxy) waitUnmuted(ctx context.Context, resource string) error {
	for {
		p.mu.Lock()
		mute := p.mute == resource
		p.mu.Unlock()
		switch {
		case !mute:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		}
		time.Sleep(time.Millisecond)
	}
}

// CutWatches ends all watches under way, with a broken connection.
func (p *Proxy) CutWatches() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for watch := range p.watches {
		watch.cut()
	}
}

// Record keeps the calls that are answered from now on; Recorded returns them and ends that.
func (p *Proxy) Record() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.record = true
	p.calls = nil
}

// Recorded returns the calls that were forwarded and answered since Record.
func (p *Proxy) Recorded() []Exchange {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.record = false
	return p.calls
}

// due counts a call and returns the Injection that it triggers, if any.
func (p *Proxy) due(call Call) *Injection {
	p.mu.Lock()
	defer p.mu.Unlock()
	var due *Injection
	for _, injection := range p.injections {
		if !call.Is(injection.At.Call) {
			continue
		}
		injection.seen++
		repeats := injection.Always && injection.seen > injection.At.N
		if injection.seen == injection.At.N || repeats {
			due = injection
		}
	}
	return due
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	// The server notices that a client has given up only after the body has been read.
	body, err := io.ReadAll(request.Body)
	if err != nil || p.await(request.Context()) != nil {
		reset(w)
		return
	}
	request.Body = io.NopCloser(bytes.NewReader(body))
	call := callOf(request)
	injection := p.due(call)
	if injection == nil {
		p.forwardRequest(w, request, call)
		return
	}
	defer injection.fired.Store(true)
	if refusal, ok := refusals[injection.Fault]; ok {
		refuse(w, refusal.code, refusal.reason)
		return
	}
	switch injection.Fault {
	case Delay:
		time.Sleep(delayBy)
		p.forwardRequest(w, request, call)
		return
	case Hold:
		injection.fired.Store(true)
		<-injection.Release
		p.forwardRequest(w, request, call)
		return
	case CutHalf:
		p.cutHalf(w, request)
		return
	case KillBefore:
		p.killManager()
	case KillAfter, ResetAfter:
		if call.Verb != "watch" { // A watch has no end that one could wait for.
			p.forward.ServeHTTP(newDiscarder(), request)
		}
		if injection.Fault == KillAfter {
			p.killManager()
		}
	default: // ResetBefore
	}
	reset(w)
}

func (p *Proxy) killManager() {
	p.mu.Lock()
	kill := p.kill
	p.mu.Unlock()
	kill()
}

// await returns when the manager is not partitioned off, or with an error when it has given up.
func (p *Proxy) await(ctx context.Context) error {
	p.mu.Lock()
	gate := p.gate
	p.mu.Unlock()
	select {
	case <-gate:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// forwardRequest forwards a request. The answer to a watch can be delayed and cut.
func (p *Proxy) forwardRequest(w http.ResponseWriter, request *http.Request, call Call) {
	ctx, cancel := context.WithCancel(request.Context())
	defer cancel()
	s := &stream{ResponseWriter: w, proxy: p, context: ctx, cut: cancel, call: call}
	if call.Verb == "watch" {
		p.mu.Lock()
		p.watches[s] = true
		p.mu.Unlock()
		defer func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			delete(p.watches, s)
		}()
	}
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.record {
			p.calls = append(p.calls, Exchange{Call: call, Code: s.code})
		}
	}()
	p.forward.ServeHTTP(s, request.WithContext(ctx))
}
