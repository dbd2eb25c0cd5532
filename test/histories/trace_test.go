package histories

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/judge"
)

// tolerance is how far a manager's corrected clock can be wrong: two seconds, and one more for rounding.
const tolerance = 3 * time.Second

// tracer writes what happens in the model into a trace for the judge.
type tracer struct {
	judge.Trace
	c       *cluster
	serving map[*pod]*judge.Serving
	// onPatch is called before a restart is noted, unless it is nil.
	onPatch func(*workload)
	// onStatus is called with each status that a manager stores, unless it is nil.
	onStatus func(*workload, *v1alpha1.KickRequestStatus)
}

func newTracer(c *cluster) *tracer {
	return &tracer{Trace: judge.Trace{ValueMark: contentMark, FailedStarts: map[string]time.Time{}}, c: c, serving: map[*pod]*judge.Serving{}}
}

// delayed notes that the model keeps a manager behind by some time.
func (t *tracer) delayed(by time.Duration) { t.Lag = max(t.Lag, by+tolerance) }

func (t *tracer) sourceWritten(name sourceref.Source) {
	write := judge.Write{At: t.c.now, Source: name.String(), Content: t.c.content(name).data, BeforePods: len(t.c.workloads) == 0}
	if t.keepsContentOfHazard(write) {
		t.hazard(name)
	}
	t.Writes = append(t.Writes, write)
}

// block notes whether a cause outside the policies forbids the restart of a workload from now on.
func (t *tracer) block(key workloadKey, cause string, blocks bool) {
	i := slices.IndexFunc(t.Blocks, func(b judge.Block) bool { return b.Workload == key.name && b.Cause == cause && b.Until.IsZero() })
	switch {
	case blocks && i < 0:
		t.Blocks = append(t.Blocks, judge.Block{Workload: key.name, Cause: cause, From: t.c.now})
	case !blocks && i >= 0:
		t.Blocks[i].Until = t.c.now
	}
}

// specChanged notes what a user or a tool has done to a workload.
func (t *tracer) specChanged(w *workload, before workloadSpec) {
	if w.spec.paused && !before.paused {
		t.act(w, judge.Paused)
	}
	if before.id.stamp != "" && w.spec.id.stamp != before.id.stamp {
		t.act(w, judge.RemovedStamp)
	}
	if w.spec.id != before.id {
		t.act(w, judge.Deployed)
	}
}

// keepsContentOfHazard reports whether a write leaves in place what has met a hazard: all content, as a Helm hook does, or a key.
func (t *tracer) keepsContentOfHazard(write judge.Write) bool {
	for _, earlier := range slices.Backward(t.Writes) {
		if earlier.Source == write.Source && earlier.Content != nil {
			keeps := maps.Equal(earlier.Content, write.Content) || t.keepsMissedKey(earlier, write)
			return keeps && slices.ContainsFunc(t.Hazards, func(hazard judge.Hazard) bool {
				return hazard.Source == write.Source && !hazard.At.Before(earlier.At)
			})
		}
	}
	return false
}

// keepsMissedKey reports whether a container reads one key, and lacks a value that two writes have in common.
func (t *tracer) keepsMissedKey(earlier, write judge.Write) bool {
	missed := func(read judge.Read) bool {
		value := write.Content[read.Key]
		return read.Source == write.Source && value == earlier.Content[read.Key] && value != read.Content[read.Key]
	}
	return slices.ContainsFunc(t.c.sortedWorkloads(), func(w *workload) bool {
		return slices.ContainsFunc(w.pods, func(p *pod) bool { return slices.ContainsFunc(readsOf(p), missed) })
	})
}

func (t *tracer) hazard(name sourceref.Source) {
	t.c.logf("%s meets a hazard", name)
	t.Hazards = append(t.Hazards, judge.Hazard{At: t.c.now, Source: name.String()})
}

// kubeletHazard notes that a kubelet has served earlier content to a new Pod.
func (t *tracer) kubeletHazard(name sourceref.Source) {
	t.hazard(name)
	t.Hazards[len(t.Hazards)-1].OfKubelet = true
}

func (t *tracer) act(w *workload, kind judge.ActKind) {
	t.Acts = append(t.Acts, judge.Act{At: t.c.now, Workload: w.key.name, Kind: kind})
}

func (t *tracer) patched(by string, w *workload) {
	t.c.logf("%s restarts %s", by, w.key)
	if t.onPatch != nil {
		t.onPatch(w)
	}
	if w.onRestart != nil {
		w.onRestart()
	}
	t.Patches = append(t.Patches, judge.Patch{At: t.c.now, Workload: t.stateOf(w), All: t.all()})
}

