package histories

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// view is what a manager or the API server knows about a workload.
type view struct {
	snapshot
	policies policySet
	objects  store
	// known returns the latest version of a source's content in this view, -1 for none.
	known func(sourceref.Source) int
	// adoption is nil unless the policies have adoption: Trust.
	adoption *adoption
}

// actualView is the view of the API server.
func (c *cluster) actualView(w *workload) view {
	v := view{snapshot: w.snapshot(), policies: policiesFor(c.objects, w.key, w.labels), objects: c.objects}
	v.known = func(name sourceref.Source) int { return c.content(name).version }
	v.adoption = w.adoptionIn(v, c.objects.request(w.key))
	return v
}

func (m *manager) view(w *workloads.Workload, r *v1alpha1.KickRequest) view {
	v := view{snapshot: m.c.stateAt[w.ResourceVersion()], policies: policiesFor(m.cache, keyOf(w.Key), w.Labels()), objects: m.cache}
	v.known = func(name sourceref.Source) int {
		if record := m.ledger.Get(sourceKey(name)); record != nil {
			return m.c.sourceVersions[record.ResourceVersion].content
		}
		return -1
	}
	v.adoption = m.c.workloads[keyOf(w.Key)].adoptionIn(v, r)
	return v
}

// target is a change that the Pods of a workload must have.
type target struct {
	source sourceref.Source
	// keys are the keys that count, nil for all. The current template determines them, also for older Pods.
	keys []string
	// version is the last change of those keys.
	version int
	change
	// optional is true if a container of the current template can start without the source, so that a recreation counts as a change.
	optional bool
	// isExtraSource is true if the annotation of the workload names the source.
	isExtraSource bool
	// assumedVersions lists the versions that older Pods may be assumed to have because of the adoption. Both fields are nil without
	// adoption: Trust.
	adoption        *adoption
	assumedVersions []int
}

// targets lists the last change of each source that exists, that the workload reads, and that a policy admits.
func (c *cluster) targets(v view) []target {
	var all []target
	for _, name := range v.uses.sources() {
		object := v.objects[sourceAddress(name)]
		upTo := v.known(name)
		if object == nil || upTo < 0 || c.forbidden(name) || !v.policies.admits(name.Kind, object.GetLabels()) {
			continue
		}
		t := target{source: name, isExtraSource: name == v.spec.extraSource, adoption: v.adoption}
		t.assumedVersions = v.adoption.assumedVersions(name, c.history[name], c.oracle.changeReads[name])
		if v.policies.byKey(name.Kind, object.GetLabels()) {
			t.keys = v.uses.mergedKeys(name)
		}
		t.optional = t.isExtraSource || slices.ContainsFunc(v.uses.usesOf(name), func(u use) bool { return u.optional })
		t.version = c.lastChangeFor(t, upTo)
		t.change = c.history[name][t.version]
		all = append(all, t)
	}
	return all
}

// lastChangeFor returns the last version, up to the given one, that is a change for a target.
func (c *cluster) lastChangeFor(t target, upTo int) int {
	version := c.lastRelevantChange(t.source, t.keys, upTo)
	for later := upTo; t.optional && later > version; later-- {
		if !c.history[t.source][later].deletedAt.IsZero() {
			return later
		}
	}
	return version
}

// comparison pairs what a container has read with the last change of the source.
type comparison struct {
	target
	p *pod
	k *container
	r containerRead
}

// compare lists everything that the containers of some Pods have read of the sources that a view covers.
func (c *cluster) compare(pods []*pod, v view) []comparison {
	var all []comparison
	targets := c.targets(v)
	for _, p := range pods {
		for _, k := range p.containers {
			all = append(all, compareContainer(p, k, targets)...)
		}
	}
	return all
}

// compareContainer lists what one container has read. A finished init container counts, because the other containers use its output.
func compareContainer(p *pod, k *container, targets []target) []comparison {
	var all []comparison
	for _, t := range targets {
		for _, r := range k.reads {
			counts := t.isExtraSource || r.use.mode != byAPI
			started := k.running || k.completed
			if r.use.source == t.source && counts && started {
				all = append(all, comparison{t, p, k, r})
			}
		}
	}
	return all
}

// stale reports whether the container read the source before the change, and has other content than it should have.
func (comp comparison) stale() bool {
	return comp.r.version < comp.version && comp.differs(comp.r.data, comp.data) && !comp.assumedFresh()
}

// differs reports whether two contents differ in the keys that count for the container.
func (comp comparison) differs(a, b map[string]string) bool {
	keys := comp.keys
	if read := comp.r.use.keys(); keys != nil && read != nil {
		keys = slices.DeleteFunc(read, func(key string) bool { return !slices.Contains(keys, key) })
	}
	return !maps.Equal(selectKeys(a, keys), selectKeys(b, keys))
}

func (comp comparison) String() string {
	what := "environment"
	status := "shown"
	if comp.r.use.files() {
		what = "files"
	} else if comp.r.use.mode == byAPI {
		what = "API server's answer"
	}
	if !slices.Contains(comp.p.published, comp.k.containerState) {
		status = "not shown"
	}
	return fmt.Sprintf("container %s of Pod %s lacks change %d of %s, made at %s: it has the %s of %s, and started at %s "+
		"(run %d, %s in the status; the Pod was scheduled at %s, deleted: %v)",
		comp.k.name, comp.p.name, comp.version, comp.source, comp.at.Format(clockFormat), what, comp.r.readAt.Format(clockFormat),
		comp.k.started.Format(clockFormat), comp.k.restarts+1, status, comp.p.scheduledAt.Format(clockFormat), comp.p.deleted)
}
