package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"

	"github.com/kick-dev/kick/test/internal/kubeconfig"
	"github.com/kick-dev/kick/test/internal/loopback"
	"github.com/kick-dev/kick/test/internal/process"
)

const ownNamespace = "kick-system"

// freePorts serves all managers, so that a stopped manager keeps its ports.
var freePorts loopback.Ports

// Manager is one replica of the manager: a process with a proxy of its own.
type Manager struct {
	Proxy *Proxy
	// Log is the path of the manager's output, across all its restarts.
	Log string

	path, dir, probes, metrics string
	arguments, environment     []string
	spawner                    *process.Spawner

	mu      sync.Mutex
	process *process.Process
}

// ManagerOptions say how to run a replica.
type ManagerOptions struct {
	Name, Path, Dir string
	// Server leads to the API server. Token belongs to the manager's service account.
	Server *rest.Config
	Token  string
	// Arguments are added to the flags for ports and paths.
	Arguments []string
}

// NewManager prepares a replica, which Start then runs.
func NewManager(options ManagerOptions) (*Manager, error) {
	proxy, err := NewProxy(options.Server)
	if err != nil {
		return nil, err
	}
	m := &Manager{
		Proxy: proxy, Log: filepath.Join(options.Dir, options.Name+".log"),
		path: options.Path, dir: filepath.Join(options.Dir, options.Name), spawner: process.NewSpawner(),
	}
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return nil, err
	}
	if err := writePair(m.dir); err != nil {
		return nil, err
	}
	access := &rest.Config{Host: proxy.URL, BearerToken: options.Token, CAData: proxy.Certificate}
	config := filepath.Join(m.dir, "kubeconfig")
	if err := kubeconfig.Write(config, ownNamespace, access); err != nil {
		return nil, err
	}
	ports, err := freePorts.Several(3)
	if err != nil {
		return nil, err
	}
	m.probes = loopback.Address(ports[0])
	m.metrics = loopback.Address(ports[1])
	m.arguments = append([]string{
		"--namespace=" + ownNamespace, "--zap-log-level=debug", "--kube-api-qps=500", "--kube-api-burst=1000",
		"--health-probe-bind-address=" + m.probes, "--metrics-bind-address=" + m.metrics,
		fmt.Sprintf("--webhook-port=%d", ports[2]), "--webhook-cert-dir=" + m.dir,
	}, options.Arguments...)
	m.environment = []string{"KUBECONFIG=" + config, "HOME=" + m.dir, "TMPDIR=" + m.dir, "PATH=" + os.Getenv("PATH")}
	proxy.KillWith(m.Kill)
	return m, nil
}

// writePair writes tls.crt and tls.key into a folder, like a mounted TLS Secret.
func writePair(dir string) error {
	chain, key, err := cert.GenerateSelfSignedCertKey("127.0.0.1", nil, nil)
	if err != nil {
		return fmt.Errorf("make a certificate: %w", err)
	}
	return errors.Join(cert.WriteCert(filepath.Join(dir, "tls.crt"), chain), keyutil.WriteKey(filepath.Join(dir, "tls.key"), key))
}

// Start runs the manager, unless it runs already.
func (m *Manager) Start() (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process == nil || !m.process.Alive() {
		m.process, err = m.spawner.Start(process.Spec{Path: m.path, Args: m.arguments, Env: m.environment, Dir: m.dir, Log: m.Log})
	}
	return err
}

// live returns the process, or nil if none runs.
func (m *Manager) live() *process.Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process == nil || !m.process.Alive() {
		return nil
	}
	return m.process
}

// Kill sends SIGKILL and waits until the process is gone.
func (m *Manager) Kill() {
	if p := m.live(); p != nil {
		p.Kill()
	}
}

// Stop sends SIGTERM and waits until the process is gone.
func (m *Manager) Stop() {
	if p := m.live(); p != nil {
		_ = p.Resume()
		p.Stop(30 * time.Second)
	}
}

// Signal sends a signal to the process.
func (m *Manager) Signal(signal syscall.Signal) error {
	if p := m.live(); p != nil {
		return p.Signal(signal)
	}
	return os.ErrProcessDone
}

// Running reports whether the process lives. A paused process does.
func (m *Manager) Running() bool { return m.live() != nil }

// Ready asks the readiness probe and returns why it is not, if so.
func (m *Manager) Ready(ctx context.Context) error { return m.probe(ctx, "/readyz") }

// Alive asks the liveness probe and returns why it is not, if so.
func (m *Manager) Alive(ctx context.Context) error { return m.probe(ctx, "/healthz") }

func (m *Manager) probe(ctx context.Context, path string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return loopback.Probe(ctx, "http://"+m.probes+path+"?verbose=1", nil)
}

// Logged returns the manager's log from an offset that LogSize gave.
func (m *Manager) Logged(since int64) string {
	content, err := os.ReadFile(m.Log)
	if err != nil || int64(len(content)) < since {
		return ""
	}
	return string(content[since:])
}

// LogSize is the current length of the log.
func (m *Manager) LogSize() int64 {
	info, err := os.Stat(m.Log)
	if err != nil {
		return 0
	}
	return info.Size()
}

// Panicked returns the first panic or data race in the log, if there is one.
func (m *Manager) Panicked() string {
	for line := range strings.Lines(m.Logged(0)) {
		if strings.Contains(line, "panic:") || strings.Contains(line, "Observed a panic") || strings.Contains(line, "DATA RACE") {
			return line
		}
	}
	return ""
}

// Close ends the process and its proxy.
func (m *Manager) Close() {
	m.spawner.Close()
	m.Proxy.Close()
}
