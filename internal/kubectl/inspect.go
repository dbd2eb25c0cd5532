package kubectl

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/internal/cluster/owner"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// settings returns the defaults of the controllers. The TTL affects no decision before a request ends.
func settings() request.Settings {
	return request.Settings{TTL: request.DefaultTTL}
}

// inspector gathers facts as the controllers do, but from the API server and with the user's permissions. It notes each read
// that is forbidden.
type inspector struct {
	*session
	installed *installation
	// records is the ledger, nil if it could not be read.
	records *ledger.Snapshot
	owners  *owner.Reader
	// policies serves the policies. For a preview it includes the policy that is not stored yet.
	policies *policyReader
	// observe makes records of sources that have none, as KICK would at their first sight.
	observe bool
	// listed holds the requests of all workloads during a preview.
	listed map[workload.Key]*v1alpha1.KickRequest
	notes  []string
}

// inspect returns an inspector for the workloads of a namespace.
func (s *session) inspect(ctx context.Context, namespace string) (*inspector, error) {
	i := &inspector{session: s, policies: &policyReader{Reader: s.client}}
	installed, err := s.installation(ctx)
	switch {
	case apierrors.IsForbidden(err):
		i.note("the settings of KICK: you may not read Deployments in namespace %s, so the defaults are assumed", s.kickNamespace)
	case err != nil:
		return nil, err
	case installed == nil:
		i.note("KICK itself: no Deployment of it is in namespace %s; if it is elsewhere, say so with --kick-namespace", s.kickNamespace)
	case !installed.watches(namespace):
		i.note("%v", notWatched(namespace))
	}
	i.installed = installed
	i.records, err = ledger.Read(ctx, s.client, s.kickNamespace, namespace)
	switch {
	case apierrors.IsForbidden(err):
		i.note("the ledger, which knows when sources changed: you may not list kickledgers in namespace %s", s.kickNamespace)
	case err != nil:
		return nil, err
	}
	i.owners, err = s.ownerReader(installed.gitOps())
	return i, err
}

// settings returns the controller settings of this installation.
func (i *inspector) settings() request.Settings {
	set := settings()
	set.OverrideUnchecked = i.installed.unchecked()
	return set
}

func (i *inspector) note(format string, args ...any) {
	i.notes = append(i.notes, fmt.Sprintf(format, args...))
}

// ownerReader returns a reader of GitOps objects. The caller starts it if a policy names a provider.
func (s *session) ownerReader(options owner.Options) (*owner.Reader, error) {
	transport, err := rest.HTTPClientFor(s.config)
	if err != nil {
		return nil, fmt.Errorf("connect to the API server: %w", err)
	}
	reader, err := owner.New(s.config, transport, options)
	if err != nil {
		return nil, err
	}
	reader.Wanted = func(context.Context) ([]v1alpha1.GitOpsProvider, error) {
		return []v1alpha1.GitOpsProvider{v1alpha1.ProviderAuto}, nil
	}
	reader.Changed = func(context.Context, []workload.Key) {}
	reader.ChangedUnlisted = func(context.Context) {}
	reader.Turned = func(context.Context) {}
	return reader, nil
}

// report gathers everything about one workload and explains what KICK decides.
func (i *inspector) report(ctx context.Context, key workload.Key) (explain.Report, error) {
	target, err := i.workload(ctx, key)
	if err != nil {
		return explain.Report{}, err
	}
	return i.reportOn(ctx, target)
}

func (i *inspector) reportOn(ctx context.Context, target *workload.Workload) (explain.Report, error) {
	look, err := i.lookAt(ctx, target)
	if err != nil {
		return explain.Report{}, err
	}
	input := look.input()
	input.Unseen, input.Blind, input.Guessed = slices.Concat(i.notes, look.notes), look.blind, look.guessed
	report := explain.Of(input)
	if !i.installed.watches(target.Key.Namespace) {
		report.Decision = explain.Decision{Action: explain.ActionNothing, Message: "KICK does not work in this namespace"}
	}
	return report, nil
}

// request returns the request of a workload, nil if there is none. It ignores the request of an earlier workload with the same name.
func (i *inspector) request(ctx context.Context, target *workload.Workload) (*v1alpha1.KickRequest, error) {
	name := types.NamespacedName{Namespace: target.Key.Namespace, Name: request.Name(target.Key.Kind, target.Key.Name)}
	present := &v1alpha1.KickRequest{}
	err := i.client.Get(ctx, name, present)
	switch {
	case apierrors.IsNotFound(err) || err == nil && present.Spec.TargetRef.UID != target.UID():
		return nil, nil //nolint:nilnil // documented: no request, no error
	case err != nil:
		return nil, fmt.Errorf("get the request of %s: %w", target.Key, err)
	default:
		return present, nil
	}
}
