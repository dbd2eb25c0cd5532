package faults

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// stream is an answer on its way to the manager.
type stream struct {
	http.ResponseWriter
	proxy   *Proxy
	context context.Context
	cut     context.CancelFunc
	call    Call
	code    int
}

// WriteHeader implements http.ResponseWriter.
func (s *stream) WriteHeader(code int) {
	s.code = code
	s.ResponseWriter.WriteHeader(code)
}

// Write blocks during a partition, and while the watch is mute.
func (s *stream) Write(data []byte) (int, error) {
	if err := s.proxy.await(s.context); err != nil {
		return 0, err
	}
	if s.call.Verb == "watch" {
		if err := s.proxy.waitUnmuted(s.context, s.call.Resource); err != nil {
			return 0, err
		}
	}
	return s.ResponseWriter.Write(data)
}

// Unwrap lets http.ResponseController flush.
func (s *stream) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// initialEventsTimeout is the silence after which a watch has sent all existing objects.
const initialEventsTimeout = 300 * time.Millisecond

// cutHalf sends the first half of an answer and breaks the connection.
func (p *Proxy) cutHalf(w http.ResponseWriter, request *http.Request) {
	ctx, cancel := context.WithCancel(request.Context())
	defer cancel()
	whole := newDiscarder()
	whole.idle = time.AfterFunc(time.Minute, cancel)
	func() {
		defer func() { _ = recover() }() // The proxy panics when its source breaks off, which is what ends a watch here.
		p.forward.ServeHTTP(whole, request.WithContext(ctx))
	}()
	w.Header().Set("Content-Type", whole.header.Get("Content-Type"))
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(whole.body[:len(whole.body)/2])
	_ = http.NewResponseController(w).Flush()
	reset(w)
}

// discarder buffers an answer that the manager must not see in full.
type discarder struct {
	header http.Header
	body   []byte
	idle   *time.Timer
}

func newDiscarder() *discarder { return &discarder{header: http.Header{}} }

func (d *discarder) Header() http.Header { return d.header }

func (d *discarder) WriteHeader(int) {}

func (d *discarder) Write(data []byte) (int, error) {
	d.body = append(d.body, data...)
	if d.idle != nil {
		d.idle.Reset(initialEventsTimeout)
	}
	return len(data), nil
}

func (d *discarder) Flush() {}

// reset breaks the connection without an answer, or in the middle of it.
func reset(w http.ResponseWriter) {
	if d, ok := w.(*discarder); ok {
		d.body = nil
		return
	}
	connection, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if secure, ok := connection.(*tls.Conn); ok {
		if raw, ok := secure.NetConn().(*net.TCPConn); ok {
			_ = raw.SetLinger(0)
			_ = raw.Close()
			return
		}
	}
	_ = connection.Close()
}

// refuse answers like the API server.
func refuse(w http.ResponseWriter, code int, reason string) {
	status := metav1.Status{
		APIVersion: "v1", Kind: "Status",
		Status: metav1.StatusFailure, Code: int32(code), Reason: metav1.StatusReason(reason),
		Message: fmt.Sprintf("the fault harness answers %d", code),
	}
	if code == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(status) // The manager may be gone.
}
