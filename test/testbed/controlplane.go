package testbed

import (
	"context"
	_ "embed"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"

	"github.com/kick-dev/kick/test/internal/loopback"
)

const (
	serviceRange        = "10.96.0.0/16"
	kubernetesServiceIP = "10.96.0.1"
	// advertiseAddress stands for the API server in the EndpointSlice of the kubernetes Service. No process dials it. Without
	// it, the API server would need a network interface besides loopback.
	advertiseAddress = "192.0.2.1"
)

//go:embed auditpolicy.yaml
var auditPolicy []byte

// servers starts the programs of the control plane.
type servers struct {
	*supervisor
	// enclosed is true for the testbed that runs beside a real node.
	enclosed bool
	// etcdURL is known once its port is.
	etcdURL string
}

func (s *servers) startEtcd(ctx context.Context) error {
	return s.boot(ctx, Etcd, 2, func(ports []int) launch {
		client := "http://" + local(ports[0])
		peer := "http://" + local(ports[1])
		s.etcdURL = client
		return launch{
			path: s.options.Binaries.Etcd,
			args: []string{
				"--data-dir=" + s.EtcdDir(),
				"--listen-client-urls=" + client,
				"--advertise-client-urls=" + client,
				"--listen-peer-urls=" + peer,
				"--initial-advertise-peer-urls=" + peer,
				"--initial-cluster=default=" + peer,
				// A testbed does not survive a crash of the machine anyway.
				"--unsafe-no-fsync",
				// The default of 2 GiB ends a benchmark of a large cluster.
				"--quota-backend-bytes=" + strconv.Itoa(8<<30),
			},
			ready: healthy(client + "/health"),
		}
	})
}

func (s *servers) startAPIServer(ctx context.Context) error {
	policy := s.auditPolicyFile()
	if err := os.WriteFile(policy, auditPolicy, 0o644); err != nil {
		return fmt.Errorf("write audit policy: %w", err)
	}
	server, err := s.bootAPIServer(ctx, APIServer,
		"--audit-policy-file="+policy,
		"--audit-log-path="+s.auditLog(),
		// One file for the life of a testbed: marks in it are offsets.
		"--audit-log-maxsize=100000",
	)
	if err != nil {
		return err
	}
	s.server = server
	return s.writeKubeconfigs()
}

// bootAPIServer starts an API server for the first time and returns its URL.
func (s *servers) bootAPIServer(ctx context.Context, name string, further ...string) (string, error) {
	var server string
	err := s.boot(ctx, name, 1, func(ports []int) launch {
		url := "https://" + local(ports[0])
		server = url
		return launch{
			path:  s.options.Binaries.APIServer,
			args:  append(s.apiServerArguments(ports[0]), further...),
			ready: func(ctx context.Context) error { return s.apiServerReady(ctx, url) },
		}
	})
	return server, err
}

func (s *servers) auditPolicyFile() string { return filepath.Join(s.options.Dir, "audit-policy.yaml") }

func (s *servers) apiServerArguments(port int) []string {
	c := s.credentials
	return append([]string{
		"--etcd-servers=" + s.etcdURL,
		"--secure-port=" + strconv.Itoa(port),
		"--tls-cert-file=" + c.serverCertFile(),
		"--tls-private-key-file=" + c.serverKeyFile(),
		"--client-ca-file=" + c.caFile(),
		"--token-auth-file=" + c.tokenFile(),
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file=" + c.serviceAccountFile(),
		"--service-account-signing-key-file=" + c.serviceAccountFile(),
		"--service-cluster-ip-range=" + serviceRange,
		"--allow-privileged=true",
		"--profiling=false",
		// Without this flag, open watches block a stop.
		"--shutdown-watch-termination-grace-period=5s",
	}, s.argumentsForNodes()...)
}

// argumentsForNodes tell the API server how to reach Nodes and Pods.
func (s *servers) argumentsForNodes() []string {
	if s.enclosed {
		return []string{
			"--bind-address=0.0.0.0",
			"--advertise-address=" + bridgeAddress,
			"--authorization-mode=Node,RBAC",
			"--kubelet-preferred-address-types=InternalIP",
		}
	}
	return []string{
		"--bind-address=127.0.0.1",
		"--advertise-address=" + advertiseAddress,
		"--authorization-mode=RBAC",
		"--egress-selector-config-file=" + s.egressFile(),
	}
}

func (s *servers) startControllerManager(ctx context.Context) error {
	return s.boot(ctx, ControllerManager, 1, func(ports []int) launch {
		kubeconfig := s.kubeconfigOf(userControllerManager)
		return launch{
			path: s.options.Binaries.ControllerManager,
			args: append(servingArguments(kubeconfig, ports[0]),
				"--service-account-private-key-file="+s.credentials.serviceAccountFile(),
				"--root-ca-file="+s.credentials.caFile(),
				// Each controller acts as its own service account, as in most
				// real clusters.
				"--use-service-account-credentials=true",
				"--controllers=*",
				// As root, the controller manager would create its default folder in /usr.
				"--flex-volume-plugin-dir="+filepath.Join(s.options.Dir, "volume-plugins"),
				// A busy machine must not count as a lost Node.
				"--node-monitor-grace-period=5m",
				"--kube-api-qps=500",
				"--kube-api-burst=1000",
			),
			ready: healthy("https://" + local(ports[0]) + "/healthz"),
		}
	})
}

func (s *servers) startScheduler(ctx context.Context) error {
	return s.boot(ctx, Scheduler, 1, func(ports []int) launch {
		kubeconfig := s.kubeconfigOf(userScheduler)
		return launch{
			path: s.options.Binaries.Scheduler,
			args: append(servingArguments(kubeconfig, ports[0]),
				"--kube-api-qps=500",
				"--kube-api-burst=1000",
			),
			ready: healthy("https://" + local(ports[0]) + "/healthz"),
		}
	})
}

// servingArguments returns the flags that the controller manager and the scheduler share.
func servingArguments(kubeconfig string, port int) []string {
	return []string{
		"--kubeconfig=" + kubeconfig,
		"--authentication-kubeconfig=" + kubeconfig,
		"--authorization-kubeconfig=" + kubeconfig,
		"--bind-address=127.0.0.1",
		"--secure-port=" + strconv.Itoa(port),
		"--leader-elect=false",
	}
}

// apiServerReady asks as the admin, which also proves that tokens work.
func (s *servers) apiServerReady(ctx context.Context, server string) error {
	return loopback.Probe(ctx, server+"/readyz", http.Header{"Authorization": {"Bearer " + s.credentials.tokens[userAdmin]}})
}
