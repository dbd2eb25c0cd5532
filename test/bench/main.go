package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
)

// options holds the command line's settings.
type options struct {
	scale       float64
	release     int
	phases      []string
	repeat      int
	rounds      int
	idle        time.Duration
	json        string
	keep        bool
	helm        []string
	peer        string
	environment map[string]string

	// manager, against, plugin and chart are paths, absolute or relative to the working folder.
	manager string
	against string
	plugin  string
	chart   string
}

func parseOptions(arguments []string) (options, error) {
	o := options{chart: "../../charts/kick", plugin: "../../bin/kubectl-kick", environment: map[string]string{"GOMAXPROCS": "2"}}
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.Float64Var(&o.scale, "scale", 0.02,
		"The size of the cluster, as a multiple of shape S: 200 namespaces, 2,300 Deployments, 10,000 Secrets and ConfigMaps.")
	flags.IntVar(&o.release, "release-bytes", 50<<10,
		"How large the release records of Helm are. KICK does not read them; the API server and etcd hold them.")
	flags.StringVar(&o.manager, "manager", "../../bin/manager", "The manager binary to measure. It has to accept this chart's flags.")
	flags.StringVar(&o.against, "against", "",
		"Another manager binary. The two are measured in turn, with the defaults, and the table shows their ratios.")
	flags.IntVar(&o.rounds, "rounds", 3, "With -against, how often each build is measured.")
	flags.Func("phases", "The phases to run, separated by commas: "+strings.Join(phaseNames(), ", ")+
		". By default all run but the optional ones.",
		func(text string) error {
			for name := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
				if !slices.Contains(phaseNames(), name) {
					return fmt.Errorf("there is no phase %q", name)
				}
				o.phases = append(o.phases, name)
			}
			return nil
		})
	flags.IntVar(&o.repeat, "repeat", 100, "How often a single change is measured.")
	flags.DurationVar(&o.idle, "idle", 5*time.Minute, "How long the idle phase lasts.")
	flags.StringVar(&o.json, "json", "", "A file to write all measurements to.")
	flags.BoolVar(&o.keep, "keep", false, "Keep the folder with the logs of the control plane.")
	flags.StringVar(&o.peer, "peer", "",
		"Another tool that restarts workloads, with its arguments: the phase peer measures it with the kubeconfig of the cluster.")
	flags.Func("helm", "A further argument of helm install, such as --set=workers=4; may be repeated.", func(text string) error {
		o.helm = append(o.helm, text)
		return nil
	})
	flags.Func("env", "A further environment variable of the manager; may be repeated.", func(text string) error {
		name, value, _ := strings.Cut(text, "=")
		o.environment[name] = value
		return nil
	})
	if err := flags.Parse(arguments); err != nil {
		return o, err
	}
	if o.scale <= 0 || o.repeat < 1 || o.rounds < 1 || o.idle <= 0 || o.release <= 0 {
		return o, errors.New("-scale, -repeat, -rounds, -idle and -release-bytes must be positive")
	}
	if o.against != "" && len(o.phases) > 0 {
		return o, errors.New("-against has phases of its own: leave out -phases")
	}
	return o, nil
}

func phaseNames() []string {
	var names []string
	for _, p := range phases {
		names = append(names, p.name)
	}
	return names
}

func main() {
	if isBareWebhook() {
		return
	}
	if err := run(); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run() error {
	o, err := parseOptions(os.Args[1:])
	if err != nil {
		return err
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	if o.against != "" {
		_, err = compare(ctx, o, os.Stderr, os.Stdout)
	} else {
		_, err = measure(ctx, o, os.Stderr, os.Stdout)
	}
	return err
}

// measure runs the benchmark. If a phase fails, the table still shows the earlier measurements.
func measure(ctx context.Context, o options, progress, table io.Writer) (*Report, error) {
	report, err := perform(ctx, o, chosen(o.phases), false, progress)
	if report == nil {
		return nil, err
	}
	report.Markdown(table)
	return report, errors.Join(err, writeJSON(o.json, report))
}

// perform runs phases on a new cluster, which begins with the defaults or without delays.
func perform(ctx context.Context, o options, phases []phase, defaults bool, progress io.Writer) (report *Report, err error) {
	version, err := exec.CommandContext(ctx, o.manager, "--version").Output()
	if err != nil {
		return nil, fmt.Errorf("run the manager: %w", err)
	}
	ctrllog.SetLogger(logr.Discard())
	shape := scaled(o.scale)
	shape.ReleaseBytes = o.release
	b := &bench{options: o, shape: shape, out: progress, report: newReport(shape, strings.TrimSpace(string(version)))}
	ctx, stopWatches := context.WithCancel(ctx)
	defer func() {
		stopWatches()
		err = errors.Join(err, b.stop(context.WithoutCancel(ctx)))
	}()
	if err := b.start(ctx, defaults); err != nil {
		return nil, err
	}
	return b.report, b.run(ctx, phases)
}
