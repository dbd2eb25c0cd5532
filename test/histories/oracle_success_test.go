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
func (c *successReport) covers(p *pod) bool {
	return int32(p.ordinal) >= c.partition && (!p.deleted || !c.at.After(p.deletedAt.Add(gracePeriod+terminationTimeout-tolerance)))
}

// checkSuccess checks a request that ends well.
func (j *oracle) checkSuccess(d *decision) {
	j.checkForbiddenReported(d)
	w := d.w
	manual := d.w.manualRestartIn(d.Request)
	w.success = &successReport{j.c.now, readyOf(&d.Step.Status).Message, j.c.targets(d.view), d.spec.partition}
	for _, p := range w.pods {
		if !w.success.covers(p) {
			continue
		}
		switch {
		case !manual.appliesTo(p) || len(d.policies) == 0: // Without a policy KICK grants no wish.
		case p.created.Before(w.created) && manual.RequestedAt.Time.Before(w.created.Add(time.Second)) && j.c.managerStartedAfter(w.created):
			j.noteLimit(limitAdoptedPods, w, manual.createdAt)
		default:
			j.fail("%s ends with %q, and Pod %s is older than the restart by hand", w.key, w.success.message, p.name)
		}
		for _, k := range p.containers {
			for _, o := range compareContainer(p, k, w.success.targets) {
				if j.disproves(w.success, o) {
					j.fail("I2: %s ends with %q, and %s", w.key, w.success.message, o)
				}
			}
		}
	}
}

// checkContainerStart checks a container that starts after a claim. A source that has vanished since is no part of the claim.
func (j *oracle) checkContainerStart(p *pod, k *container) {
	made := p.w.success
	if made == nil || !made.covers(p) {
		return
	}
	for _, o := range compareContainer(p, k, made.targets) {
		if (o.r.version >= 0 || o.r.readAt.Before(o.at)) && j.disproves(made, o) {
			j.fail("I2: %s ended at %s with %q, and now %s", p.w.key, made.at.Format(clockFormat), made.message, o)
		}
	}
}

// disproves reports whether a container disproves a claim. A claim has to name a kubelet's copy of an immutable source as its exception.
func (j *oracle) disproves(made *successReport, o comparison) bool {
	switch {
	case !o.stale() || !o.fromKubeletCache():
	case strings.Contains(made.message, "immutable"):
		return false
	case slices.ContainsFunc(j.readsOfChange(o.source, o.r.version+1), sourceRead.first):
		j.noteLimit(limitImmutableRecreated, o.p.w, o.at)
		return false
	}
	return j.missed(o)
}
