package testbed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"

	"github.com/kick-dev/kick/test/testbed/internal/egress"
)

// lateResolver refuses until the resolver that it stands for is set: the API
// server needs the proxy, and the resolver needs the API server.
type lateResolver struct {
	resolver atomic.Pointer[egress.Services]
}

func (l *lateResolver) set(resolver *egress.Services) { l.resolver.Store(resolver) }

func (l *lateResolver) Resolve(host string, port int) (string, error) {
	resolver := l.resolver.Load()
	if resolver == nil {
		return "", errors.New("the testbed is still starting")
	}
	return resolver.Resolve(host, port)
}

// egressServer takes the connections of the API server to Services and Pods.
type egressServer struct {
	*site
	resolver lateResolver
	proxy    *egress.Proxy
}

func (e *egressServer) listenForEgress(context.Context) error {
	var err error
	if e.proxy, err = egress.Listen(&e.resolver); err != nil {
		return err
	}
	if err := os.WriteFile(e.egressFile(), []byte(e.egressConfiguration()), 0o644); err != nil {
		return fmt.Errorf("write egress configuration: %w", err)
	}
	return nil
}

func (e *egressServer) egressConfiguration() string {
	return fmt.Sprintf(`apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
- name: cluster
  connection:
    proxyProtocol: HTTPConnect
    transport:
      uds:
        udsName: %s
`, e.proxy.Socket())
}

func (e *egressServer) close() error {
	if e.proxy == nil {
		return nil
	}
	return e.proxy.Close()
}
