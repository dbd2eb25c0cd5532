// Command manager runs KICK: the controllers, on the elected leader, and the admission webhooks, on every replica.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	_ "time/tzdata" // Only for CRON_TZ in a sync window of Argo CD, which the cron library loads itself.

	_ "k8s.io/client-go/plugin/pkg/client/auth" // The auth providers of a kubeconfig, as in kubectl.
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/kick-dev/kick/internal/cluster/apiserver"
	"github.com/kick-dev/kick/internal/process"
	"github.com/kick-dev/kick/internal/readiness"
	"github.com/kick-dev/kick/internal/telemetry"
)

// version is set by the linker.
var version = "development"

func main() {
	o, err := parseOptions(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err == nil {
		err = run(o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "manager:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	if o.showVersion {
		fmt.Println(version)
		return nil
	}
	if err := errors.Join(process.LimitMemory(), process.ExemptAPIServerFromProxy()); err != nil {
		return err
	}
	if o.pprofAddress == "" || o.pprofAddress == "0" {
		process.StopMemoryProfiling()
	}
	process.RelaxTimers()
	ctx := ctrl.SetupSignalHandler()
	telemetry.SetLogger(telemetry.NewLogger(ctx, o.logging, o.namespace))
	probes, err := readiness.ServeProbes(o.probeAddress)
	if err != nil {
		return fmt.Errorf("serve the probes: %w", err)
	}
	traces, flush, err := telemetry.ExportTraces(o.collector, o.namespace, version, ctrl.Log)
	if err != nil {
		return fmt.Errorf("set up the traces: %w", err)
	}
	defer flush(telemetry.FlushTimeout)
	r, err := newReplica(o, traces)
	if err != nil {
		return err
	}
	if err := apiserver.WaitFor(ctx, ctrl.Log, r.discover); err != nil || ctx.Err() != nil {
		return err
	}
	if err := r.setUpManager(); err != nil {
		return err
	}
	probes.SetChecks(r.ready)
	watched := cmp.Or(strings.Join(o.watchNamespaces, ","), "all namespaces")
	ctrl.Log.Info("starting", "version", version, "namespace", o.namespace, "watches", watched,
		"leaderElection", o.leaderElect, "webhook", o.webhook, "metrics", o.metricsAddress)
	err = r.mgr.Start(ctx)
	switch {
	case ctx.Err() != nil:
	case process.IsLeaderElectionLost(err):
		ctrl.Log.Info("lost the leader election; restarting the manager")
		err = process.Reexec()
	case errors.Is(err, apiserver.ErrRestored):
		ctrl.Log.Info("the cluster was restored to an earlier state; restarting the manager")
		err = process.Reexec()
	}
	if err != nil {
		return fmt.Errorf("run the manager: %w", err)
	}
	return nil
}
