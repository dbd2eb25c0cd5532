package testbed

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/kick-dev/kick/test/testbed/internal/isolation"
)

const (
	// ArgoRollouts is the component that exists once StartArgoRollouts has succeeded.
	ArgoRollouts = "argo-rollouts"
	// UserArgoRollouts is that controller's name in the audit log.
	UserArgoRollouts = "system:serviceaccount:" + ArgoRollouts + ":" + ArgoRollouts
)

// argoRolloutsModule is a module of its own, because it needs another version of Kubernetes than the companions.
var argoRolloutsModule = componentModule{
	name: ArgoRollouts, targets: []string{"tool"},
	manifests: map[string]moduleFolder{crdFolder: {"github.com/argoproj/argo-rollouts", "manifests/crds"}},
}

// BuildArgoRollouts is like Build, and adds the controller of Argo Rollouts. The first time that takes minutes, and the network.
func BuildArgoRollouts(ctx context.Context, options BuildOptions) (Binaries, error) {
	binaries, err := Build(ctx, options)
	if err != nil {
		return Binaries{}, err
	}
	b, err := newBuilder(ctx, options)
	if err != nil {
		return Binaries{}, err
	}
	folder, err := b.ensure(ctx, argoRolloutsModule)
	if err != nil {
		return Binaries{}, fmt.Errorf("build Argo Rollouts: %w", err)
	}
	binaries.ArgoRollouts = filepath.Join(folder, "rollouts-controller")
	binaries.ArgoRolloutsCRDs = filepath.Join(folder, crdFolder)
	return binaries, nil
}

// Isolate runs a command in a network namespace that has only loopback. It needs no root. Call PlayRole first in main.
func Isolate(ctx context.Context, command []string) error { return isolation.Run(ctx, command) }

// CheckArgoRollouts returns an error unless this process may start the controller of Argo Rollouts.
func CheckArgoRollouts() error {
	if err := isolation.Check(); err != nil {
		return fmt.Errorf("the controller of Argo Rollouts listens on every address, and %w. Run it by `make test-rollouts`, "+
			"or under `testbed isolate`", err)
	}
	return nil
}

// StartArgoRollouts installs the CRDs of Argo Rollouts and starts its controller. The binaries have to come from
// BuildArgoRollouts. Call it at most once.
func (t *Testbed) StartArgoRollouts(ctx context.Context) error {
	if err := CheckArgoRollouts(); err != nil {
		return err
	}
	binaries := t.options.Binaries
	if binaries.ArgoRollouts == "" {
		return errors.New("the binaries lack Argo Rollouts: get them from BuildArgoRollouts")
	}
	// The folder also holds a kustomization. The controller waits for every one of the kinds.
	definitions, err := filepath.Glob(filepath.Join(binaries.ArgoRolloutsCRDs, "*-crd.yaml"))
	if err != nil {
		return fmt.Errorf("find the CRDs of Argo Rollouts: %w", err)
	}
	for _, definition := range definitions {
		if err := t.InstallCRDs(ctx, definition); err != nil {
			return err
		}
	}
	return t.boot(ctx, ArgoRollouts, 2, func(ports []int) launch {
		return launch{
			path: binaries.ArgoRollouts,
			args: []string{
				"--kubeconfig=" + t.kubeconfigOf(UserArgoRollouts), "--leader-elect=false",
				"--healthzPort=" + strconv.Itoa(ports[0]), "--metricsPort=" + strconv.Itoa(ports[1]),
			},
			env:   []string{"POD_NAMESPACE=" + ArgoRollouts},
			ready: healthy("http://" + local(ports[0]) + "/healthz"),
		}
	})
}
