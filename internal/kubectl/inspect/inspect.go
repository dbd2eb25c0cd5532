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

// Inspectors has an Inspector for each namespace of a command. They read the installation, the ledger and the other requests only once.
type Inspectors struct {
	cluster   *connection.Cluster
	installed *installation.Manager
	// ledger is nil if the user may not read it. It has the records of ledgerOf, or of all namespaces if that is empty.
	ledger      *ledger.Snapshot
	ledgerOf    string
	byNamespace map[string]*Inspector
	workloads   *workload.Client
	others      *otherRequests
	notes       []string
	// OnlyPods leaves out the facts that only the gate needs, for a caller that asks whether the Pods have a change.
	OnlyPods bool
}

// Inspector gathers the facts of the workloads of one namespace.
type Inspector struct {
	*Inspectors
	namespace string
	owners    *gitopsreader.Reader
	policies  *policyReader
	sources   *source.Snapshots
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

// New returns the inspector of a command that has one namespace.
func New(ctx context.Context, cluster *connection.Cluster, namespace string) (*Inspector, error) {
	all, err := NewInspectors(ctx, cluster, namespace)
	if err != nil {
		return nil, err
	}
	return all.In(namespace), nil
}

// NewInspectors reads the installation, and the ledger of a namespace or of all.
func NewInspectors(ctx context.Context, cluster *connection.Cluster, namespace string) (all *Inspectors, err error) {
	all = &Inspectors{cluster: cluster, ledgerOf: namespace, byNamespace: map[string]*Inspector{}}
	switch all.installed, err = cluster.Manager(ctx); {
	case apierrors.IsForbidden(err):
		all.note("KICK's settings: you may not list Deployments in namespace %s, so the plugin assumes the defaults", cluster.KickNamespace)
	case err != nil:
		return nil, err
	case all.installed == nil:
		all.note("KICK's Deployment: not found in namespace %s; if KICK runs in another namespace, set --kick-namespace",
			cluster.KickNamespace)
	}
	all.ledger = &ledger.Snapshot{}
	if err := all.Reload(ctx); !apierrors.IsForbidden(err) {
		return all, err
	}
	all.ledger = nil
	all.note("the ledger, which records when sources changed: you may not list kickledgers in namespace %s", cluster.KickNamespace)
	return all, nil
}

// Reload forgets the other workloads, and reads the ledger again if the user may read it.
func (a *Inspectors) Reload(ctx context.Context) error {
	a.others = nil
	a.workloads = a.cluster.Workloads()
	a.workloads.ArgoRollouts = &workload.LiveArgoRollouts{Live: a.cluster.Client}
	if !a.HasLedger() {
		return nil
	}
	read, err := ledger.Read(ctx, a.cluster.Client, a.cluster.KickNamespace, a.ledgerOf)
	a.ledger = cmp.Or(read, a.ledger) // A failed read does not mean that the user lacks the permission.
	return err
}

// In returns the inspector of a namespace.
func (a *Inspectors) In(namespace string) *Inspector {
	if a.byNamespace[namespace] == nil {
		i := &Inspector{
			Inspectors: a, namespace: namespace, policies: &policyReader{Reader: a.cluster.Client, installed: a.installed},
			sources: &source.Snapshots{Live: a.cluster.Client}, ForbiddenReads: a.notes,
		}
		if !a.installed.Watches(namespace) {
			i.ForbiddenReads = slices.Concat([]string{installation.NotWatched(namespace).Error()}, a.notes)
		}
		a.byNamespace[namespace] = i
	}
	return a.byNamespace[namespace]
}

// HasLedger reports whether the user may read the ledger.
func (a *Inspectors) HasLedger() bool { return a.ledger != nil }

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

func (a *Inspectors) note(format string, args ...any) {
	a.notes = append(a.notes, fmt.Sprintf(format, args...))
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
