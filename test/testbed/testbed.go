package testbed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/test/internal/process"
	"github.com/kick-dev/kick/test/testbed/internal/egress"
	"github.com/kick-dev/kick/test/testbed/internal/kubelet"
)

// Testbed is a running control plane.
type Testbed struct {
	*supervisor
	lock    *os.File
	servers servers
	nodes   nodePool
	egress  egressServer

	kubelet   *kubelet.Kubelet
	informers informers.SharedInformerFactory
	halt      chan struct{}
	stop      sync.Once
}

func newTestbed(options Options) *Testbed {
	s := &supervisor{site: &site{options: options}, components: map[string]*Component{}}
	return &Testbed{
		supervisor: s, servers: servers{supervisor: s}, nodes: nodePool{s}, egress: egressServer{site: s.site}, halt: make(chan struct{}),
	}
}

// Start starts a testbed and returns when it is ready for use. When it fails or
// ctx ends before that, nothing is left running.
func Start(ctx context.Context, options Options) (*Testbed, error) {
	options, err := options.complete()
	if err != nil {
		return nil, fmt.Errorf("start testbed: %w", err)
	}
	t := newTestbed(options)
	if err := t.start(ctx); err != nil {
		return nil, errors.Join(err, t.Stop(context.WithoutCancel(ctx)))
	}
	return t, nil
}

func (t *Testbed) start(ctx context.Context) error {
	return inOrder(
		t.claim,
		t.prepare,
		t.egress.listenForEgress,
		t.servers.startEtcd,
		t.servers.startAPIServer,
		inParallel(
			t.servers.startControllerManager,
			t.servers.startScheduler,
			t.startKubelet,
			t.nodes.startNodes,
			t.servers.startCertManager,
		),
		t.nodes.awaitCluster,
	)(ctx)
}

// inOrder makes one step of several, each of which needs the one before.
func inOrder(steps ...func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, step := range steps {
			if err := step(ctx); err != nil {
				return err
			}
		}
		return nil
	}
}

// inParallel makes one step of several that do not depend on each other. The first
// failure ends all of them.
func inParallel(steps ...func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		var all sync.WaitGroup
		for _, step := range steps {
			all.Go(func() {
				if err := step(ctx); err != nil {
					cancel(err)
				}
			})
		}
		all.Wait()
		return context.Cause(ctx)
	}
}

// claim takes the folder.
func (t *Testbed) claim(context.Context) error {
	var err error
	if t.lock, err = own(t.options.Dir); err != nil {
		return err
	}
	t.spawner = process.NewSpawner(t.lock)
	if err := os.RemoveAll(nodeDir(t.options.Dir)); err != nil {
		return fmt.Errorf("remove former state: %w", err)
	}
	return nil
}

// prepare empties the folder and creates credentials.
func (t *Testbed) prepare(context.Context) (err error) {
	for _, state := range []string{"etcd", "pods", "pki", "helm", "logs/audit.log"} {
		if err := os.RemoveAll(filepath.Join(t.options.Dir, state)); err != nil {
			return fmt.Errorf("remove former state: %w", err)
		}
	}
	if err := os.MkdirAll(t.logDir(), 0o755); err != nil {
		return fmt.Errorf("create folder: %w", err)
	}
	if t.options.EtcdData != "" {
		if err := os.CopyFS(t.EtcdDir(), os.DirFS(t.options.EtcdData)); err != nil {
			return fmt.Errorf("copy the data of etcd: %w", err)
		}
	}
	t.credentials, err = newCredentials(filepath.Join(t.options.Dir, "pki"))
	return err
}

// startKubelet starts everything that follows Pods and Services.
func (t *Testbed) startKubelet(context.Context) error {
	config := t.configOf(userKubelet)
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return fmt.Errorf("connect the kubelet: %w", err)
	}
	t.informers = informers.NewSharedInformerFactory(client, 0)
	t.kubelet, err = kubelet.New(kubelet.Options{
		Client:  client,
		Images:  t.options.Images,
		Dir:     filepath.Join(t.options.Dir, "pods"),
		LogDir:  filepath.Join(t.logDir(), "pods"),
		Server:  t.server,
		Spawner: t.spawner,
		Ports:   &t.ports,
		Hook:    t.options.PodHook,
	}, t.informers)
	if err != nil {
		return err
	}
	t.egress.resolver.set(egress.NewServices(t.informers, t.kubelet.Address))
	t.informers.Start(t.halt)
	t.informers.WaitForCacheSync(t.halt)
	return nil
}

// Stop ends all processes and returns when they are gone. Pods that run as
// processes get a few seconds to end, but no longer than ctx lives.
func (t *Testbed) Stop(ctx context.Context) error {
	var err error
	t.stop.Do(func() { err = t.shutDown(ctx) })
	return err
}

func (t *Testbed) shutDown(ctx context.Context) error {
	began := time.Now()
	if t.kubelet != nil {
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			t.kubelet.Close()
		}()
		select {
		case <-ended:
		case <-ctx.Done():
		}
	}
	close(t.halt)
	if t.spawner != nil {
		t.spawner.Close()
	}
	problems := []error{t.egress.close()}
	if t.lock != nil {
		problems = append(problems, t.lock.Close())
	}
	t.progress("stopped in %s", time.Since(began).Round(100*time.Millisecond))
	return errors.Join(problems...)
}

// EtcdURL is the address of the testbed's etcd.
func (t *Testbed) EtcdURL() string { return t.servers.etcdURL }

// StartSecondAPIServer starts the component SecondAPIServer on the same etcd, and returns an administrator's access to it.
// No other component uses this server, and it writes no audit log. Call it at most once.
func (t *Testbed) StartSecondAPIServer(ctx context.Context) (*rest.Config, error) {
	server, err := t.servers.bootAPIServer(ctx, SecondAPIServer)
	if err != nil {
		return nil, err
	}
	config := t.RESTConfig()
	config.Host = server
	return config, nil
}
