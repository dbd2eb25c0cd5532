package telemetry

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/internal/testing/collector"
)

// startCollector starts a collector and stops it at the end of the test.
func startCollector(t *testing.T, options ...grpc.ServerOption) *collector.Collector {
	t.Helper()
	c, err := collector.Start(collector.Loopback, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	return c
}

// sendTraces sends a number of traces to the endpoint and flushes them.
func sendTraces(t *testing.T, endpoint string, log logr.Logger, count int) {
	t.Helper()
	address, err := ParseCollector(endpoint)
	if err != nil {
		t.Fatal(err)
	}
	traces, flush, err := ExportTraces(address, "kick-system", "v1.2.3", log)
	if err != nil {
		t.Fatal(err)
	}
	endRestarts(traces, count)
	flush(time.Minute)
}

// endRestarts records the end of a number of restarts.
func endRestarts(traces *report.Traces, count int) {
	at := metav1.NewMicroTime(time.Now())
	for range count {
		ended := &v1alpha1.KickRequest{
			Namespace: "shop", Name: "deployment-web", UID: types.UID("u"),
			Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: "web"}},
			Status: v1alpha1.KickRequestStatus{
				Phase: v1alpha1.PhaseSucceeded, CompletedAt: &at, CurrentRollout: &v1alpha1.Rollout{Stamp: "s", StartedAt: at},
				Conditions: []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonSucceeded}},
			},
		}
		traces.RecordStatus(&report.TraceHistory{}, &v1alpha1.KickRequest{}, ended, at.Time)
	}
}

func TestWithoutAnEndpointThereAreNoTraces(t *testing.T) {
	traces, flush, err := ExportTraces(nil, "kick-system", "v1.2.3", discardLog)
	if traces != nil || err != nil {
		t.Fatalf("%v, %v", traces, err)
	}
	endRestarts(traces, 1)
	flush(time.Minute)
}

func TestTracesSayWhichProcessSentThem(t *testing.T) {
	for name, tc := range map[string]struct {
		environment map[string]string
		want        map[string]string
	}{
		"outside of a Pod": {nil, map[string]string{
			"service.name": "kick", "service.version": "v1.2.3", "k8s.namespace.name": "kick-system",
			"k8s.pod.name": "", "service.instance.id": "",
		}},
		"in a Pod": {map[string]string{"POD_NAME": "kick-0"}, map[string]string{
			"service.name": "kick", "k8s.pod.name": "kick-0", "service.instance.id": "kick-0",
		}},
		"with overrides from the environment": {
			map[string]string{"OTEL_SERVICE_NAME": "restarts", "OTEL_RESOURCE_ATTRIBUTES": "k8s.cluster.name=blue"},
			map[string]string{"service.name": "restarts", "k8s.cluster.name": "blue", "k8s.namespace.name": "kick-system"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("POD_NAME", "")
			for variable, value := range tc.environment {
				t.Setenv(variable, value)
			}
			c := startCollector(t)
			sendTraces(t, "http://"+c.Address(), discardLog, 1)
			spans := c.Spans()
			if len(spans) == 0 {
				t.Fatal("no span came in")
			}
			for key, want := range tc.want {
				if got := spans[0].Process[key]; got != want {
					t.Errorf("%s is %q, want %q", key, got, want)
				}
			}
		})
	}
}

