package scan

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// checker checks the Pods of an inventory.
type checker struct {
	*inventory
	followed  map[source.Key]bool
	histories map[source.Key]*history
	// requested holds the changes that the requests of each namespace name.
	requested map[string]freshness.Changes
}

func (i *inventory) check() *Report {
	c := checker{inventory: i, followed: map[source.Key]bool{}, histories: map[source.Key]*history{}}
	report := &Report{Now: i.now.UTC(), Namespace: i.namespace, In: i.query.In, Pods: i.pods, Sources: []Source{}, Unseen: i.unseen}
	report.Notes, c.requested = i.remarks(), map[string]freshness.Changes{}
	for _, request := range i.requests {
		c.requested[request.Namespace] = c.requested[request.Namespace].And(changesIn(&request.Status))
	}
	for _, o := range i.owners {
		for _, reference := range i.counted(o) {
			c.followed[source.Key{Namespace: o.namespace, Source: reference.Source}] = true
		}
	}
	if named := i.query.Source; named.Name != "" {
		for key := range i.sources[named.Kind] {
			c.history(key.Namespace, named)
		}
	}
	for _, o := range i.withPods() {
		c.checkOwner(o)
		concerned := i.query.Source.Name == "" || i.metadata(source.Key{Namespace: o.namespace, Source: i.query.Source}) != nil
		if slices.Sort(o.typos); concerned {
			for _, typo := range slices.Compact(o.typos) {
				report.Warnings = append(report.Warnings, o.String()+" in "+o.namespace+": "+typo)
			}
		}
	}
	if i.query.Source.Name != "" {
		c.checkWithoutPods()
	}
	for _, h := range c.histories {
		if i.query.Source.Name != "" {
			h.checkRotation(i.query.Rotation)
		}
		h.ChangedAt, h.WrittenAt = h.ChangedAt.UTC(), h.WrittenAt.UTC()
		report.Sources = append(report.Sources, h.Source)
	}
	report.sort()
	report.Next = report.nextStep()
	return report
}

// remarks adds what the state of KICK and the CSI driver mean for the result.
func (i *inventory) remarks() []string {
	notes := slices.Concat(i.notes, i.policiesUnseen)
	switch {
	case i.kick != nil && !i.kick.Runs():
		notes = append(notes, "KICK is not running, so it does not record changes or restart workloads: run kubectl kick doctor")
	case i.kickAbsent() && len(i.policies) > 0:
		notes = append(notes, "KICK is not installed in namespace "+i.KickNamespace+": if it is in another namespace, add --kick-namespace")
	}
	if i.withoutSecrets && i.query.Source.Kind != v1alpha1.ConfigMap {
		notes = append(notes, policy.SecretsNotFollowed+": changes to Secrets restart nothing, and this check uses their timestamps")
	}
	if i.csiPods > 0 {
		notes = append(notes, "The CSI volumes of "+words.Count(i.csiPods, "Pod", "Pods")+" are not checked: "+
			"to check them, run kubectl kick explain on the workloads")
	}
	return notes
}

func (i *inventory) kickAbsent() bool { return i.kick == nil && !i.kickUnseen }

// counted returns the references of an owner whose changes count for KICK.
func (i *inventory) counted(o *owner) []deps.Reference {
	return slices.DeleteFunc(slices.Clone(o.references), func(reference deps.Reference) bool {
		metadata := i.metadata(source.Key{Namespace: o.namespace, Source: reference.Source})
		if metadata != nil && i.onlyAnswers { // An answer has no labels to select by.
			return !o.scope.Wants(reference.Kind)
		}
		return metadata == nil || !o.scope.AdmitsSource(source.Described(reference, metadata))
	})
}

func (c *checker) history(namespace string, name deps.Source) *history {
	key := source.Key{Namespace: namespace, Source: name}
	if c.histories[key] == nil {
		c.histories[key] = c.historyOf(key, c.followed[key], c.requested[namespace][name])
	}
	return c.histories[key]
}

// checkOwner adds an owner to each source that its Pods use. KICK's own assessment answers for the sources that KICK follows.
func (c *checker) checkOwner(o *owner) {
	o.pods = freshness.Declaring(o.pods, o.references)
	review := c.review(o)
	for _, reference := range o.uses() {
		if named := c.query.Source; named.Name != "" && named != reference.Source {
			continue
		}
		u := use{owner: o, reference: reference, history: c.history(o.namespace, reference.Source), named: c.query.Source.Name != ""}
		u.keys = c.query.Rotation.Keys
		if n := slices.IndexFunc(review.Proofs, func(line *freshness.Line) bool { return line.Source == reference.Source }); n >= 0 {
			u.line, u.review = review.Proofs[n], &review
			u.trusted = u.line.Proof == freshness.ByTrust
		}
		consumer := u.consumer()
		if consumer.State.Stale() {
			consumer.Target = c.targetOf(&u, consumer.Pods)
			consumer.Restart = c.restartOf(&u, &consumer)
		} else if u.named {
			u.history.noteUnfinished(o, &review)
		}
		h := u.history
		h.Consumers, h.State = append(h.Consumers, consumer), slices.MinFunc([]State{h.State, consumer.State}, State.compare)
	}
}

