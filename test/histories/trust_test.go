package histories

import (
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Under adoption: Trust, the Pods count as having the content that KICK found at its first read of a source, and no change that it saw
// happen. The judge keeps its own record of the adoption, and never reads status.adoptedAt.

// adoption is KICK's first look at a workload under policies with adoption: Trust. It lasts as long as the request and the trust do.
type adoption struct {
	at      time.Time
	request types.UID
	// since is the first version of the request that has to remember the adoption.
	since int
	// interrupts is true if the request was open. awaited holds the changes that it has to deliver all the same.
	interrupts bool
	awaited    map[deps.Source]int
	// found holds the content of the sources that KICK first read after the adoption.
	found map[deps.Source]int
}

// trust reports whether every policy that manages the workload has adoption: Trust.
func (r rules) trust() bool {
	distrusts := func(p *v1alpha1.KickPolicy) bool {
		return !restrainsOnly(p) && p.Spec.Adoption != v1alpha1.AdoptionTrust
	}
	return len(r) > 0 && !slices.ContainsFunc(r, distrusts)
}

// adopted reports whether the present request of the workload has to remember an adoption.
func (w *workload) adopted() bool { return w.adoption.heldBy(w.c.objects.request(w.key)) }

func (a *adoption) heldBy(r *v1alpha1.KickRequest) bool {
	return a != nil && r != nil && r.UID == a.request && must(strconv.Atoi(r.ResourceVersion)) >= a.since
}

// noteAdoption takes over the adoption from the decision that wrote a status.
func (w *workload) noteAdoption(r *v1alpha1.KickRequest, d *decision) {
	if d == nil || d.Workload.UID() != w.uid || d.Request.UID != r.UID || w.adoption == d.adoption {
		return
	}
	if w.adoption = d.adoption; w.adoption != nil {
		w.adoption.since = must(strconv.Atoi(r.ResourceVersion))
	}
}

// adoptionIn returns the adoption that holds in a view: the recorded one, or else one that happens now. It is nil without trust.
func (w *workload) adoptionIn(v view, r *v1alpha1.KickRequest) *adoption {
	switch {
	case w == nil || !v.rules.trust():
		return nil
	case w.adoption.heldBy(r):
		return w.adoption
	}
	a := &adoption{at: w.c.now, awaited: map[deps.Source]int{}, found: map[deps.Source]int{}}
	if r == nil {
		return a
	}
	a.request, a.interrupts = r.UID, r.Status.Phase != "" && !r.Status.Phase.Terminal()
	causes := stored.Uncovered(&r.Status, stored.Changes(r.Status.Causes))
	for _, t := range w.c.targets(v) {
		if a.interrupts && !causes[t.source].IsZero() && w.c.judge.sawHappen(t) {
			a.awaited[t.source] = t.version
		}
	}
	return a
}

// sawHappen reports whether a change was dated by comparison with earlier content, and no manager has lost that record.
func (j *judge) sawHappen(t target) bool {
	datings := j.datingsOf(t.source, t.version)
	return len(datings) > 0 && !slices.ContainsFunc(datings, sighting.first)
}

// firstRead lets the adopted workloads trust the first read of a source, unless the source is new or their request knew it.
func (j *judge) firstRead(s sighting) {
	for _, w := range j.c.workloads {
		if !w.adopted() {
			continue
		}
		status := &j.c.objects.request(w.key).Status
		known := stored.Coverage(status.CurrentRollout).Changes.And(stored.Changes(status.Causes))
		isNew := j.c.sources[s.name].created.After(w.adoption.at.Add(tolerance))
		if known[s.name].IsZero() && !isNew {
			w.adoption.found[s.name] = s.version
		}
	}
}

// assumes returns the versions of a source that older Pods may be taken to have. A manager's clock may be wrong, so there can be several.
func (a *adoption) assumes(name deps.Source, history []change, datings []sighting) (versions []int) {
	if a == nil {
		return nil
	}
	if version, found := a.found[name]; found {
		versions = append(versions, version)
	}
	awaited, awaits := a.awaited[name]
	for _, s := range datings {
		delivered := awaits && s.version >= awaited
		if s.first() && !s.witnesses && !delivered && !history[s.version].at.After(a.at.Add(tolerance)) {
			versions = append(versions, s.version)
		}
	}
	return versions
}

// assumed reports whether the trust lets a container count as having the content that it lacks.
func (o comparison) assumed() bool {
	history := o.p.w.c.history[o.source]
	return slices.ContainsFunc(o.assumes, func(version int) bool {
		returned := version > o.r.version && !o.differs(history[version].data, o.data)
		return version >= o.version || returned
	})
}

// trusted reports whether a change is older than the adoption beyond doubt and no manager saw it happen, so that it must not cause a
// restart. A restart that KICK has begun for the change may go on.
func (j *judge) trusted(w *workload, t target) bool {
	a := t.adoption
	saw := func(s sighting) bool { return !s.first() || s.mayWitness }
	if a == nil || a.interrupts || slices.ContainsFunc(j.datingsOf(t.source, t.version), saw) {
		return false
	}
	begun := w.kicks.request == a.request && w.kicks.writtenAt.After(t.at) && !w.kicks.dates[t.source].IsZero()
	return !begun && j.latestDate(t).Add(tolerance).Before(a.at)
}
