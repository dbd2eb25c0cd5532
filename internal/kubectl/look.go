package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/explain"
)

// look holds the facts of one workload at one moment.
type look struct {
	*inspector
	target    *workload.Workload
	request   *v1alpha1.KickRequest
	gathered  request.Facts
	standings map[deps.Source]explain.SourceState
	// written is the metadata of the sources that exist and may be seen.
	written map[deps.Source]*metav1.PartialObjectMetadata
	notes   []string
	// blind is true if no change time is known.
	blind bool
	// guessed is true if the user may not read some source.
	guessed bool
	// fromRequest counts the change times that come from the request instead of the ledger.
	fromRequest int
}

func (l *look) note(format string, args ...any) {
	l.notes = append(l.notes, fmt.Sprintf(format, args...))
}

// lookAt gathers the facts of a workload.
func (i *inspector) lookAt(ctx context.Context, target *workload.Workload) (*look, error) {
	present, err := i.request(ctx, target)
	if err != nil {
		return nil, err
	}
	l := &look{
		inspector: i, target: target, request: present, standings: map[deps.Source]explain.SourceState{},
		written: map[deps.Source]*metav1.PartialObjectMetadata{},
	}
	l.gathered, err = l.gather(ctx)
	return l, err
}

func (l *look) input() explain.Input {
	key := l.target.Key
	return explain.Input{
		Namespace: key.Namespace, Kind: key.Kind, Name: key.Name, Now: l.now(), Settings: l.settings(), Request: l.request,
		Facts: l.gathered, References: l.target.References(), Standings: l.standings,
	}
}

// gather reads all facts, including the ones that only explain the decision.
func (l *look) gather(ctx context.Context) (request.Facts, error) {
	gatherer := &facts.Gatherer{Scopes: l.scopes(l.installed), Owners: l.owners, Now: l.now}
	gatherer.Scopes.Cache, gatherer.Scopes.Records, gatherer.Scopes.Unseen = l.policies, l, l.unseen
	g := gatherer.Begin(l.target)
	if l.request != nil {
		g.Facts.RequestGeneration, g.Facts.Manual = l.request.Generation, l.request.Spec.Manual
		g.Facts.Denied = l.denied()
	}
	if err := l.readSources(ctx, gatherer.Scopes); err != nil {
		return request.Facts{}, err
	}
	if err := cmp.Or(g.Refresh(ctx), g.AskBudgets(ctx)); err != nil {
		return request.Facts{}, err
	}
	g.Facts.Live, g.Facts.Writes = true, l.target.Writes()
	g.Facts.Unobserved = g.Facts.Unobserved && l.records != nil // Only the ledger shows whether a source is unobserved.
	l.askOwners(ctx, g)
	needs := []request.Need{request.NeedRevision, request.NeedPods, request.NeedBudgetPods}
	if !g.Facts.Evidence.Rollout.Complete {
		needs = append(needs, request.NeedObstacle, request.NeedStragglers)
	}
	for _, need := range needs {
		err := g.Supply(ctx, need)
		switch {
		case apierrors.IsForbidden(err):
			l.note("what runs under the workload: %s", reasonOf(err))
		case err != nil:
			return request.Facts{}, err
		}
	}
	if g.Facts.Budgets.Forbidden {
		l.note("PodDisruptionBudgets: you may not list them")
	}
	if l.policies.unseen != "" {
		l.note("%s", l.policies.unseen)
	}
	err := l.askOthers(ctx, g)
	l.noteMissingLedger(g.Facts)
	return g.Facts, err
}

// denied is the API server's refusal of the stamp, as the request shows it.
func (l *look) denied() request.Denial {
	ready := l.request.Status.Ready()
	if ready.Reason != v1alpha1.ReasonRestartDenied || l.request.Status.CurrentRollout == nil {
		return request.Denial{}
	}
	return request.Denial{Stamp: l.request.Status.CurrentRollout.Stamp, Message: ready.Message, Until: l.now().Add(time.Minute)}
}

