package histories

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The oracle tracks the key a of the Secret db across workloads. It knows which workloads were restarted for a value, and whose Pods have
// actually stayed ready with that value. It never reads from a request which workload is a canary.

// canaryRuns holds what the oracle knows of canaries, in histories whose policy does not change.
type canaryRuns struct {
	canaries int
	soak     time.Duration
	// shared is nil unless the policy lists the Secret in sharedSources.
	shared   *sharedSource
	attempts []*attempt
	// overtaken are the restarts for content that the Secret no longer had. Their Pods verify nothing about that content.
	overtaken []*attempt
	soaked    map[soakKey]bool
}

// attempt is a restart for one change of the Secret db in the workload's namespace.
type attempt struct {
	w       *workload
	version int
	value   string
	// downBefore counts the Pods that were not ready before the restart. The soak does not need their replacements.
	downBefore int32
	// succeededAt is when the request reported success, zero before.
	succeededAt time.Time
}

// soakKey names a workload whose Pods have all stayed ready with a value for the soak time.
type soakKey struct {
	w     *workload
	value string
}

func newCanaryRuns(restart v1alpha1.Restart) *canaryRuns {
	return &canaryRuns{canaries: int(restart.Canary), soak: restart.CanarySoak.Duration, soaked: map[soakKey]bool{}}
}

// valueOf returns the key a of a Secret at a version, or "" for version -1.
func (c *cluster) valueOf(name sourceref.Source, version int) string {
	if version < 0 {
		return ""
	}
	return c.history[name][version].data["a"]
}

// readyFor reports whether the Pod has been ready for some time, as far as a manager's clock can tell. None of its containers has crashed
// in that time.
func (p *pod) readyFor(d time.Duration) bool {
	return p.ready && !p.readyAt.Add(d-tolerance).After(p.w.c.now)
}

// noteSoaked records the values with which the workload has completed its soak. Call it before a Pod of the workload stops being ready, and
// before reading soaked.
func (runs *canaryRuns) noteSoaked(w *workload) {
	if runs == nil {
		return
	}
	steady := map[string]int32{}
	for _, p := range w.pods {
		if value := p.password(); p.readyFor(runs.soak) {
			steady[value]++
			if steady[value] >= w.spec.replicas-runs.downBefore(w, value) {
				runs.soaked[soakKey{w, value}] = true
			}
		}
	}
}

// downBefore returns how many Pods of a workload were not ready before a restart that gave them a value. The Pods of the last restart may
// have got a later value than the one that it began with.
func (runs *canaryRuns) downBefore(w *workload, value string) (down int32) {
	var beforeLast int32
	for _, t := range runs.attempts {
		if t.w != w {
			continue
		}
		beforeLast = t.downBefore
		if t.value == value {
			down = max(down, t.downBefore)
		}
	}
	return max(down, beforeLast)
}

// noteAttempt records a restart for the Secret.
func (runs *canaryRuns) noteAttempt(d *decision) {
	c := d.w.c
	name := d.w.localSource(db)
	if runs == nil || !d.causedBySecret() || d.known(name) < 0 {
		return
	}
	if d.w.spec.replicas == 0 {
		return // Its last Pods are about to be deleted, and none will try the change. The other workloads get another canary.
	}
	down := d.w.spec.replicas - int32(countReady(d.w.live()))
	t := &attempt{w: d.w, version: d.known(name), value: c.valueOf(name, d.known(name)), downBefore: down}
	if t.version == c.content(name).version {
		runs.attempts = append(runs.attempts, t)
	} else {
		runs.overtaken = append(runs.overtaken, t)
	}
}

// causedBySecret reports whether a restart is for a change of the Secret db.
func (d *decision) causedBySecret() bool {
	return slices.ContainsFunc(d.Step.Status.Causes, func(cause v1alpha1.SourceChange) bool { return cause.Kind == v1alpha1.Secret })
}

// noteSuccess records that the last restart of a workload has succeeded.
func (runs *canaryRuns) noteSuccess(w *workload, status *v1alpha1.KickRequestStatus) {
	if runs == nil || status.Phase != v1alpha1.PhaseSucceeded {
		return
	}
	for _, t := range runs.attempts {
		if t.w == w && t.succeededAt.IsZero() {
			t.succeededAt = w.c.now
		}
	}
}

// firstAttempts lists the first matching attempt of each workload.
func (runs *canaryRuns) firstAttempts(counts func(*attempt) bool) (found []*attempt) {
	for _, t := range runs.attempts {
		if counts(t) && !slices.ContainsFunc(found, func(earlier *attempt) bool { return earlier.w == t.w }) {
			found = append(found, t)
		}
	}
	return found
}

// pendingCanary returns a canary for which a follower has to wait, or nil. pool selects the workloads whose soak counts for the value.
func (runs *canaryRuns) pendingCanary(c *cluster, attempts []*attempt, canaries int, pool func(*workload) bool) *attempt {
	for _, w := range c.sortedWorkloads() {
		if len(attempts) > 0 && pool(w) && runs.soaked[soakKey{w, attempts[0].value}] {
			canaries--
		}
	}
	for _, t := range attempts {
		if canaries > 0 && !runs.soaked[soakKey{t.w, t.value}] {
			return t
		}
	}
	return nil
}

