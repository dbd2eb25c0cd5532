package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// The judge follows the key a of the Secret db from workload to workload. It knows who was restarted for a value, and whose Pods have
// truly stayed ready with it. It asks no request who is a canary.

// trials holds what the judge knows of canaries, in histories whose policy does not change.
type trials struct {
	canaries int
	soak     time.Duration
	// sharing is nil unless the policy lists the Secret in sharedSources.
	sharing *sharing
	tries   []*try
	lasted  map[lasting]bool
}

// try is a restart for one change of a workload's own Secret.
type try struct {
	w       *workload
	version int
	value   string
	// succeededAt is when the request reported success, zero before.
	succeededAt time.Time
}

// lasting says that all Pods of a workload have stayed ready with a value for the soak.
type lasting struct {
	w     *workload
	value string
}

func newTrials(restart v1alpha1.Restart) *trials {
	return &trials{canaries: int(restart.Canary), soak: restart.CanarySoak.Duration, lasted: map[lasting]bool{}}
}

// valueOf returns the key a of a Secret after some change, empty for version -1.
func (c *cluster) valueOf(name deps.Source, version int) string {
	if version < 0 {
		return ""
	}
	return c.history[name][version].data["a"]
}

// steadyFor reports whether the Pod has been ready for some time, as far as a manager's clock can tell. No container has died meanwhile.
func (p *pod) steadyFor(d time.Duration) bool {
	return p.ready && !p.readyAt.Add(d-tolerance).After(p.w.c.now)
}

// noteLasting has to be called before a Pod of the workload stops being ready, and before the judge asks what has lasted.
func (all *trials) noteLasting(w *workload) {
	if all == nil {
		return
	}
	steady := map[string]int32{}
	for _, p := range w.pods {
		if value := p.password(); p.steadyFor(all.soak) {
			if steady[value]++; steady[value] >= w.spec.replicas {
				all.lasted[lasting{w, value}] = true
			}
		}
	}
}

// noteTry records a stamp. The Pods do not get the content that the manager knows if the Secret has changed again.
func (all *trials) noteTry(d *decision) {
	if all == nil || !d.bringsSecret() {
		return
	}
	c, name := d.w.c, d.w.own(db)
	if version := d.known(name); version >= 0 && version == c.content(name).version {
		all.tries = append(all.tries, &try{w: d.w, version: version, value: c.valueOf(name, version)})
	}
}

// bringsSecret reports whether a restart is for a change of the Secret db.
func (d *decision) bringsSecret() bool {
	return slices.ContainsFunc(d.Step.Status.Causes, func(cause v1alpha1.SourceChange) bool { return cause.Kind == v1alpha1.Secret })
}

// noteSuccess records that the last restart of a workload has succeeded.
func (all *trials) noteSuccess(w *workload, status *v1alpha1.KickRequestStatus) {
	if all == nil || status.Phase != v1alpha1.PhaseSucceeded {
		return
	}
	for _, t := range all.tries {
		if t.w == w && t.succeededAt.IsZero() {
			t.succeededAt = w.c.now
		}
	}
}

// triesOf lists the first try of each workload among those that count.
func (all *trials) triesOf(counts func(*try) bool) (found []*try) {
	for _, t := range all.tries {
		if counts(t) && !slices.ContainsFunc(found, func(earlier *try) bool { return earlier.w == t.w }) {
			found = append(found, t)
		}
	}
	return found
}

// unproven names a canary for which a follower would have to wait, nil for none. The pool says whose Pods may prove the value.
func (all *trials) unproven(c *cluster, tries []*try, canaries int, pool func(*workload) bool) *try {
	for _, w := range c.sortedWorkloads() {
		if len(tries) > 0 && pool(w) && all.lasted[lasting{w, tries[0].value}] {
			canaries--
		}
	}
	for _, t := range tries {
		if canaries > 0 && !all.lasted[lasting{t.w, t.value}] {
			return t
		}
	}
	return nil
}

// followsCanaries checks that a stamp goes to a canary, or comes after the Pods of the canaries have lasted.
func (j *judge) followsCanaries(d *decision) {
	name := d.w.own(db)
	version := d.known(name)
	if j.trials == nil || j.c.valueOf(name, version) == "" || version != j.c.content(name).version {
		return
	}
	if !slices.ContainsFunc(d.w.live(), func(p *pod) bool { return p.password() != j.c.valueOf(name, version) }) {
		return // All Pods have the value already.
	}
	for _, w := range j.c.workloads {
		j.trials.noteLasting(w)
	}
	inNamespace := func(w *workload) bool { return w.own(db) == name }
	tries := j.trials.triesOf(func(t *try) bool { return inNamespace(t.w) && t.version == version })
	if slices.ContainsFunc(tries, func(t *try) bool { return t.w == d.w }) {
		return // It was restarted for this content before, perhaps when no other copy had it.
	}
	canaries := d.rules.canaries()
	if j.sharesCopies() && j.followsCopies(d) {
		canaries = d.rules.ofNamespace().canaries()
	}
	j.leadsOrFollows(d, tries, canaries, inNamespace)
}

// leadsOrFollows checks a stamp against one pool of workloads, which the stamped workload belongs to.
func (j *judge) leadsOrFollows(d *decision, tries []*try, canaries int, pool func(*workload) bool) {
	if len(tries) >= canaries && !slices.ContainsFunc(tries, func(t *try) bool { return t.w == d.w }) {
		j.follows(d, tries, canaries, pool)
	}
}

func (j *judge) follows(d *decision, tries []*try, canaries int, pool func(*workload) bool) {
	if t := j.trials.unproven(j.c, tries, canaries, pool); t != nil {
		d.object("%s is stamped, and the Pods of its canary %s have not stayed ready with %s for %s", d.w.key, t.w.key, t.value, j.trials.soak)
	}
}

// soaked checks the success of a canary under any policies: a Pod has stayed ready for the soak.
func (j *judge) soaked(d *decision) {
	last, soak := d.Request.Status.CurrentRollout, d.rules.soak()
	if last == nil || !last.Soaking || soak == 0 || d.spec.replicas == 0 || d.spec.partition > 0 || d.spec.onDelete {
		return
	}
	if !slices.ContainsFunc(d.w.pods, func(p *pod) bool { return p.steadyFor(soak) }) {
		j.fail("the canary %s succeeds, and none of its Pods has stayed ready for %s", d.w.key, soak)
	}
}

// soakEnd is the latest time at which the Pods of a workload that KICK has restarted may still be soaking.
func (w *workload) soakEnd(r rules) (end time.Time) {
	if soak := r.soak(); soak > 0 && w.kicks.value != "" {
		for _, p := range w.live() {
			end = latest(end, p.readyAt.Add(soak+tolerance))
		}
	}
	return end
}

func (r rules) canaries() (most int) {
	for _, p := range r {
		most = max(most, int(p.Spec.Restart.Canary))
	}
	return most
}

// ofNamespace leaves out the cluster policies.
func (r rules) ofNamespace() rules {
	return slices.DeleteFunc(slices.Clone(r), func(p *v1alpha1.KickPolicy) bool { return p.Namespace == "" })
}

// soak is the longest soak of the policies that ask for canaries, or of all policies if none does.
func (r rules) soak() time.Duration {
	if r.canaries() > 0 {
		r = slices.DeleteFunc(slices.Clone(r), func(p *v1alpha1.KickPolicy) bool { return p.Spec.Restart.Canary == 0 })
	}
	return r.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.CanarySoak })
}
