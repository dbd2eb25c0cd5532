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

//go:embed node
var nodeConfiguration embed.FS

func (t *Testbed) nodeFile(name string) string { return filepath.Join(nodeDir(t.options.Dir), name) }

// configureNode writes the configuration of containerd, its network plugins and the kubelet.
func (t *Testbed) configureNode(context.Context) error {
	terms := strings.NewReplacer(
		"@dir@", nodeDir(t.options.Dir),
		"@programs@", t.options.Binaries.Node.Runtime,
		"@holding@", t.nodeFile(holdingRole),
		"@pause@", pauseImage,
		"@bridge@", bridge,
		"@address@", bridgeAddress,
		"@pods@", bridgeRange,
		"@services@", serviceRange,
	)
	err := fs.WalkDir(nodeConfiguration, "node", func(name string, entry fs.DirEntry, err error) error {
		target := t.nodeFile(strings.TrimPrefix(name, "node"))
		if err != nil || entry.IsDir() {
			return errors.Join(err, os.MkdirAll(target, 0o755))
		}
		content, err := nodeConfiguration.ReadFile(name)
		return errors.Join(err, os.WriteFile(target, []byte(terms.Replace(string(content))), 0o644))
	})
	if err := errors.Join(err, t.installHoldingRuntime()); err != nil {
		return fmt.Errorf("configure the node: %w", err)
	}
	return nil
}

func (t *Testbed) startContainerd(ctx context.Context) error {
	node := t.options.Binaries.Node
	return t.boot(ctx, Containerd, 0, func([]int) launch {
		return launch{
			path: node.program(Containerd),
			args: []string{"--config=" + t.nodeFile("containerd.toml")},
			env:  node.environment(),
			ready: func(ctx context.Context) error {
				_, err := output(exec.CommandContext(ctx, node.program("ctr"), "version"))
				return err
			},
		}
	})
}

func (t *Testbed) startRealKubelet(ctx context.Context) error {
	access := t.configOf(userNode)
	access.Host = strings.Replace(access.Host, "127.0.0.1", kubeletsServerAddress, 1)
	if err := kubeconfig.Write(t.kubeconfigOf(userNode), "", access); err != nil {
		return err
	}
	return t.boot(ctx, Kubelet, 1, func(ports []int) launch {
		return launch{
			path: t.options.Binaries.Node.Kubelet,
			args: []string{
				"--config=" + t.nodeFile("kubelet.yaml"),
				"--kubeconfig=" + t.kubeconfigOf(userNode),
				"--node-ip=" + bridgeAddress,
				"--healthz-port=" + strconv.Itoa(ports[0]),
				"--v=2",
			},
			env:   t.options.Binaries.Node.environment(),
			ready: healthy("http://" + local(ports[0]) + "/healthz"),
		}
	})
}

func (t *Testbed) startKubeProxy(ctx context.Context) error {
	return t.boot(ctx, KubeProxy, 1, func(ports []int) launch {
		return launch{
			path: t.options.Binaries.Node.KubeProxy,
			args: []string{
				"--kubeconfig=" + t.kubeconfigOf(userKubeProxy),
				"--proxy-mode=iptables",
				"--cluster-cidr=" + bridgeRange,
				"--healthz-bind-address=" + local(ports[0]),
				// Zero leaves each of these settings of the kernel as it is.
				"--oom-score-adj=0",
				"--conntrack-max-per-core=0",
				"--conntrack-tcp-timeout-established=0",
				"--conntrack-tcp-timeout-close-wait=0",
			},
			env:   t.options.Binaries.Node.environment(),
			ready: healthy("http://" + local(ports[0]) + "/healthz"),
		}
	})
}
