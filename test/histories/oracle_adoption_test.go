package histories

import (
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Under adoption: Trust, KICK assumes that the Pods have the content that it found at its first read of a source. That never applies to a
// change that KICK saw happen. The oracle keeps its own record of the adoption, and never reads status.adoptedAt.

// adoption records when KICK first saw a workload under policies with adoption: Trust. It lasts as long as the request exists and the
// policies keep that setting.
type adoption struct {
	at      time.Time
	request types.UID
	// since is the first resourceVersion of the request that has to record the adoption.
	since int
	// requestWasOpen is true if the request was open at the adoption. pending holds the changes that the request still has to deliver.
	requestWasOpen bool
	pending        map[sourceref.Source]int
}

// trust reports whether every policy that manages the workload has adoption: Trust.
func (policies policySet) trust() bool {
	notTrust := func(p *v1alpha1.KickPolicy) bool {
		return !restrictOnly(p) && p.Spec.Adoption != v1alpha1.AdoptionTrust
	}
	return len(policies) > 0 && !slices.ContainsFunc(policies, notTrust)
}

// adopted reports whether the current request of the workload has to record an adoption.
func (w *workload) adopted() bool { return w.adoption.recordedIn(w.c.objects.request(w.key)) }

func (a *adoption) recordedIn(r *v1alpha1.KickRequest) bool {
	return a != nil && r != nil && r.UID == a.request && must(strconv.Atoi(r.ResourceVersion)) >= a.since
}

// noteAdoption copies the adoption from the decision that wrote a status.
func (w *workload) noteAdoption(r *v1alpha1.KickRequest, d *decision) {
	if d == nil || d.Workload.UID() != w.uid || d.Request.UID != r.UID || w.adoption == d.adoption {
		return
	}
	w.adoption = d.adoption
	if w.adoption != nil {
		w.adoption.since = must(strconv.Atoi(r.ResourceVersion))
	}
}

// adoptionIn returns the adoption that applies in a view: the recorded adoption, or else a new adoption at the current time. It returns nil
// without adoption: Trust.
func (w *workload) adoptionIn(v view, r *v1alpha1.KickRequest) *adoption {
	switch {
	case w == nil || !v.policies.trust():
		return nil
	case w.adoption.recordedIn(r):
		return w.adoption
	}
	a := &adoption{at: w.c.now, pending: map[sourceref.Source]int{}}
	if r == nil {
		return a
	}
	a.request = r.UID
	a.requestWasOpen = r.Status.Phase != "" && !r.Status.Phase.Terminal()
	causes := requeststatus.Uncovered(&r.Status, requeststatus.Changes(r.Status.Causes))
	for _, t := range w.c.targets(v) {
		if a.requestWasOpen && !causes[t.source].IsZero() && w.c.oracle.observedChange(t) {
			a.pending[t.source] = t.version
		}
	}
	return a
}

// observedChange reports whether KICK detected a change by comparison with earlier content, and no manager has lost that record.
func (o *oracle) observedChange(t target) bool {
	reads := o.readsOfChange(t.source, t.version)
	return len(reads) > 0 && !slices.ContainsFunc(reads, sourceRead.first)
}

// assumedVersions returns the versions of a source that older Pods may be assumed to have. A manager's clock may be wrong, so there can be
// several.
func (a *adoption) assumedVersions(name sourceref.Source, history []change, reads []sourceRead) (versions []int) {
	if a == nil {
		return nil
	}
	awaited, awaits := a.pending[name]
	for _, s := range reads {
		delivered := awaits && s.version >= awaited
		if s.first() && !s.seesCreation && !delivered && !history[s.version].at.After(a.at.Add(tolerance)) {
			versions = append(versions, s.version)
		}
	}
	return versions
}

// trustsTimestamp reports whether a first read shows no write since the adoption, which may be nil.
func (a *adoption) trustsTimestamp(s sourceRead) bool {
	if a == nil || !s.first() || s.seesCreation {
		return false
	}
	_, awaited := a.pending[s.name]
	return !awaited && !s.written.After(a.at.Add(tolerance))
}

// assumedFresh reports whether adoption: Trust lets KICK assume that a container has content that it actually lacks.
func (comp comparison) assumedFresh() bool {
	history := comp.p.w.c.history[comp.source]
	return slices.ContainsFunc(comp.assumedVersions, func(version int) bool {
		reverted := version > comp.r.version && !comp.differs(history[version].data, comp.data)
		return version >= comp.version || reverted
	})
}

// trusted reports whether a change is certainly older than the adoption and no manager saw it happen, so that it must not cause a restart.
// A restart that KICK has already started for the change may continue.
func (o *oracle) trusted(w *workload, t target) bool {
	a := t.adoption
	saw := func(s sourceRead) bool { return !s.first() || s.maySeeCreation }
	if a == nil || a.requestWasOpen || slices.ContainsFunc(o.readsOfChange(t.source, t.version), saw) {
		return false
	}
	begun := w.lastRestart.request == a.request && w.lastRestart.writtenAt.After(t.at) && !w.lastRestart.changeTimes[t.source].IsZero()
	return !begun && o.latestTimestamp(t).Add(tolerance).Before(a.at)
}
