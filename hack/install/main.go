// Command install takes KICK from a checkout to the cluster of the current context, and removes it again. It runs in the root of the
// checkout, for `make install` and `make uninstall`. Arguments after the flags go to `helm upgrade`.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

func main() {
	in := installer{out: os.Stdout, retryDelay: 5 * time.Second}
	flag.StringVar(&in.version, "version", "dev", "version to build into the binaries")
	flag.StringVar(&in.image, "image", "", "registry/repository to push to; kind, k3d and minikube need none")
	flag.StringVar(&in.namespace, "namespace", "kick-system", "namespace of the release")
	uninstall := flag.Bool("uninstall", false, "remove the release")
	flag.Parse()
	in.helmFlags = flag.Args()
	do := in.install
	if *uninstall {
		do = in.uninstall
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := do(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

const (
	releaseName = "kick"
	helm        = "bin/helm"
	plugin      = "bin/kubectl-kick"
	// buildDir holds the images and the packaged chart.
	buildDir = "bin/install"
)

// installer holds what the user has asked for.
type installer struct {
	version, image, namespace string
	helmFlags                 []string
	out                       io.Writer
	// retryDelay is the time between two runs of the doctor.
	retryDelay time.Duration
	// env is added to the environment of the programs that run.
	env []string
}

// install decides everything before it builds, so that a user who has to set something learns it at once.
func (in installer) install(ctx context.Context) error {
	if err := checkHelmFlags(in.helmFlags); err != nil {
		return err
	}
	target, err := in.printTarget()
	if err != nil {
		return err
	}
	nodes, err := target.nodes(ctx)
	if err != nil {
		return err
	}
	plan, err := chooseDelivery(target, nodes, in.image)
	if err != nil {
		return err
	}
	in.printf("Image:     %s", plan)
	if len(plan.unsupported) > 0 {
		in.printf("Warning: KICK does not run on %s. Set the chart's nodeSelector to avoid them.", strings.Join(plan.unsupported, ", "))
	}
	if err := plan.checkLoader(); err != nil {
		return err
	}
	chart, err := in.build(ctx, plan)
	if err != nil {
		return err
	}
	tag, err := in.deliverImages(ctx, plan)
	if err != nil {
		return err
	}
	in.printf("\nInstalling the chart, and waiting for its Pods")
	if err := in.run(ctx, helm, in.upgradeArguments(target.context, chart, plan, tag)...); err != nil {
		return fmt.Errorf("%w\nIf the Pods did not become ready, `kubectl describe pods -n %s` says why. %s",
			err, in.namespace, plan.pullHint())
	}
	return in.runDoctor(ctx, target)
}

// printTarget finds the cluster and names it.
func (in installer) printTarget() (cluster, error) {
	target, err := currentCluster()
	if err == nil {
		in.printf("Context:   %s\nServer:    %s\nNamespace: %s", target.context, target.restConfig.Host, in.namespace)
	}
	return target, err
}

// build returns the path of the packaged chart.
func (in installer) build(ctx context.Context, plan delivery) (string, error) {
	in.printf("\nBuilding KICK and Helm, which takes a few minutes the first time")
	if err := in.run(ctx, "make", "build", helm, "VERSION="+in.version); err != nil {
		return "", err
	}
	err := in.run(ctx, "go", "run", "./hack/release", "-trial", "-version", in.version, "-platforms", plan.platforms(), "-helm", helm,
		"-image", plan.repository, "-out", buildDir)
	if err != nil {
		return "", err
	}
	charts, _ := filepath.Glob(filepath.Join(buildDir, "kick-*.tgz")) // The pattern is valid.
	if len(charts) != 1 {
		return "", fmt.Errorf("the build produced %d charts in %s instead of one", len(charts), buildDir)
	}
	return charts[0], nil
}

// doctorRuns gives the cluster time. Right after an update, the Service of the webhooks can still lead to a Pod that has ended.
const doctorRuns = 3

// runDoctor runs the doctor. The advice on the PATH comes also after a problem, whose remedy may need the plugin.
func (in installer) runDoctor(ctx context.Context, target cluster) error {
	in.printf("\nkubectl kick doctor")
	doctor := []string{"doctor", "--context", target.context, "--kick-namespace", in.namespace}
	found := in.run(ctx, plugin, doctor...)
	for run := 1; found != nil && run < doctorRuns && ctx.Err() == nil; run++ {
		in.printf("\nKICK may still be starting, so kubectl kick doctor runs again in %s", in.retryDelay)
		time.Sleep(in.retryDelay)
		found = in.run(ctx, plugin, doctor...)
	}
	in.printf("\nTo use `kubectl kick`, put the plugin on your PATH:\n  export PATH=\"$PWD/bin:$PATH\"")
	if found != nil {
		return fmt.Errorf("KICK is installed, but kubectl kick doctor found a problem: %w", found)
	}
	return nil
}

func (in installer) uninstall(ctx context.Context) error {
	target, err := in.printTarget()
	if err != nil {
		return err
	}
	if err := in.run(ctx, "make", helm); err != nil {
		return err
	}
	err = in.run(ctx, helm, "uninstall", releaseName, "--kube-context", target.context, "--namespace", in.namespace,
		"--ignore-not-found", "--wait")
	if err != nil {
		return err
	}
	in.printf(uninstallNotice, in.namespace)
	return nil
}

const uninstallNotice = `
Namespace %[1]s has no release of KICK now. What an installation leaves behind stays, so that the next one continues from there:
the CRDs with all policies, requests, notifications and ledgers, and the fingerprint key, the certificates and the Lease.
To remove these too, unless another release of KICK uses the CRDs:
  kubectl delete crd {clusterkickpolicies,kickpolicies,kickrequests,kickledgers,kicknotifications}.kick.dev
  kubectl delete namespace %[1]s   # with everything else in it`

func (in installer) printf(format string, arguments ...any) {
	_, _ = fmt.Fprintf(in.out, format+"\n", arguments...)
}

// run shows the output of a program as it comes.
func (in installer) run(ctx context.Context, program string, arguments ...string) error {
	cmd := exec.CommandContext(ctx, program, arguments...)
	// A killed Helm would leave its release pending, and refuse the next run.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	// These variables would send Helm to another cluster than the one that printTarget named.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "HELM_KUBE") })
	cmd.Env = append(cmd.Env, in.env...)
	cmd.Stdout = in.out
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w", program, arguments[0], err)
	}
	return nil
}
