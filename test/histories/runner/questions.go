package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/discovery"
	"sigs.k8s.io/controller-runtime/pkg/client"

	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/outage"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// question asks the plugin about one workload. No time passes meanwhile, and nothing in the cluster changes.
type question struct {
	*judge.Question
	*session.Session
	key workloads.Key
	// in is the namespace of the workload, and name its KIND/NAME.
	in   connection.Namespaces
	name string
}

// Ask adds to the trace what explain and scan say about a workload. With everyCommand, it also asks wait, status and doctor.
func (t Terminal) Ask(w *simulator.Workload, setting judge.Setting, everyCommand bool) {
	c := t.Cluster
	q := question{
		Question: c.Trace.QuestionAbout(w, setting), Session: t.session(io.Discard).InNamespace(w.Key.Namespace()),
		key: QueueKey(w.Key), in: connection.SingleNamespace(w.Key.Namespace()), name: QueueKey(w.Key).ID().String(),
	}
	q.Editor = t.Editor
	q.Config.Transport = hiddenFlux{}
	q.explain()
	q.scan()
	if everyCommand {
		q.wait(w)
		q.status()
		q.doctor()
	}
	c.Logf("a user asks about %s: %+v %+v", w.Key, q.Advice, q.Reports)
	c.Trace.Questions = append(c.Trace.Questions, *q.Question)
}

// hiddenFlux serves the discovery of Kustomizations, and forbids listing them: the simulator has them only for the manager. The plugin
// then goes by the request.
type hiddenFlux struct{}

func (hiddenFlux) RoundTrip(request *http.Request) (*http.Response, error) {
	const group = "/apis/kustomize.toolkit.fluxcd.io/"
	switch path := request.URL.Path; {
	case path == group+"v1":
		resources := must.JSON(metav1.APIResourceList{APIResources: []metav1.APIResource{{Name: "kustomizations"}}})
		header := http.Header{"Content-Type": {"application/json"}}
		return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(bytes.NewReader(resources))}, nil
	case strings.HasPrefix(path, group), strings.HasPrefix(path, "/apis/kick.dev/"):
		return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody}, nil
	default:
		return noFurtherAPIs{}.RoundTrip(request)
	}
}

func (q question) report(command string, down bool) {
	q.Reports = append(q.Reports, judge.Report{Command: command, Down: down})
}

func (q question) advise(command string, steps advice.Steps) {
	given := judge.Advice{Command: command}
	for _, step := range steps {
		given.Replaces = given.Replaces || step.Action.ReplacesPods
		given.Overrides = given.Overrides || step.Action.Overrides()
		switch {
		case step.Unchecked && step.Block == "":
			given.PointsToDryRun = true
		case step.Unchecked:
			given.Unchecked = append(given.Unchecked, simulator.DangerOf(step.Block))
		case step.Block != "":
			given.Named = append(given.Named, simulator.DangerOf(step.Block))
		}
	}
	if given.Replaces || given.Overrides || len(given.Named) > 0 {
		q.Advice = append(q.Advice, given)
	}
}

func (q question) explain() {
	inspector := must.Value(inspect.New(QuietContext, q.Cluster, q.key.Namespace))
	report := must.Value(inspector.Report(QuietContext, must.Value(q.Cluster.Workload(QuietContext, q.key))))
	q.advise(judge.Explain, report.Answer.ToDo)
	q.report(judge.Explain, report.Down)
}

func (q question) scan() {
	report := must.Value(scan.Run(QuietContext, q.Cluster, scan.Query{In: q.in}))
	report.Advise(QuietContext, q.Cluster, slices.DeleteFunc(report.AwaitingUser(), func(owner client.ObjectKey) bool {
		return owner.Name != q.name
	}))
	q.noteScan("scan", report)
}

func (q question) noteScan(command string, report *scan.Report) {
	for _, source := range report.Sources {
		if consumer := source.Consumer(q.name); consumer != nil {
			q.advise(command, consumer.Restart.Remedy)
			q.advise(command, consumer.Restart.EmergencyAdvice)
		}
	}
	q.report(command, slices.Contains(report.Down, outage.Of(q.key)))
}

