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
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// Gather reads all facts of a workload, including the ones that only explain the decision. Unseen in the result leaves out the
// inspector's own list.
func (i *Inspector) Gather(ctx context.Context, target *workload.Workload) (explain.Input, error) {
	kickRequest, err := i.cluster.Request(ctx, target)
	if err != nil {
		return explain.Input{}, err
	}
	known := &records{Inspector: i, request: kickRequest, written: map[sourceref.Source]*metav1.PartialObjectMetadata{}}
	sources := &sourceStates{records: known, bySource: map[sourceref.Source]explain.SourceState{}}
	resolver := i.Resolver()
	resolver.Records = known
	resolver.OnForbidden = sources.onForbidden
	resolver.Sources = i.sources.Of(ctx, target.Key.Namespace, target.References())
	if err := sources.read(ctx, resolver, target); err != nil {
		return explain.Input{}, err
	}
	r := &factReader{Inspector: i, target: target, request: kickRequest}
	gathered, err := r.read(ctx, resolver)
	if err != nil {
		return explain.Input{}, err
	}
	noteMounts(target, &gathered, sources.bySource, r.podsForbidden)
	ledgerForbidden := r.noteMissingLedger(gathered, known.fromRequest)
	return explain.Input{
		Namespace: target.Key.Namespace, Kind: target.Key.Kind, Name: target.Key.Name, Now: i.cluster.Now(),
		Settings: Settings(i.installed), Request: kickRequest, Facts: gathered,
		SourceStates: sources.bySource, ForbiddenReads: append(r.notes, sources.forbiddenKinds()...), LedgerForbidden: ledgerForbidden, SourceForbidden: sources.anyForbidden,
		Warnings: sources.warnings, PodsForbidden: r.podsForbidden, ForbiddenPolicyReads: i.policies.forbiddenReads,
	}, nil
}

// factReader asks the controllers' gatherer for the facts of one workload, and notes each forbidden read.
type factReader struct {
	*Inspector
	target  *workload.Workload
	request *v1alpha1.KickRequest
	notes   []string
	// podsForbidden is true if the user may not list the Pods or the revisions.
	podsForbidden bool
}

func (r *factReader) note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

func (r *factReader) read(ctx context.Context, resolver *facts.Resolver) (assess.Facts, error) {
	gatherer := &facts.Gatherer{Resolver: resolver, Owners: r.owners, Now: r.cluster.Now}
	gatherer.Mounts = csi.Reader{Client: r.cluster.Client, Now: r.cluster.Now}
	g := gatherer.Begin(r.target)
	if r.request != nil {
		g.Facts.RequestGeneration = r.request.Generation
		g.Facts.Manual = r.request.Spec.Manual
		g.Facts.Denial = r.denial()
		g.Request = &r.request.Status
	}
	if err := cmp.Or(g.Refresh(ctx), g.ReadBudgets(ctx), r.readRelease(ctx, g), r.readKeys(ctx, g)); err != nil {
		return assess.Facts{}, err
	}
	g.Facts.Live = true
	g.Facts.Writes = r.target.Writes()
	g.Facts.ManifestConflict = r.target.Manifest().Conflict()
	if !r.HasLedger() {
		g.Facts.NeverRead = nil // Only the ledger shows whether KICK has read a source.
	}
	r.readOwners(ctx, g)
	snapshotErr := g.ReadSnapshot(ctx)
	r.podsForbidden = snapshotErr != nil
	failures := []error{snapshotErr, g.Supply(ctx, assess.NeedBudgetPods)}
	if !g.Facts.Rollout.Complete && !r.podsForbidden {
		failures = append(failures, g.Supply(ctx, assess.NeedDiagnosis))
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
	r.notes = append(r.notes, r.policies.forbiddenReads...)
	err := r.readOtherWorkloads(ctx, g)
	return g.Facts, err
}

// readRelease reads the metadata of the Helm release. The request says what its records show. A preview leaves out this wait.
func (r *factReader) readRelease(ctx context.Context, g *facts.Gathering) error {
	if r.isPreview() {
		return nil
	}
	err := g.ReadRelease(ctx)
	if release := &g.Facts.Release; release.Forbidden {
		r.note("the Helm release %s: you may not list its records, so only the KickRequest can show a wait for Helm", release.ID)
	}
	return err
}

// readKeys looks for required keys in sources with too many keys for the ledger. That reads their content, so it needs a restart in sight.
func (r *factReader) readKeys(ctx context.Context, g *facts.Gathering) (err error) {
	if r.isPreview() || r.request != nil && !r.request.Status.Phase.Terminal() {
		if err = g.Supply(ctx, assess.NeedKeys); apierrors.IsForbidden(err) {
			r.note("whether large sources have the required keys: %s", reasonOf(err))
			err = nil
		}
	}
	g.Facts.UncheckedKeys = nil
	return err
}

// denial is the API server's refusal of the stamp, as the request shows it.
func (r *factReader) denial() assess.Denial {
	ready := r.request.Status.Ready()
	if ready.Reason != v1alpha1.ReasonRestartDenied || r.request.Status.CurrentRollout == nil {
		return assess.Denial{}
	}
	return assess.Denial{Stamp: r.request.Status.CurrentRollout.Stamp, Message: ready.Message, Until: r.cluster.Now().Add(time.Minute)}
}

// readOwners reads the GitOps objects if a policy names a provider.
func (r *factReader) readOwners(ctx context.Context, g *facts.Gathering) {
	providers := g.Facts.Policy.Providers()
	if len(providers) == 0 {
		return
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go r.owners.Start(ctx) //nolint:errcheck // It returns none.
	g.ReadOwners(ctx)
	for provider, availability := range map[v1alpha1.GitOpsProvider]gitops.Availability{
		v1alpha1.ProviderArgoCD: g.Facts.Owners.ArgoCD.Availability, v1alpha1.ProviderFlux: g.Facts.Owners.Flux.Availability,
	} {
		for _, asked := range providers {
			if (asked == provider || asked == v1alpha1.ProviderAuto) && availability.Presence == gitops.Unavailable {
				r.note("the objects of %s: %s; the GitOps checks are shown as blocked, but may pass for KICK",
					provider, cmp.Or(availability.Message, "the list request failed"))
			}
		}
	}
}

// noteMissingLedger notes how an unreadable ledger limits the report. It returns true if no change time is known.
func (r *factReader) noteMissingLedger(gathered assess.Facts, fromRequest int) (ledgerForbidden bool) {
	switch {
	case r.HasLedger() || r.isPreview() || !gathered.Policy.Managed():
	case fromRequest > 0:
		r.note("without the ledger, the change times come from the workload's KickRequest")
	case len(gathered.References) > len(gathered.ForbiddenSecrets):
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