func TestTheEnvironmentConfiguresTheSDK(t *testing.T) {
	t.Run("headers", func(t *testing.T) {
		t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "authorization=Bearer%20t0k3n")
		c := startCollector(t)
		sendTraces(t, "http://"+c.Address(), discardLog, 1)
		if got := c.Requests()[0].Headers.Get("authorization"); len(got) != 1 || got[0] != "Bearer t0k3n" {
			t.Errorf("the header is %q", got)
		}
	})
	t.Run("invalid headers are logged without their values", func(t *testing.T) {
		for headers, want := range map[string]string{
			"authorization=Bearer%20t0k3n%2": "escape header value", "t0k3n": "parse headers", "authorization t0k3n=x": "parse headers",
		} {
			t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", headers)
			c := startCollector(t)
			log := &lines{}
			sendTraces(t, "http://"+c.Address(), log.logger(), 1)
			if text := strings.Join(log.all(), "\n"); !strings.Contains(text, want) || strings.Contains(text, "t0k3n") {
				t.Errorf("%s: the log says %q, want %q and no value", headers, text, want)
			}
		}
	})
	t.Run("sampling", func(t *testing.T) {
		for sampler, want := range map[string]int{"always_on": 3 * 20, "always_off": 0} {
			t.Setenv("OTEL_TRACES_SAMPLER", sampler)
			c := startCollector(t)
			sendTraces(t, "http://"+c.Address(), discardLog, 20)
			if got := len(c.Spans()); got != want {
				t.Errorf("%s: %d spans, want %d", sampler, got, want)
			}
		}
		t.Setenv("OTEL_TRACES_SAMPLER", "parentbased_traceidratio")
		t.Setenv("OTEL_TRACES_SAMPLER_ARG", "0.5")
		c := startCollector(t)
		sendTraces(t, "http://"+c.Address(), discardLog, 200)
		if got := len(c.Spans()); got == 0 || got >= 3*200 || got%3 != 0 {
			t.Errorf("%d spans, want some traces, each with all its spans", got)
		}
	})
	t.Run("certificates", func(t *testing.T) {
		ours := newKeyPair(t, "localhost")
		client := newKeyPair(t, "kick")
		clients := x509.NewCertPool()
		clients.AppendCertsFromPEM([]byte(client.authority))
		c := startCollector(t, grpc.Creds(credentials.NewTLS(&tls.Config{
			Certificates: []tls.Certificate{ours.certificate}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clients,
		})))
		_, port, _ := net.SplitHostPort(c.Address())
		endpoint := "https://localhost:" + port
		t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "500") // Milliseconds, for the attempts that are refused.

		refused := &lines{}
		sendTraces(t, endpoint, refused.logger(), 1)
		if len(c.Requests()) != 0 || len(refused.all()) == 0 {
			t.Errorf("an untrusted collector received traces; the log says %q", refused.all())
		}
		folder := t.TempDir()
		file := func(name, text string) string {
			path := filepath.Join(folder, name)
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			return path
		}
		t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "60000")
		t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", file("ca.crt", ours.authority))
		t.Setenv("OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", file("tls.crt", client.authority))
		t.Setenv("OTEL_EXPORTER_OTLP_CLIENT_KEY", file("tls.key", client.key))
		sendTraces(t, endpoint, discardLog, 1)
		if len(c.Spans()) == 0 {
			t.Error("no span came in over TLS")
		}
	})
}

// discardLog is a log that nobody reads.
var discardLog = (&lines{}).logger()

// lines is a log that can be read.
type lines struct {
	mu   sync.Mutex
	text []string
}

func (l *lines) logger() logr.Logger {
	return funcr.New(func(_, line string) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.text = append(l.text, line)
	}, funcr.Options{})
}

func (l *lines) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]string{}, l.text...)
}

func TestAnUnreachableCollectorBlocksNothingAndIsLoggedOnce(t *testing.T) {
	gone, err := collector.Start(collector.Loopback)
	if err != nil {
		t.Fatal(err)
	}
	gone.Stop()
	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "100")
	t.Setenv("OTEL_BSP_MAX_QUEUE_SIZE", "8")
	t.Setenv("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "4")
	log := &lines{}
	sendTraces(t, "http://"+gone.Address(), log.logger(), 1000) // Far more than the queue holds.
	dropped := 0
	for _, line := range log.all() {
		if strings.Contains(line, "traces were dropped") {
			dropped++
		}
	}
	if dropped != 1 {
		t.Errorf("the log says %d times that traces are dropped: %q", dropped, log.all())
	}
}

// keyPair is a certificate for one name, which is its own authority.
type keyPair struct {
	certificate    tls.Certificate
	authority, key string // PEM
}

func newKeyPair(t *testing.T, name string) keyPair {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	own, err := cert.NewSelfSignedCACert(cert.Config{CommonName: name}, key)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := keyutil.MarshalPrivateKeyToPEM(key)
	if err != nil {
		t.Fatal(err)
	}
	return keyPair{
		certificate: tls.Certificate{Certificate: [][]byte{own.Raw}, PrivateKey: key},
		authority:   string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Raw})), key: string(encoded),
	}
}