// wait runs both forms of the command until their first pause.
func (q question) wait(w *simulator.Workload) {
	options := func() (context.Context, wait.Options) {
		ctx, giveUp := context.WithCancel(QuietContext)
		return ctx, wait.Options{StartedAt: q.At, Sleep: func(context.Context, time.Duration) bool {
			giveUp()
			return false
		}}
	}
	ctx, forWorkload := options()
	down := false
	forWorkload.OnDown = func(outage.Workload) { down = true }
	_ = wait.ForWorkloads(ctx, q.Session, []workloads.Key{q.key}, q.in, forWorkload) // The judge checks the results elsewhere.
	q.report("wait for the workload", down)

	ctx, forSource := options()
	forSource.OnOutcome = func(outcome wait.Outcome) error {
		if outcome.Report != nil {
			q.noteScan("wait for a source", outcome.Report)
		}
		return nil
	}
	_ = wait.ForSource(ctx, q.Session, scan.Query{In: q.in, Source: SourceKey(w.Sources()[0]).Source}, forSource)
}

func (q question) status() {
	var out strings.Builder
	runPlugin(q.Cluster, genericiooptions.IOStreams{Out: &out, ErrOut: io.Discard}, []string{"status", q.name, "-o", "json"})
	var list struct{ Warnings []string }
	must.Value(list, json.Unmarshal([]byte(out.String()), &list))
	q.report("status", slices.Contains(list.Warnings, outage.Warnings([]outage.Workload{outage.Of(q.key)})[0]))
}

func (q question) doctor() {
	results := doctor.Run(QuietContext, doctor.Input{
		Client: withoutInstallation{q.Client}, Discovery: discovery.NewDiscoveryClientForConfigOrDie(q.Config),
		Impersonate:  func(string) (client.Client, error) { return nil, simulator.ErrForbidden },
		AskForHealth: func() (string, connection.Health) { return q.key.Namespace, connection.Health{NotPermitted: true} },
		Namespace:    simulator.KickNamespace, Scope: q.key.Namespace, Now: q.Now,
	})
	q.report("doctor", slices.ContainsFunc(results, func(result doctor.Result) bool {
		return result.Status == doctor.Warning && result.Detail == outage.Of(q.key).Message()
	}))
}

// withoutInstallation makes doctor skip the checks of what the simulator leaves out.
type withoutInstallation struct{ client.WithWatch }

func (w withoutInstallation) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	simulated := []string{
		"KickRequest", "KickPolicy", "ClusterKickPolicy", "Deployment", "StatefulSet", "DaemonSet", "Rollout", "ReplicaSet", "Pod",
	}
	in := (&client.ListOptions{}).ApplyOptions(options).Namespace
	if in == simulator.KickNamespace || !slices.Contains(simulated, simulator.KindOf(list)) {
		return simulator.ErrForbidden
	}
	return w.WithWatch.List(ctx, list, options...)
}

func (w withoutInstallation) Get(ctx context.Context, key client.ObjectKey, target client.Object, _ ...client.GetOption) error {
	if _, is := target.(*corev1.Namespace); !is {
		return simulator.ErrForbidden
	}
	return w.WithWatch.Get(ctx, key, target)
}

func (withoutInstallation) Create(context.Context, client.Object, ...client.CreateOption) error {
	return simulator.ErrForbidden
}

func (withoutInstallation) Patch(context.Context, client.Object, client.Patch, ...client.PatchOption) error {
	return simulator.ErrForbidden
}

// Scrape adds the gauge of the workloads that are down to the trace. It skips a manager in the middle of a call, which may hold a lock.
func (m *Manager) Scrape() {
	if m.working {
		return
	}
	m.scraping = true
	defer func() { m.scraping = false }()
	down := map[string]int{}
	for _, family := range must.Value(m.registry.Gather()) {
		for _, metric := range family.Metric {
			if family.GetName() == "kick_namespace_workloads_down" {
				down[metric.Label[0].GetValue()] = int(metric.GetGauge().GetValue())
			}
		}
	}
	m.c.Trace.Scrapes = append(m.c.Trace.Scrapes, judge.Scrape{At: m.c.Now, All: m.c.Trace.Subjects(), Down: down})
}