// checkCanaries checks that a restarted workload is a canary, or that the canaries have completed their soak.
func (o *oracle) checkCanaries(d *decision) {
	name := d.w.localSource(db)
	version := d.known(name)
	if o.canaryRuns == nil || o.c.valueOf(name, version) == "" || version != o.c.content(name).version {
		return
	}
	if !slices.ContainsFunc(d.w.live(), func(p *pod) bool { return p.password() != o.c.valueOf(name, version) }) {
		return // All Pods have the value already.
	}
	if o.revertedUnread(name, version) {
		o.noteLimit(limitMissedRevert, d.w, o.c.history[name][version].at)
		return // The canaries from before that change still count.
	}
	for _, w := range o.c.workloads {
		o.canaryRuns.noteSoaked(w)
	}
	inNamespace := func(w *workload) bool { return w.localSource(db) == name }
	attempts := o.canaryRuns.firstAttempts(func(t *attempt) bool { return inNamespace(t.w) && t.version == version })
	if slices.ContainsFunc(attempts, func(t *attempt) bool { return t.w == d.w }) {
		return // The workload was restarted for this content before, perhaps when no other copy had it.
	}
	canaries := d.policies.canaries()
	if o.sharesCopies() && o.checkSharedCanaries(d) {
		canaries = d.policies.namespaced().canaries()
	}
	o.checkCanaryOrFollower(d, attempts, canaries, inNamespace)
}

// checkCanaryOrFollower checks a restart against one pool of workloads, which includes the restarted workload.
func (o *oracle) checkCanaryOrFollower(d *decision, attempts []*attempt, canaries int, pool func(*workload) bool) {
	if len(attempts) >= canaries && !slices.ContainsFunc(attempts, func(t *attempt) bool { return t.w == d.w }) {
		o.checkFollower(d, attempts, canaries, pool)
	}
}

func (o *oracle) checkFollower(d *decision, attempts []*attempt, canaries int, pool func(*workload) bool) {
	t := o.canaryRuns.pendingCanary(o.c, attempts, canaries, pool)
	if t == nil {
		return
	}
	misled := o.misledCanaries(t.value, pool)
	if o.canaryRuns.pendingCanary(o.c, attempts, canaries-len(misled), pool) == nil {
		o.noteLimit(misled[0].limit, d.w, misled[0].at)
		return
	}
	d.violate("%s is restarted, and the Pods of its canary %s have not stayed ready with %s for %s", d.w.key, t.w.key, t.value, o.canaryRuns.soak)
}

// misledCanaries lists the restarted workloads that count as canaries for a value which their Pods never had, because the timestamp of a
// first sight puts the change before those Pods.
func (o *oracle) misledCanaries(value string, pool func(*workload) bool) (misled []limitCase) {
	for _, t := range o.canaryRuns.firstAttempts(func(t *attempt) bool { return pool(t.w) && !t.succeededAt.IsZero() }) {
		name := t.w.localSource(db)
		current := o.c.history[name][o.c.content(name).version]
		hidden := limitCase{limitWholeSeconds, t.w, current.at}
		if current.data["a"] == value && o.limitCases[hidden] && !o.canaryRuns.soaked[soakKey{t.w, value}] {
			misled = append(misled, hidden)
		}
	}
	return misled
}

// checkSoak checks the success of a canary under any active policies: a Pod has stayed ready for the soak time.
func (o *oracle) checkSoak(d *decision) {
	last := d.Request.Status.CurrentRollout
	soak := d.policies.soak()
	withoutPods := d.spec.replicas == 0 || d.desired == 0 // Only its status shows how many Pods a DaemonSet should have.
	if last == nil || !last.Soaking || soak == 0 || !d.policies.active() || withoutPods || d.spec.partition > 0 {
		return
	}
	if !slices.ContainsFunc(d.w.pods, func(p *pod) bool { return p.readyFor(soak) }) {
		o.fail("the canary %s succeeds, and none of its Pods has stayed ready for %s", d.w.key, soak)
	}
}

// soakEnd is the latest time at which the Pods of a workload that KICK has restarted may still be soaking.
func (w *workload) soakEnd(policies policySet) time.Time {
	if w.lastRestart.stamp == "" {
		return time.Time{}
	}
	return w.podsSoakedAt(policies)
}

// podsSoakedAt is when all Pods will have been ready for the soak time, zero if the policies have none.
func (w *workload) podsSoakedAt(policies policySet) (end time.Time) {
	if soak := policies.soak(); soak > 0 {
		for _, p := range w.live() {
			end = latest(end, p.readyAt.Add(soak+tolerance))
		}
	}
	return end
}

func (policies policySet) canaries() (most int) {
	for _, p := range policies {
		most = max(most, int(p.Spec.Restart.Canary))
	}
	return most
}

// namespaced leaves out the cluster policies.
func (policies policySet) namespaced() policySet {
	return slices.DeleteFunc(slices.Clone(policies), func(p *v1alpha1.KickPolicy) bool { return p.Namespace == "" })
}

// soak is the longest soak time of the policies that ask for canaries, or of all policies if none does.
func (policies policySet) soak() time.Duration {
	if policies.canaries() > 0 {
		policies = slices.DeleteFunc(slices.Clone(policies), func(p *v1alpha1.KickPolicy) bool { return p.Spec.Restart.Canary == 0 })
	}
	return policies.longest(func(restart v1alpha1.Restart) *v1alpha1.Duration { return restart.CanarySoak })
}
