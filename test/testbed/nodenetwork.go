package testbed

import (
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
)

// The network of a real node is loopback and one bridge.
const (
	bridge        = "cni0"
	bridgeAddress = "10.200.0.1"
	bridgeMask    = "/22"
	bridgeRange   = "10.200.0.0" + bridgeMask
	// kubeletsServerAddress is the address under which only the kubelet knows the API server, so that a rule can separate the two.
	kubeletsServerAddress = "127.0.0.2"
)

// createNetwork adds no default route.
func (n NodeBinaries) createNetwork(ctx context.Context) error {
	for _, arguments := range [][]string{
		{"link", "set", "lo", "up"},
		{"link", "add", bridge, "type", "bridge"},
		// A bridge without an address of its own would change it as Pods come and go.
		{"link", "set", bridge, "address", "02:00:00:00:00:01"},
		{"address", "add", bridgeAddress + bridgeMask, "dev", bridge},
		{"link", "set", bridge, "up"},
		{"route", "add", serviceRange, "dev", bridge},
	} {
		ip := exec.CommandContext(ctx, n.program("busybox"), append([]string{"ip"}, arguments...)...)
		if _, err := run(ip); err != nil {
			return fmt.Errorf("create the node's network: %w", err)
		}
	}
	return nil
}

// CutOffKubelet drops all packets between the kubelet and the API server. Containers and KICK keep running.
func (n *RealNode) CutOffKubelet(ctx context.Context) error {
	return n.changePartition(ctx, "--insert")
}

// ReconnectKubelet ends CutOffKubelet.
func (n *RealNode) ReconnectKubelet(ctx context.Context) error {
	return n.changePartition(ctx, "--delete")
}

// changePartition covers both directions. A kubelet that only cannot send would still hear of changes.
func (n *RealNode) changePartition(ctx context.Context, change string) error {
	for _, direction := range []string{"--source", "--destination"} {
		if err := n.runInside(ctx, "iptables", "--wait", change, "INPUT", direction, kubeletsServerAddress, "--jump", "DROP"); err != nil {
			return fmt.Errorf("change the kubelet's connection: %w", err)
		}
	}
	return nil
}

// forward joins each connection of a listener to an address, until the listener fails.
func forward(listener net.Listener, address string) error {
	for {
		outer, err := listener.Accept()
		if err != nil {
			return fmt.Errorf("forward to %s: %w", address, err)
		}
		go join(outer, address)
	}
}

func join(outer net.Conn, address string) {
	defer func() { _ = outer.Close() }()
	inner, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(inner, outer)
		_ = inner.Close()
	}()
	_, _ = io.Copy(outer, inner)
}
