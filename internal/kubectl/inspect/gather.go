package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/csi"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// Gather reads all facts of a workload, including the ones that only explain the decision. Unseen in the result leaves out the
// inspector's own list.
func (i *Inspector) Gather(ctx context.Context, target *workload.Workload) (explain.Input, error) {
	present, err := i.cluster.Request(ctx, target)
	if err != nil {
		return explain.Input{}, err
	}
	known := &records{Inspector: i, request: present, written: map[deps.Source]*metav1.PartialObjectMetadata{}}
	sources := &standings{records: known, bySource: map[deps.Source]explain.SourceState{}}
	scopes := i.Scopes()
	scopes.Records, scopes.Unseen = known, sources.unseen
	scopes.Sources = i.sources.Of(ctx, target.Key.Namespace, target.References())
	if err := sources.read(ctx, scopes, target); err != nil {
		return explain.Input{}, err
	}
	r := &factReader{Inspector: i, target: target, request: present}
	gathered, err := r.read(ctx, scopes)
	if err != nil {
		return explain.Input{}, err
	}
	noteMounts(target, &gathered, sources.bySource, r.podsUnseen)
	blind := r.noteMissingLedger(gathered, known.fromRequest)
	return explain.Input{
		Namespace: target.Key.Namespace, Kind: target.Key.Kind, Name: target.Key.Name, Now: i.cluster.Now(),
		Settings: Settings(i.installed), Request: present, Facts: gathered,
		Standings: sources.bySource, Unseen: append(r.notes, sources.unlisted()...), Blind: blind, Guessed: sources.guessed,
		Warnings: sources.warnings, PodsUnseen: r.podsUnseen, PoliciesUnseen: i.policies.unseen,
	}, nil
}

// factReader asks the controllers' gatherer for the facts of one workload, and notes each forbidden read.
type factReader struct {
	*Inspector
	target  *workload.Workload
	request *v1alpha1.KickRequest
	notes   []string
	// podsUnseen is true if the user may not list the Pods or the revisions.
	podsUnseen bool
}

func (r *factReader) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

func (r *factReader) read(ctx context.Context, scopes *facts.Scopes) (assess.Facts, error) {
	gatherer := &facts.Gatherer{Scopes: scopes, Owners: r.owners, Now: r.cluster.Now}
	gatherer.Mounts = csi.Reader{Client: r.cluster.Client, Now: r.cluster.Now}
	g := gatherer.Begin(r.target)
	if r.request != nil {
		g.Facts.RequestGeneration, g.Facts.Manual = r.request.Generation, r.request.Spec.Manual
		g.Facts.Denied, g.Request = r.denied(), &r.request.Status
	}
	if err := cmp.Or(g.Refresh(ctx), g.AskBudgets(ctx), r.askRelease(ctx, g), r.askKeys(ctx, g)); err != nil {
		return assess.Facts{}, err
	}
	g.Facts.Live, g.Facts.Writes, g.Facts.Hazard = true, r.target.Writes(), r.target.Manifest().Hazard()
	if !r.HasLedger() {
		g.Facts.Unobserved = nil // Only the ledger shows whether KICK has read a source.
	}
	r.askOwners(ctx, g)
	snapshotErr := g.ReadSnapshot(ctx)
	r.podsUnseen = snapshotErr != nil
	failures := []error{snapshotErr, g.Supply(ctx, assess.NeedBudgetPods)}
	if !g.Facts.Rollout.Complete && !r.podsUnseen {
		failures = append(failures, g.Supply(ctx, assess.NeedObstacle))
	}
	for _, err := range failures {
		switch {
		case apierrors.IsForbidden(err):
			r.note("the Pods and revisions of the workload: %s", reasonOf(err))
		case err != nil:
			return assess.Facts{}, err
		}
	}
	if g.Facts.Budgets.Forbidden {
		r.note("PodDisruptionBudgets: you may not list them")
	}
	r.notes = append(r.notes, r.policies.unseen...)
	err := r.askOthers(ctx, g)
	return g.Facts, err
}

// askRelease reads the metadata of the Helm release. The request says what its records show. A preview leaves out this wait.
func (r *factReader) askRelease(ctx context.Context, g *facts.Gathering) error {
	if r.previews() {
		return nil
	}
	err := g.AskRelease(ctx)
	if release := &g.Facts.Release; release.Unseen {
		r.note("the Helm release %s: you may not list its records, so only the KickRequest can show a wait for Helm", release.ID)
	}
	return err
}

// askKeys looks for required keys in sources with too many keys for the ledger. That reads their content, so it needs a restart in sight.
func (r *factReader) askKeys(ctx context.Context, g *facts.Gathering) (err error) {
	if r.previews() || r.request != nil && !r.request.Status.Phase.Terminal() {
		if err = g.Supply(ctx, assess.NeedKeys); apierrors.IsForbidden(err) {
			r.note("whether large sources have the required keys: %s", reasonOf(err))
			err = nil
		}
	}
	g.Facts.Unchecked = nil
	return err
}

// denied is the API server's refusal of the stamp, as the request shows it.
func (r *factReader) denied() assess.Denial {
	ready := r.request.Status.Ready()
	if ready.Reason != v1alpha1.ReasonRestartDenied || r.request.Status.CurrentRollout == nil {
		return assess.Denial{}
	}
	return assess.Denial{Stamp: r.request.Status.CurrentRollout.Stamp, Message: ready.Message, Until: r.cluster.Now().Add(time.Minute)}
}

// askOwners reads the GitOps objects if a policy names a provider.
func (r *factReader) askOwners(ctx context.Context, g *facts.Gathering) {
	providers := g.Facts.Scope.Providers()
	if len(providers) == 0 {
		return
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go r.owners.Start(ctx) //nolint:errcheck // It returns none.
	g.AskOwners(ctx)
	for provider, availability := range map[v1alpha1.GitOpsProvider]gitops.Availability{
		v1alpha1.ProviderArgoCD: g.Facts.Owners.ArgoCD.Availability, v1alpha1.ProviderFlux: g.Facts.Owners.Flux.Availability,
	} {
		for _, asked := range providers {
			if (asked == provider || asked == v1alpha1.ProviderAuto) && availability.Presence == gitops.Unreadable {
				r.note("the objects of %s: %s; the GitOps checks are shown as blocked, but may pass for KICK",
					provider, cmp.Or(availability.Message, "the list request failed"))
			}
		}
	}
}

// noteMissingLedger notes how an unreadable ledger limits the report. It returns true if no change time is known.
func (r *factReader) noteMissingLedger(gathered assess.Facts, fromRequest int) (blind bool) {
	switch {
	case r.HasLedger() || r.previews() || !gathered.Scope.Managed():
	case fromRequest > 0:
		r.note("without the ledger, the change times come from the workload's KickRequest")
	case len(gathered.References) > len(gathered.Unreadable):
		r.note("without the ledger, the change times are unknown and the Pods cannot be checked")
		return true
	}
	return false
}

// reasonOf returns the API server's own message, without the wrapping errors.
func reasonOf(err error) string {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		return status.Status().Message
	}
	return err.Error()
}
