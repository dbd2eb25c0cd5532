package testbed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/kick-dev/kick/test/internal/kubeconfig"
	"github.com/kick-dev/kick/test/internal/process"
	"github.com/kick-dev/kick/test/testbed/internal/enclosure"
	"github.com/kick-dev/kick/test/testbed/internal/isolation"
)

// nodeProcessRole is the name under which the executable runs the testbed inside the enclosure.
const nodeProcessRole = "testbed-resident"

// The files that the node process inherits.
const (
	serverFile = iota
	registryFile
	ownersLockFile
	inheritedFiles
)

// PlayRole does not return if this process is a part of a real node, or of Isolate. Both start their owner's executable under other
// names.
func PlayRole() {
	isolation.PlayRole()
	enclosure.PlayRole()
	play := map[string]func() error{nodeProcessRole: runNodeProcess, holdingRole: runHoldingRuntime}[filepath.Base(os.Args[0])]
	if play != nil {
		fmt.Fprintln(os.Stderr, play())
		os.Exit(1)
	}
}

// runNodeProcess runs the control plane and the node. It returns only if they fail, because the end of the enclosure kills it.
func runNodeProcess() error {
	var options RealNodeOptions
	files := enclosure.Inherited(inheritedFiles)
	server, serverErr := net.FileListener(files[serverFile])
	registry, registryErr := net.FileListener(files[registryFile])
	if err := errors.Join(serverErr, registryErr, json.Unmarshal([]byte(os.Args[1]), &options)); err != nil {
		return fmt.Errorf("take over from the owner: %w", err)
	}
	r := nodeProcess{newTestbed(Options{
		Dir: options.Dir, Binaries: options.Binaries, CertManager: options.CertManager, Nodes: 1, Out: os.Stdout,
	})}
	r.spawner = process.NewSpawner()
	r.servers.enclosed = true
	if err := r.startEnclosed(context.Background()); err != nil {
		return err
	}
	if err := r.publish(server.Addr(), registry.Addr()); err != nil {
		return fmt.Errorf("publish the node's address: %w", err)
	}
	failed := make(chan error)
	go func() { failed <- forward(server, strings.TrimPrefix(r.server, "https://")) }()
	go func() { failed <- forward(registry, NodeRegistry) }()
	return <-failed
}

// nodeProcess is the testbed that runs in the enclosure, beside a real node.
type nodeProcess struct{ *Testbed }

func (p nodeProcess) startEnclosed(ctx context.Context) error {
	return inOrder(
		p.prepare,
		p.options.Binaries.Node.createNetwork,
		p.configureNode,
		inParallel(
			inOrder(p.servers.startEtcd, p.servers.startAPIServer),
			inOrder(p.options.Binaries.Node.startRegistry, p.startContainerd),
		),
		inParallel(
			p.servers.startControllerManager,
			p.servers.startScheduler,
			p.startRealKubelet,
			p.startKubeProxy,
			p.createHoldingRuntimeClass,
			p.servers.startCertManager,
		),
		p.nodes.awaitCluster,
	)(ctx)
}

// publish points the administrator's kubeconfig at the machine's side of the API server, and tells the owner that the node is ready.
func (p nodeProcess) publish(server, registry net.Addr) error {
	access := p.RESTConfig()
	access.Host = "https://" + server.String()
	if err := kubeconfig.Write(p.Kubeconfig(), "", access); err != nil {
		return err
	}
	address, err := json.Marshal(nodeAddress{Binaries: p.options.Binaries, Registry: registry.String()})
	if err != nil {
		return err
	}
	return os.WriteFile(addressFile(p.options.Dir), address, 0o644)
}
