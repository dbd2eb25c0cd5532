//go:build cluster

// Package rollouts tests KICK, installed by its chart, with the real controller of Argo Rollouts. The tests believe the Pods and the
// audit log. They share one control plane, and run side by side unless they disturb all of it.
package rollouts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

const (
	kickNamespace = "kick-system"
	kickUser      = "system:serviceaccount:" + kickNamespace + ":kick"
)

// Limits of the polls. They only end a test that has failed; nothing is asserted about time.
const (
	pollTimeout  = 3 * time.Minute
	pollInterval = 300 * time.Millisecond
)

// bed is the testbed of the suite, k8s an administrator's client to it.
var (
	bed *testbed.Testbed
	k8s client.Client
)

func TestMain(m *testing.M) {
	if err := run(context.Background(), m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run keeps the logs of a run that failed.
func run(ctx context.Context, m *testing.M) error {
	if err := testbed.CheckArgoRollouts(); err != nil {
		return err
	}
	binaries, err := testbed.BuildArgoRollouts(ctx, testbed.BuildOptions{Out: os.Stdout})
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "kick-rollouts-")
	if err != nil {
		return err
	}
	images := map[string]string{"ghcr.io/kick-dev/kick": "../../bin/manager"}
	if bed, err = testbed.Start(ctx, testbed.Options{Dir: dir, Binaries: binaries, Images: images, Out: os.Stdout}); err != nil {
		return err
	}
	if err = install(ctx); err == nil && m.Run() != 0 {
		err = errors.New("tests have failed")
	}
	if err := errors.Join(err, bed.Stop(ctx)); err != nil {
		return fmt.Errorf("%w; the logs are in %s/logs", err, dir)
	}
	return os.RemoveAll(dir)
}

func install(ctx context.Context) (err error) {
	if err := v1alpha1.AddToScheme(scheme.Scheme); err != nil {
		return err
	}
	config := bed.RESTConfig()
	config.WarningHandler = rest.NoWarnings{}
	if k8s, err = client.New(config, client.Options{}); err != nil {
		return err
	}
	if err := bed.StartArgoRollouts(ctx); err != nil {
		return err
	}
	return deployKick(ctx, true)
}

// deployKick installs or upgrades KICK, with or without the chart value for Rollouts.
func deployKick(ctx context.Context, enabled bool) error {
	_, err := bed.Helm(ctx, "upgrade", "--install", "kick", "../../charts/kick", "--namespace", kickNamespace, "--create-namespace",
		"--set", fmt.Sprint("argoRollouts.enabled=", enabled), "--wait", "--timeout", pollTimeout.String())
	return err
}
