package histories

import (
	"slices"
	"strings"
	"time"
)

// People revoke credentials when a request says that every Pod carries a change. The claim has to hold for all that runs then, whatever
// the status of a Pod shows, and for every container that starts later.

// terminationTimeout is how long KICK has to wait for a Pod after the Pod's grace period.
const terminationTimeout = time.Minute

// successReport is the report that the Pods of a workload carry some changes.
type successReport struct {
	at      time.Time
	message string
	targets []target
	// partition is the ordinal below which nothing is claimed.
	partition int32
}

// covers reports whether the claim speaks of a Pod. KICK gives up on a deleted Pod whose node does not answer.
func (r *successReport) covers(p *pod) bool {
	return int32(p.ordinal) >= r.partition && (!p.deleted || !r.at.After(p.deletedAt.Add(gracePeriod+terminationTimeout-tolerance)))
}

// checkSuccess checks a request that ends well.
func (o *oracle) checkSuccess(d *decision) {
	o.checkForbiddenReported(d)
	w := d.w
	manual := d.w.manualRestartIn(d.Request)
	w.success = &successReport{o.c.now, readyOf(&d.Step.Status).Message, o.c.targets(d.view), d.spec.partition}
	for _, p := range w.pods {
		if !w.success.covers(p) {
			continue
		}
		switch {
		case !manual.appliesTo(p) || len(d.policies) == 0: // Without a policy KICK grants no wish.
		case p.created.Before(w.created) && manual.RequestedAt.Time.Before(w.created.Add(time.Second)) && o.c.managerStartedAfter(w.created):
			o.noteLimit(limitAdoptedPods, w, manual.createdAt)
		default:
			o.fail("%s ends with %q, and Pod %s is older than the restart by hand", w.key, w.success.message, p.name)
		}
		for _, k := range p.containers {
			for _, comp := range compareContainer(p, k, w.success.targets) {
				if o.disproves(w.success, comp) {
					o.fail("I2: %s ends with %q, and %s", w.key, w.success.message, comp)
				}
			}
		}
	}
}

// checkContainerStart checks a container that starts after a claim. A source that has vanished since is no part of the claim.
func (o *oracle) checkContainerStart(p *pod, k *container) {
	report := p.w.success
	if report == nil || !report.covers(p) {
		return
	}
	for _, comp := range compareContainer(p, k, report.targets) {
		if (comp.r.version >= 0 || comp.r.readAt.Before(comp.at)) && o.disproves(report, comp) {
			o.fail("I2: %s ended at %s with %q, and now %s", p.w.key, report.at.Format(clockFormat), report.message, comp)
		}
	}
}

// disproves reports whether a container disproves a claim. A claim has to name a kubelet's copy of an immutable source as its exception.
func (o *oracle) disproves(report *successReport, comp comparison) bool {
	switch {
	case !comp.stale() || !comp.fromKubeletCache():
	case strings.Contains(report.message, "immutable"):
		return false
	case slices.ContainsFunc(o.readsOfChange(comp.source, comp.r.version+1), sourceRead.first):
		o.noteLimit(limitImmutableRecreated, comp.p.w, comp.at)
		return false
	}
	return o.missed(comp)
}