// checkWithoutPods looks at the consumers of the query's source that have no Pod now.
func (c *checker) checkWithoutPods() {
	name := c.query.Source
	add := func(namespace, consumer, why string) {
		h := c.history(namespace, name)
		h.Consumers = append(h.Consumers, Consumer{Owner: consumer, Finding: Finding{UpToDate, why}, Pods: []Pod{}})
	}
	for _, o := range c.owners {
		if o.runsAs != "" || !o.refersTo(name) || usesSource(o.uses(), name) {
			continue
		}
		if c.metadata(source.Key{Namespace: o.namespace, Source: name}) != nil {
			c.history(o.namespace, name).noteUnfinished(o, new(c.review(o)))
		}
		if c.query.WithoutPods {
			add(o.namespace, o.String(), "no running Pod uses it; a new Pod will read the current value")
		}
	}
	for _, cronJob := range c.cronJobs {
		add(cronJob.Namespace, "cronjob/"+cronJob.Name, "its next Job will read the current value")
	}
}

// review assesses a managed workload. It needs no revision: the Pods of a revision that proves a change are younger than the change too.
func (c *checker) review(o *owner) assess.Review {
	if !o.scope.Managed() || o.runsAs != "" {
		return assess.Review{}
	}
	var readings []facts.Reading
	for _, reference := range c.counted(o) {
		readings = append(readings, c.history(o.namespace, reference.Source).reading(o, o.scope, reference))
	}
	w := o.workload
	known := assess.Facts{
		Namespace: o.namespace, Scope: o.scope, References: o.references, Observed: *facts.ObservedIn(readings), Live: true,
		Stamp: w.Stamp(), CreatedAt: w.Object().GetCreationTimestamp().Time, Rollout: w.Rollout(),
		Snapshot: freshness.Snapshot{Pods: o.pods},
	}
	if r, is := w.Object().(*workload.Rollout); is {
		known.Rollout, known.Eviction = r.StateWith(o.whole, c.now), &argo.Eviction{Rollout: &r.Rollout, Pods: o.whole}
	}
	var status *v1alpha1.KickRequestStatus
	if o.request != nil {
		status, known.Manual, known.RequestGeneration = &o.request.Status, o.request.Spec.Manual, o.request.Generation
	}
	return assess.Of(status, &known, inspect.Settings(c.kick).TTL, c.now).Review()
}

// use is the use of one source by the Pods of one owner.
type use struct {
	owner     *owner
	reference deps.Reference
	history   *history
	// line is the result of the check. It is nil if there is none by KICK, until the use is narrowed to one Pod.
	line *freshness.Line
	// review is nil unless KICK restarts the owner for this source. trusted is true if adoption: Trust covers the last change.
	review  *assess.Review
	trusted bool
	// named is true if the query names the source. Doubts then count that would be noise in a scan of all sources.
	named bool
	// keys are the only keys that count, empty for all.
	keys []string
}

// lacking names the Pods that may not have the change.
func lacking(line *freshness.Line) map[string]bool {
	names := map[string]bool{}
	if line != nil {
		for _, reading := range line.Readings {
			names[reading.Name] = reading.Ground == freshness.Older && line.Proof == freshness.Unproven
		}
		for _, pod := range line.Terminating {
			names[pod.Name] = true
		}
	}
	return names
}

// ofPod checks the keys that one Pod reads, unless KICK's check covers them. KICK goes by the keys of the template.
func (u use) ofPod(pod *freshness.Pod, fetches []deps.Reference, lacks bool) Finding {
	u.reference = deps.Merge(fetches)[0]
	name := u.reference.Source
	checked, otherKeys := u.line != nil && !u.trusted, u.reference.Exceeds(deps.Find(u.owner.references, name))
	covered := checked && !otherKeys
	decided := covered || lacks
	narrowed := len(u.keys) > 0
	if narrowed { // The Pod may only lack a change of other keys.
		u.reference, _ = onlyKeys(u.reference, u.keys)
		decided = covered && !lacks
	}
	if decided || u.history.metadata == nil {
		return u.finding(pod, lacks)
	}
	observed := facts.ObservedIn([]facts.Reading{u.history.reading(u.owner, policy.Scope{}, u.reference)})
	changes := freshness.Changes{name: observed.Changes[name]}
	later := u.line != nil && otherKeys && changes[name].Truncate(time.Second).After(u.line.ChangedAt)
	if later || !checked || narrowed {
		evidence := freshness.Evidence{Debuts: observed.Debuts, Returned: observed.Returned}
		evidence.Pods = []freshness.Pod{*pod}
		u.line, u.trusted = freshness.Check(evidence, changes).Of(changes)[0], u.trusted && !later
		lacks = lacking(u.line)[pod.Name]
	}
	return u.finding(pod, lacks)
}

