package testbed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/kick-dev/kick/test/testbed/internal/client"
	"github.com/kick-dev/kick/test/testbed/internal/enclosure"
)

// RealNodeOptions describe a testbed with a real node. The fields mean the same as in Options.
type RealNodeOptions struct {
	Dir string
	// Binaries come from BuildRealNode.
	Binaries    Binaries
	CertManager bool
	Out         io.Writer `json:"-"`
}

// RealNode is a testbed whose one Node has a real kubelet and runs containers. All of it runs in an enclosure, from which only
// the API server and a registry answer on the machine's loopback interface.
type RealNode struct {
	dir     string
	address nodeAddress

	// Only the process that started the node has these.
	lock      *os.File
	enclosure *enclosure.Enclosure
}

// nodeAddress tells other processes how to reach a real node. Its file appears when the node is ready.
type nodeAddress struct {
	Binaries Binaries
	// Registry is the machine's address of the node's registry.
	Registry string
}

// nodeDir holds the configuration and the disks of a real node.
func nodeDir(dir string) string { return filepath.Join(dir, "node") }

func addressFile(dir string) string { return filepath.Join(nodeDir(dir), "address.json") }

// StartRealNode starts a testbed with a real node and returns when it takes Pods. When it fails, nothing is left running. The
// executable must call PlayRole before it does anything else.
func StartRealNode(ctx context.Context, options RealNodeOptions) (*RealNode, error) {
	began := time.Now()
	common, err := Options{Dir: options.Dir, Out: options.Out}.complete()
	if err != nil {
		return nil, fmt.Errorf("start testbed: %w", err)
	}
	options.Dir = common.Dir
	if err := CheckRealNode(options.Dir); err != nil {
		return nil, err
	}
	n := &RealNode{dir: options.Dir}
	if n.lock, err = own(n.dir); err != nil {
		return nil, err
	}
	if err = n.enclose(options); err == nil {
		err = n.awaitReady(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, n.Stop(ctx))
	}
	_, _ = fmt.Fprintf(common.Out, "%-24s ready in %s\n", "real node", time.Since(began).Round(100*time.Millisecond))
	return n, nil
}

// AttachRealNode returns a handle to the real node that another process runs in a folder.
func AttachRealNode(dir string) (*RealNode, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("find the folder: %w", err)
	}
	if _, running, err := Owner(dir); err != nil || !running {
		return nil, errors.Join(fmt.Errorf("no testbed runs in %s", dir), err)
	}
	n := &RealNode{dir: dir}
	if err := n.readAddress(); err != nil {
		return nil, err
	}
	return n, nil
}

// enclose starts the node process. A socket stays in the network in which it was made, so these two lead from the machine inside.
func (n *RealNode) enclose(options RealNodeOptions) error {
	encoded, err := json.Marshal(options)
	if err := errors.Join(err, os.RemoveAll(nodeDir(n.dir)), os.MkdirAll(nodeDir(n.dir), 0o755)); err != nil {
		return fmt.Errorf("prepare the node: %w", err)
	}
	server, serverErr := loopbackSocket()
	defer func() { _ = server.Close() }()
	registry, registryErr := loopbackSocket()
	defer func() { _ = registry.Close() }()
	folderErr := os.MkdirAll(filepath.Dir(n.log()), 0o755)
	log, logErr := os.Create(n.log())
	defer func() { _ = log.Close() }()
	if err := errors.Join(serverErr, registryErr, folderErr, logErr); err != nil {
		return fmt.Errorf("prepare the node: %w", err)
	}
	n.enclosure, err = enclosure.Start(enclosure.Spec{
		Dir:      nodeDir(n.dir),
		Hostname: RealNodeName,
		Resident: []string{nodeProcessRole, string(encoded)},
		Files:    []*os.File{serverFile: server, registryFile: registry, ownersLockFile: n.lock},
		Log:      log,
	})
	return err
}

func loopbackSocket() (*os.File, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, err
	}
	defer func() { _ = listener.Close() }()
	return listener.File()
}

// awaitReady needs no limit of its own, because each step of the node process has one.
func (n *RealNode) awaitReady(ctx context.Context) error {
	for n.readAddress() != nil {
		select {
		case <-n.enclosure.Done():
			return &StartError{Component: "the real node", Log: n.log(), Tail: logTail(n.log(), 0), Err: errors.New("it has ended")}
		case <-ctx.Done():
			return fmt.Errorf("start the real node: %w", context.Cause(ctx))
		case <-time.After(pollInterval):
		}
	}
	return nil
}

func (n *RealNode) readAddress() error {
	content, err := os.ReadFile(addressFile(n.dir))
	if err != nil {
		return fmt.Errorf("no real node is ready in %s: %w", n.dir, err)
	}
	return json.Unmarshal(content, &n.address)
}

func (n *RealNode) log() string { return filepath.Join(n.dir, "logs", "enclosure.log") }

// Stop kills all processes and containers, and returns when nothing is left of them but logs. Only the owner can stop a node.
func (n *RealNode) Stop(context.Context) error {
	if n.lock == nil {
		return errors.New("stop the real node: another process owns it")
	}
	var err error
	if n.enclosure != nil {
		if err = n.enclosure.Close(); err != nil {
			err = fmt.Errorf("%w; see %s", err, n.log())
		}
	}
	return errors.Join(err, os.RemoveAll(addressFile(n.dir)), n.lock.Close())
}

// Dir is the testbed's folder. The node sees it under the same path, so Pods can mount it.
func (n *RealNode) Dir() string { return n.dir }

// RESTConfig is the access of an administrator.
func (n *RealNode) RESTConfig() (*rest.Config, error) {
	config, err := clientcmd.BuildConfigFromFlags("", client.Kubeconfig(n.dir))
	if err != nil {
		return nil, fmt.Errorf("read the kubeconfig: %w", err)
	}
	config.QPS = clientQPS
	config.Burst = clientBurst
	return config, nil
}

// Client runs a program of the machine with the administrator's kubeconfig, and returns its output.
func (n *RealNode) Client(ctx context.Context, path string, arguments ...string) (string, error) {
	return run(n.ClientCommand(ctx, path, arguments...))
}

// ClientCommand prepares the command that Client runs.
func (n *RealNode) ClientCommand(ctx context.Context, path string, arguments ...string) *exec.Cmd {
	return client.Command(ctx, n.dir, path, arguments...)
}

// Binaries returns the testbed's executables.
func (n *RealNode) Binaries() Binaries { return n.address.Binaries }

// runInside runs a program of the container runtime's folder in the node's namespaces.
func (n *RealNode) runInside(ctx context.Context, program string, arguments ...string) error {
	pid, err := enclosure.InitPID(nodeDir(n.dir))
	if err != nil {
		return err
	}
	node := n.address.Binaries.Node
	enter := []string{"nsenter", "-t", strconv.Itoa(pid), "-m", "-n", "-p", "--", node.program(program)}
	cmd := exec.CommandContext(ctx, node.program("busybox"), append(enter, arguments...)...)
	cmd.Env = node.environment()
	_, err = output(cmd)
	return err
}
