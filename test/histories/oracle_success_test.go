package histories

import (
	"slices"
	"strings"
	"time"
)

// Users revoke credentials when a request reports that every Pod is up to date. The report has to be true for every container that runs at
// that time, whatever the status of its Pod shows, and for every container that starts later.

// terminationTimeout is how long KICK has to wait for a Pod after the Pod's grace period.
const terminationTimeout = time.Minute

// successReport is the report that the Pods of a workload have some changes.
type successReport struct {
	at      time.Time
	message string
	targets []target
	// partition is the ordinal below which the report does not apply.
	partition int32
}

// covers reports whether the report applies to a Pod. KICK stops waiting for a terminating Pod whose node does not respond.
func (r *successReport) covers(p *pod) bool {
	timedOut := p.deleted && r.at.After(p.deletedAt.Add(gracePeriod+terminationTimeout-tolerance))
	return int32(p.ordinal) >= r.partition && !timedOut
}

// checkSuccess checks a request that finishes without a failure.
func (o *oracle) checkSuccess(d *decision) {
	o.checkForbiddenReported(d)
	w := d.w
	manual := d.w.manualRestartIn(d.Request)
	w.success = &successReport{o.c.now, readyOf(&d.Step.Status).Message, o.c.targets(d.view), d.spec.partition}
	for _, p := range w.pods {
		if !w.success.covers(p) {
			continue
		}
		if manual.appliesTo(p) && len(d.policies) > 0 { // Without a policy, KICK runs no manual restart.
			o.fail("%s ends with %q, and Pod %s is older than the manual restart", w.key, w.success.message, p.name)
		}
		for _, k := range p.containers {
			if !slices.Contains(p.published, k.containerState) {
				k.unreportedAtSuccess = k.containerState
			}
			for _, comp := range compareContainer(p, k, w.success.targets) {
				unreadDeletion := comp.readAfterDeletion() && !o.c.history[comp.source][d.known(comp.source)].at.After(comp.r.readAt)
				if !unreadDeletion && !o.hasActualContent(comp) && o.disproves(w.success, comp) {
					o.fail("I2: %s ends with %q, and %s", w.key, w.success.message, comp)
				}
			}
		}
	}
}

// hasActualContent reports whether a container has what the source contains by now. A second leader may lag behind a revert that the
// first leader has already recorded in the request.
func (o *oracle) hasActualContent(comp comparison) bool {
	return len(o.c.managers) > 1 && comp.r.version >= 0 && !comp.differs(comp.r.data, o.c.content(comp.source).data)
}

// checkContainerStart checks a container that starts after a reported success. The report does not cover a source that was deleted since.
func (o *oracle) checkContainerStart(p *pod, k *container) {
	report := p.w.success
	if report == nil || !report.covers(p) {
		return
	}
	for _, comp := range compareContainer(p, k, report.targets) {
		if !comp.readAfterDeletion() && o.disproves(report, comp) {
			o.fail("I2: %s ended at %s with %q, and now %s", p.w.key, report.at.Format(clockFormat), report.message, comp)
		}
	}
}

// readAfterDeletion reports whether a container started without the source, which was deleted after the change.
func (comp comparison) readAfterDeletion() bool {
	return comp.r.version < 0 && !comp.r.readAt.Before(comp.at)
}

// disproves reports whether a container disproves a reported success. If a kubelet serves its cached copy of an immutable source, the
// report has to name that source as not verified, unless it only reports a withdrawal.
func (o *oracle) disproves(report *successReport, comp comparison) bool {
	switch {
	case !comp.stale() || !comp.fromKubeletCache():
	case strings.Contains(report.message, "immutable"), strings.HasSuffix(report.message, "was withdrawn"):
		return false
	case slices.ContainsFunc(o.readsOfChange(comp.source, comp.r.version+1), sourceRead.first):
		o.noteLimit(limitRecreatedUnread, comp.p.w, comp.at)
		return false
	}
	return o.missed(comp)
}
