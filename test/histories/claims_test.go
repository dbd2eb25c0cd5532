package histories

import (
	"slices"
	"strings"
	"time"
)

// People revoke credentials when a request says that every Pod carries a change. The claim has to hold for all that runs then, whatever
// the status of a Pod shows, and for every container that starts later.

// patience is how long KICK has to wait for a Pod after the Pod's grace period.
const patience = time.Minute

// claim is the report that the Pods of a workload carry some changes.
type claim struct {
	at      time.Time
	message string
	targets []target
	// partition is the ordinal below which nothing is claimed.
	partition int32
}

// concerns reports whether the claim speaks of a Pod. KICK gives up on a deleted Pod whose node does not answer.
func (c *claim) concerns(p *pod) bool {
	return int32(p.ordinal) >= c.partition && (!p.deleted || !c.at.After(p.deletedAt.Add(grace+patience-tolerance)))
}

// claimed checks a request that ends well.
func (j *judge) claimed(d *decision) {
	j.namesHidden(d)
	w, asked := d.w, d.w.wishIn(d.Request)
	w.claim = &claim{j.c.now, readyOf(&d.Step.Status).Message, j.c.targets(d.view), d.spec.partition}
	for _, p := range w.pods {
		if !w.claim.concerns(p) {
			continue
		}
		switch {
		case !asked.concerns(p) || len(d.rules) == 0: // Without a policy KICK grants no wish.
		case p.created.Before(w.created) && asked.RequestedAt.Time.Before(w.created.Add(time.Second)) && j.c.startedAfter(w.created):
			j.excuse(inherited, w, asked.madeAt)
		default:
			j.fail("%s ends with %q, and Pod %s is older than the restart by hand", w.key, w.claim.message, p.name)
		}
		for _, k := range p.containers {
			for _, o := range compareRun(p, k, w.claim.targets) {
				if j.belies(w.claim, o) {
					j.fail("I2: %s ends with %q, and %s", w.key, w.claim.message, o)
				}
			}
		}
	}
}

// started checks a container that starts after a claim. A source that has vanished since is no part of the claim.
func (j *judge) started(p *pod, k *container) {
	made := p.w.claim
	if made == nil || !made.concerns(p) {
		return
	}
	for _, o := range compareRun(p, k, made.targets) {
		if (o.r.version >= 0 || o.r.readAt.Before(o.at)) && j.belies(made, o) {
			j.fail("I2: %s ended at %s with %q, and now %s", p.w.key, made.at.Format(clockFormat), made.message, o)
		}
	}
}

// belies reports whether a container disproves a claim. A claim has to name a kubelet's copy of an immutable source as its exception.
func (j *judge) belies(made *claim, o comparison) bool {
	switch {
	case !o.lacking() || !o.fromCopy():
	case strings.Contains(made.message, "immutable"):
		return false
	case slices.ContainsFunc(j.datingsOf(o.source, o.r.version+1), sighting.first):
		j.excuse(sealedUnseen, o.p.w, o.at)
		return false
	}
	return j.lost(o)
}
