package scan

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checker checks the Pods of an inventory.
type checker struct {
	*inventory
	followed  map[source.Key]bool
	histories map[source.Key]*sourceHistory
	// requested holds the changes that the requests of each namespace name.
	requested map[string]freshness.Changes
	// stalled holds the requests of each namespace that need a person.
	stalled map[string][]*v1alpha1.KickRequest
	// failingPods holds the failing Pods of each namespace.
	failingPods   map[string][]freshness.Pod
	manualReaders []string
}

func (i *inventory) check() *Report {
	c := checker{inventory: i, followed: map[source.Key]bool{}, histories: map[source.Key]*sourceHistory{}}
	report := &Report{
		Now: i.now.UTC(), Namespace: i.namespace, In: i.query.In, Pods: i.pods, Sources: []Source{}, ForbiddenReads: i.forbiddenReads,
		source: i.query.Source, withoutKick: i.kickAbsent() && len(i.policies)+len(i.requests) == 0,
		UnusedCopiesUnseen: i.fromWebhookOnly && i.namespace == metav1.NamespaceAll, manualSteps: map[ownerName]manualStep{},
		SourceUnreadable: i.fromWebhookOnly, refusals: i.refusals,
	}
	report.Notes = i.allNotes()
	report.Down = i.outages()
	report.unhealthy = i.unhealthyWorkloads()
	c.requested = map[string]freshness.Changes{}
	c.stalled = map[string][]*v1alpha1.KickRequest{}
	for _, request := range i.requests {
		if requeststatus.IsStalled(&request.Status) {
			c.stalled[request.Namespace] = append(c.stalled[request.Namespace], request)
		}
		c.requested[request.Namespace] = c.requested[request.Namespace].Add(facts.ChangesIn(&request.Status))
	}
	for _, o := range i.owners {
		for _, reference := range i.followedReferences(o) {
			c.followed[source.Key{Namespace: o.namespace, Source: reference.Source}] = true
		}
	}
	if named := i.query.Source; named.Name != "" {
		for key := range i.sources[named.Kind] {
			c.history(key.Namespace, named)
		}
	}
	owners := i.withPods()
	c.failingPods = failingPodsOf(owners, i.now)
	for _, o := range owners {
		c.checkOwner(o)
		step := manualStep{Restart: c.howToReplace(o)}
		if o.workload != nil {
			step.key = o.workload.Key
		}
		report.manualSteps[ownerName{Namespace: o.namespace, Name: o.String()}] = step
		relevant := i.query.Source.Name == "" || i.metadata(source.Key{Namespace: o.namespace, Source: i.query.Source}) != nil
		slices.Sort(o.typos)
		if relevant {
			for _, typo := range slices.Compact(o.typos) {
				report.Warnings = append(report.Warnings, o.String()+" in "+o.namespace+": "+typo)
			}
		}
	}
	if i.query.Source.Name != "" {
		c.checkWithoutPods()
	}
	if i.query.OldValue != nil {
		c.reportSearch(report)
	}
	report.Sources = slices.Grow(report.Sources, len(c.histories))
	for _, h := range c.histories {
		if i.query.Source.Name != "" {
			rotation := i.query.Rotation
			rotation.Interrupted = !rotation.Since.IsZero() && i.kick.ReadySince().After(rotation.Since)
			h.checkRotation(rotation)
			h.noteRotatedKeys(&i.query)
		}
		h.ChangedAt = h.ChangedAt.UTC()
		h.WrittenAt = h.WrittenAt.UTC()
		h.completeFacts()
		report.Sources = append(report.Sources, h.Source)
	}
	report.sort()
	if i.ledgerForbidden && i.query.OldValue == nil && !report.Verified() {
		report.Notes = append(report.Notes, "For exact change times, you need permission to list kickledgers in namespace "+i.KickNamespace)
	}
	report.Next = report.nextStep()
	return report
}

// allNotes adds what the state of KICK and the CSI driver mean for the result.
func (i *inventory) allNotes() []string {
	notes := slices.Concat(i.notes, i.forbiddenPolicyReads)
	switch {
	case i.kickDown():
		notes = append(notes, "KICK is not running, so it does not record changes or restart workloads: run kubectl kick doctor")
	case i.kickAbsent() && len(i.policies) > 0:
		notes = append(notes, "KICK is not installed in namespace "+i.KickNamespace+": if it is in another namespace, add --kick-namespace")
	}
	if i.withoutSecrets && i.query.Source.Kind != v1alpha1.ConfigMap {
		notes = append(notes, policy.SecretsNotFollowed+": changes to Secrets restart nothing, and this check uses their timestamps")
	}
	if i.csiPods > 0 {
		notes = append(notes, "The CSI volumes of "+textutil.Plural(i.csiPods, "Pod", "Pods")+" are not checked: "+
			"KICK checks them only under a policy with discovery.secretsStoreCSI: Follow")
	}
	return notes
}

func (i *inventory) kickAbsent() bool { return i.kick == nil && !i.kickForbidden }

func (i *inventory) kickDown() bool {
	if i.kickForbidden {
		return i.query.kickDown
	}
	return i.kick != nil && !i.kick.Ready()
}

