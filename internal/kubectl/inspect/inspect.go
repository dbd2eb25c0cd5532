// Package inspect gathers the facts of a workload as the controllers do, but from the API server and with the user's permissions.
// It notes each read that is forbidden. It stores nothing and prints nothing.
package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/gitopsreader"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/installation"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
)

// Settings returns the settings of the controllers. The TTL affects no decision before a request ends.
func Settings(installed *installation.Manager) request.Settings {
	return request.Settings{TTL: history.DefaultRequestTTL, OverrideUnchecked: installed.WithoutWebhooks()}
}

// Inspector gathers the facts of the workloads of one namespace.
type Inspector struct {
	cluster   *connection.Cluster
	namespace string
	installed *installation.Manager
	// ledger is nil if the user may not read it.
	ledger       *ledger.Snapshot
	owners       *gitopsreader.Reader
	policies     *policyReader
	sources      *source.Snapshots
	argoRollouts *workload.LiveArgoRollouts
	// listedRequests holds the requests during a preview, or for ToReplace. Both check many workloads at one moment.
	listedRequests map[workload.Key]*v1alpha1.KickRequest
	// failingPods are those of the namespace, once podsListed is true.
	failingPods []freshness.Pod
	podsListed  bool
	// advisesReplacement is true once ToReplace was called.
	advisesReplacement bool
	// askErr is the error of a question to KICK. No further question follows, because each could take until its timeout.
	askErr error
	// ForbiddenReads lists what the user may not read of the installation.
	ForbiddenReads []string
}

// New reads the installation and the ledger of a namespace.
func New(ctx context.Context, cluster *connection.Cluster, namespace string) (*Inspector, error) {
	i := &Inspector{cluster: cluster, namespace: namespace, policies: &policyReader{Reader: cluster.Client}}
	i.sources = &source.Snapshots{Live: cluster.Client}
	i.argoRollouts = &workload.LiveArgoRollouts{Live: cluster.Client}
	installed, err := cluster.Manager(ctx)
	switch {
	case apierrors.IsForbidden(err):
		i.note("KICK's settings: you may not list Deployments in namespace %s, so the plugin assumes the defaults", cluster.KickNamespace)
	case err != nil:
		return nil, err
	case installed == nil:
		i.note("KICK's Deployment: not found in namespace %s; if KICK runs in another namespace, set --kick-namespace",
			cluster.KickNamespace)
	case !installed.Watches(namespace):
		i.note("%v", installation.NotWatched(namespace))
	}
	i.installed = installed
	i.policies.installed = installed
	i.ledger, err = ledger.Read(ctx, cluster.Client, cluster.KickNamespace, namespace)
	switch {
	case apierrors.IsForbidden(err):
		i.note("the ledger, which records when sources changed: you may not list kickledgers in namespace %s", cluster.KickNamespace)
	case err != nil:
		return nil, err
	}
	i.owners, err = ownerReader(cluster.Config, installed.GitOps())
	return i, err
}

// HasLedger reports whether the user may read the ledger.
func (i *Inspector) HasLedger() bool { return i.ledger != nil }

// ReloadLedger reads the ledger again, if the user may read it.
func (i *Inspector) ReloadLedger(ctx context.Context) error {
	if !i.HasLedger() {
		return nil
	}
	read, err := ledger.Read(ctx, i.cluster.Client, i.cluster.KickNamespace, i.namespace)
	i.ledger = cmp.Or(read, i.ledger) // A failed read does not mean that the user lacks the permission.
	return err
}

// Report gathers everything about a workload and explains what KICK decides.
func (i *Inspector) Report(ctx context.Context, target *workload.Workload) (explain.Report, error) {
	input, err := i.gatherForAdvice(ctx, target)
	if err != nil {
		return explain.Report{}, err
	}
	if !input.ChangesFromKICK { // Otherwise the user needs nothing of KICK's namespace.
		input.ForbiddenReads = slices.Concat(i.ForbiddenReads, input.ForbiddenReads)
	}
	input.NoResponse = errors.Is(i.askErr, ErrNoResponse)
	i.cluster.ResolveCanaryName(ctx, input.Request)
	report := explain.Of(input)
	if !i.installed.Watches(target.Key.Namespace) {
		report.Decision = explain.Decision{Action: explain.ActionNothing, Message: "KICK does not watch this namespace"}
		toDo := advice.Say("add the namespace to the chart value watchNamespaces")
		report.Answer = explain.Answer{State: "is not managed by KICK", Why: report.Decision.Message, ToDo: toDo}
	}
	return report, nil
}

// AssumeRefusal keeps the inspector from repeating a question to KICK that the API server has refused. The error may be nil.
func (i *Inspector) AssumeRefusal(err error) { i.askErr = cmp.Or(i.askErr, err) }

// ToReplace gathers the facts of Report, and returns a function that gives explain's advice for each way to replace the Pods. Use the
// inspector for nothing else afterwards.
func (i *Inspector) ToReplace(ctx context.Context, key workload.Key) (func(replacement.Method) advice.Steps, error) {
	i.advisesReplacement = true
	target, err := i.cluster.Workload(ctx, key)
	if err != nil {
		return nil, err
	}
	input, err := i.gatherForAdvice(ctx, target)
	if err != nil {
		return nil, err
	}
	return input.ToReplace, nil
}

func (i *Inspector) note(format string, args ...any) {
	i.ForbiddenReads = append(i.ForbiddenReads, fmt.Sprintf(format, args...))
}

// ownerReader returns a reader of GitOps objects. The caller starts it if a policy names a provider.
func ownerReader(config *rest.Config, options gitopsreader.Options) (*gitopsreader.Reader, error) {
	transport, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("connect to the API server: %w", err)
	}
	reader, err := gitopsreader.New(config, transport, options)
	if err != nil {
		return nil, err
	}
	reader.WantedProviders = func(context.Context) ([]v1alpha1.GitOpsProvider, error) {
		return []v1alpha1.GitOpsProvider{v1alpha1.ProviderAuto}, nil
	}
	reader.OnChange = func(context.Context, []workload.Key, bool) {}
	reader.OnChangeWithoutInventory = func(context.Context) {}
	reader.OnAvailabilityChange = func(context.Context) {}
	return reader, nil
}
