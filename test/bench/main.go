package main

import (
	"cmp"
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
	scale   float64
	release int
	readers int
	// fleet and fleetNamespaces are the size of the phase commands.
	fleet, fleetNamespaces int
	phases                 []string
	wide                   []wideSize
	repeat                 int
	rounds                 int
	idle                   time.Duration
	json                   string
	keep                   bool
	growth                 bool
	ordinary               bool
	sample                 int
	helm                   []string
	peer                   string
	environment            map[string]string

	// These are paths, absolute or relative to the working folder.
	manager  string
	against  string
	plugin   string
	chart    string
	clusters string
	baseline string
}

func parseOptions(arguments []string) (options, error) {
	o := options{chart: "../../charts/kick", plugin: "../../bin/kubectl-kick", environment: map[string]string{"GOMAXPROCS": "2"}}
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.Float64Var(&o.scale, "scale", 0.02,
		"The size of the cluster, as a multiple of shape S: 200 namespaces, 2,300 Deployments, 10,000 Secrets and ConfigMaps.")
	flags.BoolVar(&o.ordinary, "ordinary", false,
		"Give each Deployment three Pods of an ordinary size, ten old ReplicaSets and five sources.")
	flags.IntVar(&o.release, "release-bytes", 0,
		"How large the release records of Helm are. By default 50 KiB, divided by the scale if that is above 1.")
	flags.IntVar(&o.fleet, "fleet", defaultFleet, "How many workloads the phase commands adds.")
	flags.IntVar(&o.fleetNamespaces, "fleet-namespaces", 1, "How many namespaces those workloads are in.")
	flags.IntVar(&o.readers, "readers", 0, "How many Deployments consume the shared ConfigMap. By default 300, times the scale.")
	flags.StringVar(&o.clusters, "clusters", "",
		"A folder that keeps loaded clusters. A run with the same shape, chart and version of Kubernetes begins with a copy.")
	flags.BoolVar(&o.growth, "growth", false,
		"Measure what has to hold at every size, with the defaults. Its phases are "+strings.Join(namesOf(growthPhases), ", ")+".")
	flags.StringVar(&o.baseline, "baseline", "",
		"With -growth, the JSON file of such a run on a smaller cluster, to compare the costs with.")
	flags.IntVar(&o.sample, "sample", 300,
		"With -growth, how many restarts of the consumers of one change are measured once all are queued.")
	flags.StringVar(&o.manager, "manager", "../../bin/manager", "The manager binary to measure. It has to accept this chart's flags.")
	flags.StringVar(&o.against, "against", "",
		"Another manager binary. The two are measured in turn, with the defaults, and the table shows their ratios. "+
			"Its phases are "+strings.Join(namesOf(comparisonPhases), ", ")+".")
	flags.IntVar(&o.rounds, "rounds", 3, "With -against, how often each build is measured.")
	flags.Func("phases", "The phases to run, separated by commas: "+strings.Join(namesOf(phases), ", ")+
		". By default all run but the optional ones.",
		func(text string) error {
			o.phases = append(o.phases, strings.FieldsFunc(text, func(r rune) bool { return r == ',' })...)
			return nil
		})
	o.wide = defaultWideSizes
	flags.Func("wide", fmt.Sprintf("The clusters of the phase wide, as KIND:WORKLOADSxPODS, separated by commas. By default %v.", o.wide),
		func(text string) (err error) {
			o.wide, err = parseWideSizes(text)
			return err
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
	return o, o.check()
}

func (o options) check() error {
	for _, name := range o.phases {
		if !slices.Contains(namesOf(o.offered()), name) {
			return fmt.Errorf("there is no phase %q", name)
		}
	}
	capacity := maxWorkloads
	if o.ordinary {
		capacity /= ordinaryReplicas
	}
	switch {
	case o.fleetNamespaces < 1, o.fleet < o.fleetNamespaces:
		return errors.New("-fleet-namespaces must be at least 1, and at most -fleet")
	case o.scale <= 0, o.repeat < 1, o.rounds < 1, o.sample < 1, o.idle <= 0, o.release < 0, o.readers < 0:
		return errors.New("-scale, -repeat, -rounds, -sample, -idle, -readers and -release-bytes must be positive")
	case o.shape().Workloads() > capacity:
		return fmt.Errorf("the nodes have room for %d workloads: choose a smaller -scale, or fewer -readers", capacity)
	case o.against != "" && o.growth:
		return errors.New("-against has phases of its own: leave out -growth")
	case slices.Contains(o.phases, widePhase) && len(o.phases) > 1:
		return errors.New("the phase wide has clusters of its own: leave out the other phases")
	case o.baseline != "" && !o.growth:
		return errors.New("-baseline needs -growth")
	}
	return nil
}

func (o options) shape() Shape {
	shape := scaled(o.scale)
	shape.ReleaseBytes = cmp.Or(o.release, shape.ReleaseBytes)
	shape.Sharers = cmp.Or(o.readers, shape.Sharers)
	shape.Ordinary = o.ordinary
	return shape
}

// offered returns the phases that -phases chooses from.
func (o options) offered() []phase {
	switch {
	case o.against != "":
		return comparisonPhases
	case o.growth:
		return growthPhases
	default:
		return phases
	}
}

func namesOf(phases []phase) []string {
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
	baseline, err := readBaseline(o.baseline)
	if err != nil {
		return nil, err
	}
	report, err := runPhases(ctx, o, chosen(o.offered(), o.phases), o.growth, progress)
	if report == nil {
		return nil, err
	}
	report.addGrowth(baseline)
	report.Markdown(table)
	return report, errors.Join(err, writeJSON(o.json, report))
}

// runPhases runs phases on a new cluster, which begins with the defaults or without delays.
func runPhases(ctx context.Context, o options, phases []phase, defaults bool, out io.Writer) (report *Report, err error) {
	version, err := exec.CommandContext(ctx, o.manager, "--version").Output()
	if err != nil {
		return nil, fmt.Errorf("run the manager: %w", err)
	}
	ctrllog.SetLogger(logr.Discard())
	shape := o.shape()
	progress := &progress{out: out, began: time.Now()}
	defer progress.repeatEvery(progressInterval)()
	b := &bench{options: o, shape: shape, out: progress, report: newReport(shape, strings.TrimSpace(string(version)))}
	if slices.Contains(o.phases, widePhase) {
		b.report.Shape = Shape{}
		return b.report, wide(ctx, b)
	}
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
