package main

import (
	"bytes"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// role is the environment variable that makes the test binary act as another program.
const role = "KICK_TEST_ROLE"

func TestMain(m *testing.M) {
	if os.Getenv(role) == "manager" {
		main()
		return
	}
	os.Exit(m.Run())
}

// child is a manager in a process of its own.
type child struct {
	command *exec.Cmd
	probes  string
	output  *output
}

// output can be read while it is written.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(text []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(text)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// startProcess runs a manager against the API server of the config.
func startProcess(t *testing.T, config *rest.Config, environment ...string) *child {
	t.Helper()
	access := clientcmdapi.NewConfig()
	access.Clusters["c"] = &clientcmdapi.Cluster{Server: config.Host, CertificateAuthorityData: config.CAData, TLSServerName: config.ServerName}
	access.Contexts["c"] = &clientcmdapi.Context{Cluster: "c"}
	access.CurrentContext = "c"
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*access, kubeconfig); err != nil {
		t.Fatal(err)
	}
	p := &child{probes: fmt.Sprintf("127.0.0.1:%d", freePort(t)), output: &output{}}
	p.command = exec.Command(os.Args[0], "--namespace=kick-system", "--webhook=false", "--metrics-bind-address=0",
		"--health-probe-bind-address="+p.probes)
	p.command.Env = append([]string{role + "=manager", "KUBECONFIG=" + kubeconfig, "HOME=" + t.TempDir()}, environment...)
	p.command.Stdout = p.output
	p.command.Stderr = p.output
	if err := p.command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = p.command.Process.Kill()
		_ = p.command.Wait()
		if t.Failed() {
			t.Log(p.output)
		}
	})
	return p
}

// probe returns the HTTP status that a probe gets, zero for none.
func (p *child) probe(path string) int {
	response, err := http.Get("http://" + p.probes + path)
	if err != nil {
		return 0
	}
	_, _ = io.Copy(io.Discard, response.Body)
	_ = response.Body.Close()
	return response.StatusCode
}

func (p *child) hasLogged(text string) bool { return strings.Contains(p.output.String(), text) }

func TestTheManagerReachesItsAPIServerBesideAProxy(t *testing.T) {
	var direct, proxied atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		proxied.Store(true)
		w.WriteHeader(http.StatusProxyAuthRequired)
	}))
	t.Cleanup(proxy.Close)
	_, config := apiServer(t, func(w http.ResponseWriter, _ *http.Request) {
		direct.Store(true)
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	const host = "0.0.0.0" // It leads to the loopback interface too, but Go does not exempt it from a proxy.
	config.ServerName = "127.0.0.1"
	config.Host = strings.Replace(config.Host, config.ServerName, host, 1)
	startProcess(t, config, "HTTPS_PROXY="+proxy.URL, "KUBERNETES_SERVICE_HOST="+host)
	eventually(t, "the manager sends a request", func() bool { return direct.Load() || proxied.Load() })
	if proxied.Load() {
		t.Error("the manager has asked the proxy for its API server")
	}
}

func TestAReplicaWithoutAnAPIServerIsAliveAndNotReady(t *testing.T) {
	server, config := apiServer(t, http.NotFound)
	server.Close()
	p := startProcess(t, config)
	eventually(t, "the reason is logged", func() bool { return p.hasLogged("waiting for the API server") && p.hasLogged("connection refused") })
	for path, want := range map[string]int{
		"/healthz": http.StatusOK, "/healthz/ping": http.StatusOK, "/readyz": http.StatusServiceUnavailable,
	} {
		if got := p.probe(path); got != want {
			t.Errorf("%s is answered with %d, want %d", path, got, want)
		}
	}
	if err := p.command.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := p.command.Wait(); err != nil {
		t.Errorf("the manager fails on SIGTERM: %v", err)
	}
}

func TestARejectedReplicaExitsWithTheReason(t *testing.T) {
	_, config := apiServer(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	p := startProcess(t, config)
	if err := p.command.Wait(); err == nil || !p.hasLogged("manager: ask the API server for its kinds") || !p.hasLogged("provide credentials") {
		t.Errorf("it ends with %v", err)
	}
}

// apiServer starts a fake API server and returns it with a client config.
func apiServer(t *testing.T, response http.HandlerFunc) (*httptest.Server, *rest.Config) {
	t.Helper()
	server := httptest.NewTLSServer(response)
	t.Cleanup(server.Close)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return server, &rest.Config{Host: server.URL, CAData: authority}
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
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	err := wait.PollUntilContextTimeout(t.Context(), 10*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return condition(), nil })
	if err != nil {
		t.Fatalf("timed out waiting until %s", what)
	}
}