func (u *use) consumer() Consumer {
	consumer, lacks := Consumer{Owner: u.owner.String()}, lacking(u.line)
	for n := range u.owner.pods {
		pod := &u.owner.pods[n]
		fetches := pod.FetchesOf(u.reference.Source)
		if len(fetches) == 0 {
			continue
		}
		result := Pod{Name: pod.Name, ScheduledAt: pod.ScheduledAt.UTC(), Terminating: pod.Terminating()}
		result.Crashing = pod.Crashing && !pod.Terminating()
		if _, reads := onlyKeys(deps.Merge(fetches)[0], u.keys); len(u.keys) > 0 && !reads {
			result.Unaffected = true
			result.Finding = Finding{UpToDate, "the Pod reads none of the keys that you named"}
		} else {
			result.Finding = u.ofPod(pod, fetches, lacks[pod.Name])
		}
		consumer.Pods = append(consumer.Pods, result)
	}
	slices.SortFunc(consumer.Pods, func(a, b Pod) int { return cmp.Or(a.State.compare(b.State), cmp.Compare(a.Name, b.Name)) })
	consumer.Finding = consumer.Pods[0].Finding
	return consumer
}

// finding puts the result of the check into words.
func (u *use) finding(pod *freshness.Pod, lacks bool) Finding {
	h, kind := u.history, string(u.reference.Kind)
	existed := u.reference.Required || h.record != nil
	started := slices.ContainsFunc(u.reference.Readers, func(r deps.Reader) bool { return !pod.Runs[r.Container].First.IsZero() })
	switch {
	case pod.ScheduledAt.IsZero():
		return Finding{UpToDate, "the Pod is not scheduled yet, so it has not read any value"}
	case h.Missing && existed && started:
		return Finding{Deleted, "the Pod started with a " + kind + " that no longer exists"}
	case h.Missing && u.named:
		return Finding{Assumed, "the " + kind + " does not exist, and the Pod may have read it before it was deleted"}
	case h.Missing:
		return Finding{UpToDate, "the " + kind + " does not exist"}
	case lacks && !u.trusted:
		return u.howOld(pod)
	case h.doubt != "":
		return Finding{Unknown, h.doubt}
	case lacks:
		return Finding{Assumed, "the Pod is older than the last write to the " + kind + ", but the policy has adoption: Trust"}
	case h.assumption != "":
		return Finding{Assumed, h.assumption}
	case u.named && u.startedWithSource(pod):
		return Finding{Assumed, "the Pod started in the same second as the " + kind + " was created, " +
			"and may have read an earlier " + kind + " with the same name"}
	case h.reborn:
		return Finding{Assumed, "an immutable " + kind + " was recreated with the same name, " +
			"and a kubelet may still serve its cached old copy: use a new name"}
	default:
		return Finding{UpToDate, "the Pod started with the current values of the keys that it reads"}
	}
}

// startedWithSource reports whether only timestamps of the same second speak for a Pod. A first deploy and a recreated source look alike.
func (u *use) startedWithSource(pod *freshness.Pod) bool {
	h := u.history
	return h.record == nil && u.review == nil && h.written.Equal(h.metadata.CreationTimestamp.Time) && !pod.ScheduledAt.After(h.written) &&
		slices.ContainsFunc(u.reference.Readers, func(r deps.Reader) bool { return pod.Runs[r.Container].First.Equal(h.written) })
}

// howOld distinguishes a Pod that must have the old value from one that may have read the source again.
func (u *use) howOld(pod *freshness.Pod) Finding {
	second := u.line.ChangedAt.Truncate(time.Second)
	if pod.ScheduledAt.Equal(second) {
		return Finding{PerhapsOld, "the Pod was scheduled in the same second as the last write"}
	}
	for _, reader := range deps.Find(deps.Merge(u.owner.fixed[pod.Name]), u.reference.Source).Readers {
		if start := pod.Runs[reader.Container].Present; !start.IsZero() && start.Before(second) {
			how := map[deps.Channel]string{deps.Environment: "environment variables", deps.Volume: "subPath mounts"}[reader.Channel]
			return Finding{Old, "container " + reader.Container + " reads the value through " + how + ", which Kubernetes never updates"}
		}
	}
	for _, reader := range u.reference.Readers {
		switch start := pod.Runs[reader.Container].Present; {
		case start.IsZero() || !start.Before(second):
		case reader.Channel == deps.Volume:
			return Finding{PerhapsOld, "the volume gets the new files, but container " + reader.Container + " might not have reloaded them"}
		case reader.Channel == deps.Environment:
			return Finding{PerhapsOld, "init container " + reader.Container + " has read the old value"}
		default:
			return Finding{PerhapsOld, "an annotation declares the dependency, and the Pod is older than the last write"}
		}
	}
	return Finding{PerhapsOld, "the Pod was scheduled before the last write, but its containers started later or have not started yet"}
}
