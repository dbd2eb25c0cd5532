package testbed

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kick-dev/kick/test/internal/kubeconfig"
)

// RealNodeName is the name of the real node's Node.
const RealNodeName = "node-0"

// Names of the components of a real node.
const (
	Containerd = "containerd"
	Kubelet    = "kubelet"
	KubeProxy  = "kube-proxy"
)

//go:embed all:node
var nodeConfiguration embed.FS

func (p nodeProcess) nodeFile(name string) string { return filepath.Join(nodeDir(p.options.Dir), name) }

// configureNode writes the configuration of containerd, its network plugins and the kubelet.
func (p nodeProcess) configureNode(context.Context) error {
	terms := strings.NewReplacer(
		"@dir@", nodeDir(p.options.Dir),
		"@programs@", p.options.Binaries.Node.Runtime,
		"@holding@", p.nodeFile(holdingRole),
		"@pause@", pauseImage,
		"@registry@", NodeRegistry,
		"@bridge@", bridge,
		"@address@", bridgeAddress,
		"@pods@", bridgeRange,
		"@services@", serviceRange,
	)
	err := fs.WalkDir(nodeConfiguration, "node", func(name string, entry fs.DirEntry, err error) error {
		target := p.nodeFile(strings.TrimPrefix(name, "node"))
		if err != nil || entry.IsDir() {
			return errors.Join(err, os.MkdirAll(target, 0o755))
		}
		content, err := nodeConfiguration.ReadFile(name)
		return errors.Join(err, os.WriteFile(target, []byte(terms.Replace(string(content))), 0o644))
	})
	if err := errors.Join(err, p.installHoldingRuntime()); err != nil {
		return fmt.Errorf("configure the node: %w", err)
	}
	return nil
}

func (p nodeProcess) startContainerd(ctx context.Context) error {
	node := p.options.Binaries.Node
	return p.boot(ctx, Containerd, 0, func([]int) launch {
		return launch{
			path: node.program(Containerd),
			args: []string{"--config=" + p.nodeFile("containerd.toml")},
			env:  node.environment(),
			ready: func(ctx context.Context) error {
				_, err := output(exec.CommandContext(ctx, node.program("ctr"), "version"))
				return err
			},
		}
	})
}

func (p nodeProcess) startRealKubelet(ctx context.Context) error {
	access := p.configOf(userNode)
	access.Host = strings.Replace(access.Host, "127.0.0.1", kubeletsServerAddress, 1)
	if err := kubeconfig.Write(p.kubeconfigOf(userNode), "", access); err != nil {
		return err
	}
	return p.boot(ctx, Kubelet, 1, func(ports []int) launch {
		return launch{
			path: p.options.Binaries.Node.Kubelet,
			args: []string{
				"--config=" + p.nodeFile("kubelet.yaml"),
				"--kubeconfig=" + p.kubeconfigOf(userNode),
				"--node-ip=" + bridgeAddress,
				"--healthz-port=" + strconv.Itoa(ports[0]),
				"--v=2",
			},
			env:   p.options.Binaries.Node.environment(),
			ready: healthy("http://" + local(ports[0]) + "/healthz"),
		}
	})
}

func (p nodeProcess) startKubeProxy(ctx context.Context) error {
	return p.boot(ctx, KubeProxy, 1, func(ports []int) launch {
		return launch{
			path: p.options.Binaries.Node.KubeProxy,
			args: []string{
				"--kubeconfig=" + p.kubeconfigOf(userKubeProxy),
				"--proxy-mode=iptables",
				"--cluster-cidr=" + bridgeRange,
				"--healthz-bind-address=" + local(ports[0]),
				// Zero leaves each of these settings of the kernel as it is.
				"--oom-score-adj=0",
				"--conntrack-max-per-core=0",
				"--conntrack-tcp-timeout-established=0",
				"--conntrack-tcp-timeout-close-wait=0",
			},
			env:   p.options.Binaries.Node.environment(),
			ready: healthy("http://" + local(ports[0]) + "/healthz"),
		}
	})
}