// followedReferences returns the references of an owner whose changes count for KICK.
func (i *inventory) followedReferences(o *owner) []sourceref.Reference {
	return slices.DeleteFunc(slices.Clone(o.references), func(reference sourceref.Reference) bool {
		metadata := i.metadata(source.Key{Namespace: o.namespace, Source: reference.Source})
		if metadata != nil && i.fromWebhookOnly { // The webhook's response has no labels to select by.
			return !o.effective.IncludesSourceKind(reference.Kind)
		}
		return metadata == nil || !o.effective.IncludesSource(source.ForPolicy(reference, metadata))
	})
}

func (c *checker) history(namespace string, name sourceref.Source) *sourceHistory {
	key := source.Key{Namespace: namespace, Source: name}
	if c.histories[key] == nil {
		c.histories[key] = c.historyOf(key, c.followed[key], c.requested[namespace][name])
	}
	return c.histories[key]
}

// checkOwner adds an owner to each source that its Pods use. KICK's own assessment is used for the sources that KICK follows.
func (c *checker) checkOwner(o *owner) {
	o.pods = freshness.WithDeclaredSources(o.pods, o.references)
	podReport := c.podReportOf(o)
	named := c.query.Source
	if c.query.BeforeRevocation && o.switchesTo(named, slices.Concat(c.query.Expected.Keys(), c.query.Rotation.Keys)) {
		h := c.history(o.namespace, named)
		h.Facts.Switching = append(h.Facts.Switching, o.String())
	}
	for _, reference := range o.uses() {
		notNamed := named.Name != "" && named != reference.Source
		if notNamed || c.unrelated(source.Key{Namespace: o.namespace, Source: reference.Source}) {
			continue
		}
		u := sourceUse{owner: o, reference: reference, history: c.history(o.namespace, reference.Source), named: c.query.Source.Name != ""}
		u.keys = u.history.keysThatCount(c.query.Rotation)
		ofSource := func(result *freshness.ChangeResult) bool { return result.Source == reference.Source }
		if n := slices.IndexFunc(podReport.ChangeResults, ofSource); n >= 0 {
			u.changeResult = podReport.ChangeResults[n]
			u.podReport = &podReport
			u.trusted = u.changeResult.Proof == freshness.ByTrust
		}
		c.noteReader(&u)
		consumer := u.consumer()
		if consumer.State.Stale() {
			consumer.OnlyWritten = u.onlyWritten()
			consumer.Target = c.targetOf(&u, consumer.Pods)
			consumer.Restart = c.restartOf(&u, &consumer)
		} else if u.named || u.history.byValue {
			u.history.noteRollout(o, &podReport, c.now)
		}
		h := u.history
		h.Consumers = append(h.Consumers, consumer)
		h.State = slices.MinFunc([]State{h.State, consumer.State}, State.Compare)
	}
}

// checkWithoutPods checks the consumers of the query's source that have no Pod now.
func (c *checker) checkWithoutPods() {
	name := c.query.Source
	add := func(namespace, consumer, why string) {
		h := c.history(namespace, name)
		h.Consumers = append(h.Consumers, Consumer{Owner: consumer, State: UpToDate, Why: why, Pods: []Pod{}})
	}
	for _, o := range c.owners {
		if o.templateUser != "" || !o.refersTo(name) || usesSource(o.uses(), name) {
			continue
		}
		if c.metadata(source.Key{Namespace: o.namespace, Source: name}) != nil {
			c.history(o.namespace, name).noteRollout(o, new(c.podReportOf(o)), c.now)
		}
		if c.query.WithoutPods {
			add(o.namespace, o.String(), "no running Pod uses it; a new Pod will read the current value")
		}
	}
	if !c.query.WithoutPods {
		return
	}
	for _, cronJob := range c.cronJobs {
		add(cronJob.Namespace, "cronjob/"+cronJob.Name, "its next Job will read the current value")
	}
}

// podReportOf assesses a managed workload. It needs no revision: the Pods of a revision that proves a change are newer than the change too.
func (c *checker) podReportOf(o *owner) podreport.Report {
	if !o.effective.Managed() || o.templateUser != "" {
		return podreport.Report{}
	}
	return podreport.Of(o.status(), c.factsOf(o), c.now)
}

func (c *checker) factsOf(o *owner) *assess.Facts {
	var readStates []facts.SourceReadState
	for _, reference := range c.followedReferences(o) {
		readStates = append(readStates, c.history(o.namespace, reference.Source).readState(o, o.effective, reference))
	}
	w := o.workload
	known := assess.Facts{
		Policy: o.effective, References: o.references, Observed: *facts.ObservedIn(readStates), Live: true,
		Pods: o.pods,
	}
	facts.SetWorkload(&known, w)
	facts.SetRequest(&known, o.request)
	if r, is := w.Object().(*workload.Rollout); is {
		known.Rollout = r.StateFromPods(o.argoRolloutPods, c.now)
		known.Eviction = &argo.Eviction{Rollout: &r.Rollout, Pods: o.argoRolloutPods}
	}
	return &known
}

// status is nil without a request.
func (o *owner) status() *v1alpha1.KickRequestStatus {
	if o.request == nil {
		return nil
	}
	return &o.request.Status
}
