package readiness

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	"k8s.io/apimachinery/pkg/util/wait"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// store writes a pair to a folder as the kubelet does: both files appear at once, behind a link, and the old ones go.
func store(t *testing.T, dir string, p keyPair) {
	t.Helper()
	data := filepath.Join(dir, "..data")
	old, _ := os.Readlink(data)
	version, err := os.MkdirTemp(dir, "..version-") //nolint:usetesting // the kubelet keeps its versions beside the links
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"tls.crt": p.authority, "tls.key": p.key} {
		if err := os.WriteFile(filepath.Join(version, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(filepath.Join("..data", name), filepath.Join(dir, name)); err != nil && !os.IsExist(err) {
			t.Fatal(err)
		}
	}
	next := filepath.Join(dir, "..next")
	if err := os.Symlink(filepath.Base(version), next); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, data); err != nil {
		t.Fatal(err)
	}
	if old == "" {
		return
	}
	if err := os.RemoveAll(filepath.Join(dir, old)); err != nil {
		t.Fatal(err)
	}
}

// server is a webhook server of the kind the manager runs, with its readiness check.
type server struct {
	clock *testingclock.FakePassiveClock
	WebhookServing
}

func newServer(t *testing.T) server {
	t.Helper()
	clock := testingclock.NewFakePassiveClock(time.Now())
	return server{clock: clock, Port: freePort(t), CertDir: t.TempDir(), Clock: clock}
}

// start runs the server until the test ends, and returns once it answers.
func (s server) start(t *testing.T) {
	t.Helper()
	hooks := webhook.NewServer(webhook.Options{Host: "127.0.0.1", Port: s.Port, CertDir: s.CertDir})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- hooks.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	eventually(t, "the server answers", func() bool { _, err := s.servedCertificate(t.Context()); return err == nil })
}

func (s server) ready() error {
	return s.Check(httptest.NewRequest(http.MethodGet, "/readyz", nil))
}

func (s server) presents(t *testing.T, p keyPair) bool {
	t.Helper()
	served, err := s.servedCertificate(t.Context())
	if err != nil {
		t.Fatalf("a call failed: %v", err)
	}
	return bytes.Equal(served.Raw, p.certificate.Certificate[0])
}

func TestReadyMeansThatTheWebhookAnswersWithAValidCertificate(t *testing.T) {
	s := newServer(t)
	if err := s.ready(); err == nil || !strings.Contains(err.Error(), "does not respond") {
		t.Errorf("before the start: %v", err)
	}
	first := newKeyPair(t, "kick")
	store(t, s.CertDir, first)
	s.start(t)
	if err := s.ready(); err != nil {
		t.Errorf("with a valid certificate: %v", err)
	}
	for name, at := range map[string]time.Time{
		"before it is valid": time.Now().Add(-2 * time.Hour), "after it has expired": time.Now().Add(2 * time.Hour),
	} {
		s.clock.SetTime(at)
		if err := s.ready(); err == nil || !strings.Contains(err.Error(), "valid from") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// controller-runtime watches the files. This test pins the behaviour that KICK relies on.
func TestARenewedCertificateIsServedAndABadPairIsNot(t *testing.T) {
	s := newServer(t)
	first := newKeyPair(t, "kick")
	second := newKeyPair(t, "kick")
	third := newKeyPair(t, "kick")
	store(t, s.CertDir, first)
	s.start(t)
	if !s.presents(t, first) {
		t.Fatal("another certificate than the one on disk is served")
	}
	store(t, s.CertDir, keyPair{authority: second.authority, key: third.key}) // the key does not match yet
	for range 20 {
		if !s.presents(t, first) {
			t.Fatal("the last good pair is gone")
		}
		if err := s.ready(); err != nil {
			t.Fatalf("a mismatched pair makes the replica unready: %v", err)
		}
	}
	store(t, s.CertDir, second)
	eventually(t, "the renewed certificate is served", func() bool { return s.presents(t, second) })
	eventually(t, "the replica is ready", func() bool { return s.ready() == nil })
}

func TestAReplicaThatServesAnOldCertificateIsNotReady(t *testing.T) {
	s := newServer(t)
	first := newKeyPair(t, "kick")
	store(t, s.CertDir, first)
	s.start(t)
	elsewhere := t.TempDir()
	store(t, elsewhere, newKeyPair(t, "kick"))
	s.CertDir = elsewhere
	if err := s.ready(); err == nil || !strings.Contains(err.Error(), "from disk") {
		t.Errorf("ready: %v", err)
	}
}

func TestEachNewReasonForNotBeingReadyIsLogged(t *testing.T) {
	var logged []string
	log := funcr.New(func(_, line string) { logged = append(logged, line) }, funcr.Options{})
	var fault error
	check := withLog(log, "trust", func(*http.Request) error { return fault })
	unknown := errors.New("it contains no CA certificate yet")
	late := errors.New("connection refused")
	for _, fault = range []error{nil, unknown, unknown, late, nil, nil, late} {
		if err := check(httptest.NewRequest(http.MethodGet, "/readyz", nil)); !errors.Is(err, fault) {
			t.Errorf("the check says %v, want %v", err, fault)
		}
	}
	want := []string{unknown.Error(), late.Error(), late.Error()}
	if len(logged) != len(want) {
		t.Fatalf("logged %q, want a line for each new reason of %q", logged, want)
	}
	for i, reason := range want {
		if !strings.Contains(logged[i], reason) || !strings.Contains(logged[i], "trust") {
			t.Errorf("line %d is %s, want one that names the check and %q", i, logged[i], reason)
		}
	}
}

func TestAReplicaThatStaysUnreadyLogsAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged []string
		log := funcr.New(func(_, line string) { logged = append(logged, line) }, funcr.Options{})
		check := withLog(log, "trust", func(*http.Request) error { return errors.New("no CA") })
		for range 8 {
			_ = check(httptest.NewRequest(http.MethodGet, "/readyz", nil))
			time.Sleep(time.Minute)
		}
		if len(logged) != 2 || strings.Contains(logged[0], `"error"`) || !strings.Contains(logged[1], `"error"="no CA"`) {
			t.Errorf("logged %q, want information and then one error", logged)
		}
	})
}

func freePort(t *testing.T) int {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	return listener.Addr().(*net.TCPAddr).Port
}

// eventually waits until the condition holds. The timeout only ends a failing test.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	err := wait.PollUntilContextTimeout(t.Context(), 10*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return holds(), nil })
	if err != nil {
		t.Fatalf("timed out waiting until %s", what)
	}
}
