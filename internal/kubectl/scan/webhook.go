package scan

import (
	"context"
	"errors"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// readLastWrite reads the source of the query after the Pods, so that no Pod can have a write that the scan has not seen. It asks KICK
// for what the user may not read.
func (i *inventory) readLastWrite(ctx context.Context) error {
	kind := i.query.Source.Kind
	err := i.readSources(ctx, kind)
	forbidden := apierrors.IsForbidden(err)
	if err != nil && !forbidden {
		return err
	}
	i.addListedSources()
	switch {
	case !forbidden && i.ledger == nil:
		i.queryWebhook(ctx)
	case !forbidden:
	case i.queryWebhook(ctx):
		i.sourcesFromWebhook()
		i.addListedSources()
		return i.checkOtherCopies(ctx)
	default:
		i.forbiddenReads = append(i.forbiddenReads, sourcesForbidden(kind))
	}
	return nil
}

// checkOtherCopies is for a scan of all namespaces that relies on the webhook. The webhook does not report a copy that is unused, or that
// only a CronJob uses.
func (i *inventory) checkOtherCopies(ctx context.Context) error {
	if i.namespace != metav1.NamespaceAll {
		return nil
	}
	name := i.query.Source
	switch err := i.readCronJobs(ctx); {
	case apierrors.IsForbidden(err):
		i.forbiddenReads = append(i.forbiddenReads, cronJobsForbidden)
	case err != nil:
		return err
	}
	for _, cronJob := range i.cronJobs {
		if _, reported := i.webhookStates[source.Key{Namespace: cronJob.Namespace, Source: name}]; !reported {
			i.forbiddenReads = append(i.forbiddenReads, "The copy that cronjob/"+cronJob.Name+" uses in namespace "+cronJob.Namespace+
				": you may not read it, and KICK does not follow it")
		}
	}
	return nil
}

// queryWebhook asks about the source of the query, through one managed consumer in each namespace. It reports whether KICK follows the
// source in every namespace in which it is used. An error of the webhook does not say otherwise, because KICK may be restarting.
func (i *inventory) queryWebhook(ctx context.Context) (complete bool) {
	i.webhookStates = map[source.Key]facts.SourceReadState{}
	denied := false
	for _, o := range i.owners {
		key := source.Key{Namespace: o.namespace, Source: i.query.Source}
		if _, asked := i.webhookStates[key]; asked || o.workload == nil || !i.mayUse(o, key.Source) {
			continue
		}
		followed := i.follows(o, key.Source)
		if !followed && len(i.forbiddenPolicyReads) == 0 {
			continue
		}
		switch readState, err := i.askKick(ctx, o.workload, key.Source); {
		case readState != nil:
			i.webhookStates[key] = *readState
		case err != nil && followed:
			i.webhookStates[key] = facts.SourceReadState{}
			denied = denied || !errors.Is(err, inspect.ErrNoResponse)
		}
	}
	unreported := func(o *owner) bool {
		_, asked := i.webhookStates[source.Key{Namespace: o.namespace, Source: i.query.Source}]
		consumes := i.mayUse(o, i.query.Source) || usesSource(o.uses(), i.query.Source)
		return consumes && !asked
	}
	return len(i.webhookStates) > 0 && !denied && !slices.ContainsFunc(slices.Collect(maps.Values(i.owners)), unreported)
}

// queryRecords asks for KICK's record of each source whose Pods count. A record only makes the time of the last change
// more exact, so after an error the timestamps stand in. A scan without values asks only if a Pod looks stale.
func (i *inventory) queryRecords(ctx context.Context) {
	i.webhookStates = map[source.Key]facts.SourceReadState{}
	used := i.usedSources()
	for _, w := range i.workloads {
		o := i.owners[w.UID()]
		references := i.followedReferences(o)
		if len(i.forbiddenPolicyReads) > 0 {
			references = o.references
		}
		for _, reference := range references {
			key := source.Key{Namespace: o.namespace, Source: reference.Source}
			counts := used.Has(key) || key.Source == i.query.Source
			if _, asked := i.webhookStates[key]; asked || !counts || i.metadata(key) == nil || i.unrelated(key) {
				continue
			}
			if !i.query.readsValues() && !freshness.ReadBefore(key.Source, source.LastWrite(i.metadata(key)), o.pods) {
				continue
			}
			switch readState, err := i.askKick(ctx, w, key.Source); {
			case errors.Is(err, inspect.ErrNoResponse): // Each further question would wait for its timeout.
				return
			case readState != nil && readState.ReadVersion != "":
				i.webhookStates[key] = *readState
			}
		}
	}
}

// askKick asks the webhook about a source of a workload. The question is a dry-run write, and the audit log records each refusal. So
// the first refusal in a namespace answers the further questions there.
func (i *inventory) askKick(ctx context.Context, w *workload.Workload, name sourceref.Source) (*facts.SourceReadState, error) {
	if refusal := i.refusals[w.Key.Namespace]; refusal != nil {
		return nil, refusal
	}
	readState, err := inspect.QueryReadState(ctx, i.Client, w, name)
	if apierrors.IsForbidden(err) {
		i.refusals[w.Key.Namespace] = err
	}
	return readState, err
}

// mayUse reports whether an owner refers to a source. Without the list of sources, a matching pattern in its annotations is enough.
func (i *inventory) mayUse(o *owner, name sourceref.Source) bool {
	unlisted := i.sources[name.Kind] == nil
	matchesPattern := unlisted && o.effective.NamesSource(name)
	return o.refersTo(name) || matchesPattern
}

// follows reports whether the policies of an owner follow a source. Without the labels of the source, its kind decides.
func (i *inventory) follows(o *owner, name sourceref.Source) bool {
	if i.sources[name.Kind] == nil {
		return o.effective.IncludesSourceKind(name.Kind) && !o.effective.KindForbidden(name.Kind)
	}
	return usesSource(i.followedReferences(o), name)
}

func usesSource(references []sourceref.Reference, name sourceref.Source) bool {
	return slices.ContainsFunc(references, func(reference sourceref.Reference) bool { return reference.Source == name })
}

// sourcesFromWebhook makes the metadata of the sources from the webhook's responses.
func (i *inventory) sourcesFromWebhook() {
	found := metadataByName{}
	for key, state := range i.webhookStates {
		if state.Missing {
			continue
		}
		metadata := source.Metadata(key.Kind)
		metadata.ResourceVersion = state.CurrentVersion
		metadata.ManagedFields = []metav1.ManagedFieldsEntry{{Time: new(metav1.NewTime(state.WrittenAt))}}
		if state.Record != nil {
			metadata.CreationTimestamp = state.Record.CreatedAt
		}
		found[types.NamespacedName{Namespace: key.Namespace, Name: key.Name}] = metadata
	}
	i.sources[i.query.Source.Kind] = found
	i.fromWebhookOnly = true
}

// UnusedCopiesNote says what Report.UnusedCopiesUnseen means.
func UnusedCopiesNote(name sourceref.Source) string {
	return "you may not list " + string(name.Kind) + "s, so the copies that no workload uses are not checked"
}