// askOwners reads the GitOps objects if a policy names a provider.
func (l *look) askOwners(ctx context.Context, g *facts.Gathering) {
	providers := g.Facts.Scope.Providers()
	if len(providers) == 0 {
		return
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go l.owners.Start(ctx) //nolint:errcheck // It returns none.
	g.AskOwners(ctx)
	for provider, availability := range map[v1alpha1.GitOpsProvider]gitops.Availability{
		v1alpha1.ProviderArgoCD: g.Facts.Owners.ArgoCD.Availability, v1alpha1.ProviderFlux: g.Facts.Owners.Flux.Availability,
	} {
		for _, asked := range providers {
			if (asked == provider || asked == v1alpha1.ProviderAuto) && availability.Presence == gitops.Unreadable {
				l.note("the objects of %s: %s; so the links of the gate that ask it are shown closed, and may be open to KICK",
					provider, cmp.Or(availability.Message, "they could not be listed"))
			}
		}
	}
}

// Get implements facts.Records. It uses the ledger, or the request if the ledger cannot be read.
func (l *look) Get(key source.Key) *observation.Record {
	if l.records != nil {
		if record := l.records.Get(key); record != nil || !l.observe {
			return l.upToDate(record, l.written[key.Source])
		}
	} else if record := l.recordFromRequest(key); record != nil {
		l.fromRequest++
		return record
	}
	if l.observe {
		return l.firstSight(key)
	}
	return nil
}

// upToDate estimates the record that KICK holds in memory. KICK does not store a write of labels or annotations, so the
// version in the ledger may stay behind for good. A running KICK is assumed to have read every write that is old enough.
func (l *look) upToDate(record *observation.Record, metadata *metav1.PartialObjectMetadata) *observation.Record {
	if record == nil || metadata == nil || !l.installed.runs() || l.now().Before(lastWritten(metadata).Add(assumeReadAfter)) {
		return record
	}
	read := *record
	read.ResourceVersion = metadata.ResourceVersion
	return &read
}

// lastWritten is when an object was last written, as far as the API server dates that.
func lastWritten(metadata *metav1.PartialObjectMetadata) time.Time {
	last := metadata.CreationTimestamp.Time
	for i := range metadata.ManagedFields {
		if at := metadata.ManagedFields[i].Time; at != nil && at.After(last) {
			last = at.Time
		}
	}
	return last
}

// recordFromRequest builds a record from the status of the request. The status has no versions, so the current version is assumed.
func (l *look) recordFromRequest(name source.Key) *observation.Record {
	if l.request == nil {
		return nil
	}
	status := l.request.Status
	var latest time.Time
	changes := status.Causes
	if status.CurrentRollout != nil {
		changes = append(slices.Clip(changes), status.CurrentRollout.Covers...)
	}
	for _, change := range changes {
		if change.Kind == name.Kind && change.Name == name.Name && change.ChangedAt.After(latest) {
			latest = change.ChangedAt.Time
		}
	}
	if latest.IsZero() {
		return nil
	}
	record := &observation.Record{ChangedAt: latest}
	if metadata := l.written[name.Source]; metadata != nil {
		record.ResourceVersion = metadata.ResourceVersion
	}
	return record
}

// firstSight returns the record that KICK would make of a new source, without the digests.
func (l *look) firstSight(key source.Key) *observation.Record {
	metadata := l.written[key.Source]
	if metadata == nil {
		return nil
	}
	record, _ := observation.Observe(nil, observation.Sight{
		ResourceVersion: metadata.ResourceVersion, LastWrite: source.LastWrite(metadata), CreatedAt: metadata.CreationTimestamp.Time,
	}, l.now())
	return &record
}

// unseen notes that the user may not read a source, and returns its record if there is one.
func (l *look) unseen(key source.Key, refusal error) *observation.Record {
	l.standings[key.Source] = explain.SourceState{Standing: explain.Unseen, Detail: reasonOf(refusal)}
	l.guessed = true
	record := l.Get(key)
	if record == nil {
		return nil
	}
	l.standings[key.Source] = explain.SourceState{Standing: explain.Counts, Detail: "you may not read its metadata; the time is KICK's"}
	return record
}

// readSources reads the metadata of each source and determines its standing.
func (l *look) readSources(ctx context.Context, scopes *facts.Scopes) error {
	scope, err := scopes.Of(ctx, l.target)
	if err != nil {
		return err
	}
	for _, reference := range l.target.References() {
		key := source.Key{Namespace: l.target.Key.Namespace, Source: reference.Source}
		metadata, err := scopes.Sources.Metadata(ctx, key)
		if apierrors.IsForbidden(err) {
			continue // The gatherer calls unseen for this source.
		}
		if err != nil {
			return err
		}
		if metadata != nil {
			l.written[reference.Source] = metadata
		}
		if standed := l.standing(reference, key, metadata, scope); standed.Standing != explain.Counts {
			l.standings[reference.Source] = standed
		}
	}
	return nil
}

func (l *look) standing(
	reference deps.Reference, key source.Key, metadata *metav1.PartialObjectMetadata, scope policy.Scope,
) explain.SourceState {
	switch {
	case metadata == nil && reference.Required:
		return explain.SourceState{Standing: explain.Missing, Detail: "does not exist, and new Pods do not start without it"}
	case metadata == nil:
		return explain.SourceState{Standing: explain.Missing, Detail: "does not exist, and is optional"}
	case metadata.Labels[policy.IgnoreLabel] == "true":
		return explain.SourceState{Standing: explain.Ignored, Detail: "has the label " + policy.IgnoreLabel}
	case !scope.Managed():
		return explain.SourceState{Standing: explain.NotCovered, Detail: "no policy selects the workload"}
	case !scope.AdmitsSource(labels.Set(metadata.Labels)):
		return explain.SourceState{Standing: explain.NotCovered, Detail: "no dependencySelector of the policies selects it"}
	}
	record := l.Get(key)
	switch {
	case record == nil && l.records == nil:
		return explain.SourceState{Standing: explain.Unseen, Detail: "its change time is in the ledger"}
	case record == nil:
		return explain.SourceState{Standing: explain.Unobserved, Detail: "KICK has yet to read it for the first time"}
	case record.ResourceVersion != metadata.ResourceVersion:
		return explain.SourceState{Standing: explain.Unread, Detail: "written since KICK last read it"}
	default:
		return explain.SourceState{Standing: explain.Counts}
	}
}

// noteMissingLedger notes how an unreadable ledger limits the report.
func (l *look) noteMissingLedger(gathered request.Facts) {
	if l.records != nil || l.observe || !gathered.Scope.Managed() {
		return
	}
	switch {
	case l.fromRequest == 0 && len(l.target.References()) > 0:
		l.blind = true
		l.note("without the ledger, the change times are unknown and the Pods cannot be judged")
	case l.fromRequest > 0:
		l.note("without the ledger, the change times come from the request of the workload")
	}
}

// reasonOf returns the API server's own message, without the wrapping errors.
func reasonOf(err error) string {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		return status.Status().Message
	}
	return err.Error()
}