// stored notes an object that a manager has written, in place of the given one, which is nil for none.
func (t *tracer) stored(before, object client.Object) {
	t.printed(string(encode(object)))
	if ledger, isLedger := object.(*v1alpha1.KickLedger); isLedger {
		earlier, _ := before.(*v1alpha1.KickLedger)
		t.trialsStored(cmp.Or(earlier, &v1alpha1.KickLedger{}).Trials, ledger.Trials)
	}
	r, isRequest := object.(*v1alpha1.KickRequest)
	if !isRequest {
		return
	}
	w := t.c.workloads[workloadKey{r.Spec.TargetRef.Kind, r.Spec.TargetRef.Name}]
	t.c.logf("%s is %s/%s: %s", w.key, r.Status.Phase, reasonOf(&r.Status), r.Status.Ready().Message)
	if t.onStatus != nil {
		t.onStatus(w, &r.Status)
	}
	claims := reasonOf(&r.Status) == v1alpha1.ReasonSucceeded || reasonOf(&r.Status) == v1alpha1.ReasonAlreadyFresh
	earlier, existed := before.(*v1alpha1.KickRequest)
	if repeated := existed && earlier.Status.CompletedAt.Equal(r.Status.CompletedAt); claims && !repeated {
		t.Successes = append(t.Successes, judge.Success{At: t.c.now, Workload: t.stateOf(w)})
		if r.Status.Phase == v1alpha1.PhaseSucceeded {
			t.Completions = append(t.Completions, judge.Completion{At: t.c.now, Workload: t.stateOf(w)})
		}
	}
}

// trialsStored notes the trials that have passed with a write.
func (t *tracer) trialsStored(before, after []v1alpha1.Trial) {
	for _, trial := range after {
		known := slices.ContainsFunc(before, func(old v1alpha1.Trial) bool { return old.Name == trial.Name && old.PassedAt.Equal(&trial.PassedAt) })
		// A new leader also stores the old results that it finds in the histories of requests.
		recent := t.c.now.Sub(trial.PassedAt.Time) <= t.Lag
		if w := t.c.workloads[workloadKey{trial.Kind, trial.Name}]; w != nil && recent && !known {
			t.c.logf("%s passes its trial of %s", w.key, trial.Change.Name)
			t.Completions = append(t.Completions, judge.Completion{At: t.c.now, Workload: t.stateOf(w), OfTrial: true})
		}
	}
}

func (t *tracer) printed(text string) { t.Output = append(t.Output, text) }

// containerStarted notes a Pod that has read content with which it is never going to be ready.
func (t *tracer) containerStarted(p *pod, k *container) {
	if fails := k.hasRead(crashes) || k.hasRead(staysNotReady); fails && p.readyAt.IsZero() {
		t.FailedStarts[string(p.uid)] = cmp.Or(t.FailedStarts[string(p.uid)], t.c.now)
	}
}

// readinessChanged notes that a Pod has become ready, or has stopped being ready.
func (t *tracer) readinessChanged(p *pod) {
	if period := t.serving[p]; period != nil {
		period.Until = t.c.now
		delete(t.serving, p)
	}
	if p.ready {
		t.serving[p] = &judge.Serving{
			Workload: p.w.key.name, Identity: p.identity(), From: t.c.now, Reads: readsOf(p),
			AfterCrash: p.showsCrash() || p.failedPredecessors > 0, NeverRestarts: p.revision.id.neverRestarts,
		}
		t.Serving = append(t.Serving, t.serving[p])
	}
}

func (t *tracer) all() (states []judge.Workload) {
	for _, w := range t.c.sortedWorkloads() {
		states = append(states, t.stateOf(w))
	}
	return states
}

func (t *tracer) allWithJobs() []judge.Workload { return append(t.all(), t.c.jobStates()...) }

func (t *tracer) stateOf(w *workload) judge.Workload {
	state := judge.Workload{Name: w.key.name, RolledOutAt: latest(w.completedAt, w.replacedAt), Paused: w.spec.paused, OnDelete: w.spec.onDelete}
	state.Recreates = w.spec.recreate
	state.WantsPods = w.spec.replicas > 0
	if w.isDaemonSet() { // Only its controller says how many nodes need a Pod.
		state.WantsPods = w.status.desired > 0
	}
	state.Unsettled = len(w.pods) != int(w.spec.replicas) || countReady(w.pods) < len(w.pods) || slices.ContainsFunc(w.pods, (*pod).outdated)
	if w.spec.onDelete { // A restart replaces no Pod.
		state.RolledOutAt = t.c.now
	}
	if r := t.c.objects.request(w.key); r != nil {
		state.Failed = r.Status.Phase == v1alpha1.PhaseFailed
	}
	for _, u := range w.uses() {
		state.Uses = append(state.Uses, useOf(u))
	}
	for _, p := range w.pods {
		state.Pods = append(state.Pods, judge.Pod{
			Name: p.name, ScheduledAt: p.scheduledAt, Outdated: p.outdated(), Held: p.ordinal < int(w.spec.partition), Reads: readsOf(p),
			Identity: p.identity(), Ready: p.ready, Terminating: p.deleted, Broken: p.broken(), WasReady: !p.readyAt.IsZero(),
			NodeDown: p.onLostNode(), NodeDownSince: p.node.lostAt, UID: string(p.uid), Crashed: p.showsCrash(),
		})
	}
	return state
}

func (p *pod) identity() string {
	switch p.w.key.kind {
	case v1alpha1.StatefulSet:
		return p.name
	case v1alpha1.DaemonSet:
		return p.node.name
	default:
		return ""
	}
}

func useOf(u use) judge.Use {
	return judge.Use{Source: u.source.String(), Key: u.key, NeedsSource: u.required(), NeedsKey: u.requiredKey() != ""}
}

func readsOf(p *pod) (reads []judge.Read) {
	for _, r := range p.reads() {
		reads = append(reads, judge.Read{Use: useOf(r.use), Content: r.data})
	}
	return reads
}
