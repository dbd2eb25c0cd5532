package histories

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/judge"
)

// tracer writes what happens in the model into a trace for the judge. It is nil in the histories that the oracle checks.
type tracer struct {
	judge.Trace
	c       *cluster
	serving map[*pod]*judge.Serving
}

func (t *tracer) sourceWritten(name sourceref.Source) {
	if t != nil {
		t.Writes = append(t.Writes, judge.Write{At: t.c.now, Source: name.String(), Content: t.c.content(name).data})
	}
}

func (t *tracer) hazard(name sourceref.Source) {
	t.c.oracle.logf("%s meets a hazard", name)
	t.Hazards = append(t.Hazards, judge.Hazard{At: t.c.now, Source: name.String()})
}

func (t *tracer) act(w *workload, kind judge.ActKind) {
	t.Acts = append(t.Acts, judge.Act{At: t.c.now, Workload: w.key.name, Kind: kind})
}

func (t *tracer) patched(m *manager, w *workload) {
	t.c.oracle.logf("%s restarts %s", m, w.key)
	t.Patches = append(t.Patches, judge.Patch{At: t.c.now, Workload: t.stateOf(w), All: t.all()})
}

// stored notes an object that a manager has written, in place of the given one, which is nil for none.
func (t *tracer) stored(before, object client.Object) {
	t.printed(string(encode(object)))
	r, isRequest := object.(*v1alpha1.KickRequest)
	if !isRequest {
		return
	}
	w := t.c.workloads[workloadKey{r.Spec.TargetRef.Kind, r.Spec.TargetRef.Name}]
	t.c.oracle.logf("%s is %s/%s: %s", w.key, r.Status.Phase, reasonOf(&r.Status), readyOf(&r.Status).Message)
	claims := reasonOf(&r.Status) == v1alpha1.ReasonSucceeded || reasonOf(&r.Status) == v1alpha1.ReasonAlreadyFresh
	earlier, existed := before.(*v1alpha1.KickRequest)
	if repeated := existed && earlier.Status.CompletedAt.Equal(r.Status.CompletedAt); claims && !repeated {
		t.Successes = append(t.Successes, judge.Success{At: t.c.now, Workload: t.stateOf(w)})
	}
}

func (t *tracer) printed(text string) { t.Output = append(t.Output, text) }

// readinessChanged notes that a Pod has become ready, or has stopped being ready.
func (t *tracer) readinessChanged(p *pod) {
	if t == nil {
		return
	}
	if period := t.serving[p]; period != nil {
		period.Until = t.c.now
		delete(t.serving, p)
	}
	if p.ready {
		t.serving[p] = &judge.Serving{From: t.c.now, Reads: readsOf(p)}
		t.Serving = append(t.Serving, t.serving[p])
	}
}

func (t *tracer) all() (states []judge.Workload) {
	for _, w := range t.c.sortedWorkloads() {
		states = append(states, t.stateOf(w))
	}
	return states
}

func (t *tracer) stateOf(w *workload) judge.Workload {
	state := judge.Workload{Name: w.key.name, RolledOutAt: w.completedAt, Paused: w.spec.paused}
	if r := t.c.objects.request(w.key); r != nil {
		state.Failed = r.Status.Phase == v1alpha1.PhaseFailed
	}
	for _, u := range w.layoutOf(w.spec.id).uses {
		state.Uses = append(state.Uses, useOf(u))
	}
	for _, p := range w.pods {
		state.Pods = append(state.Pods, judge.Pod{Name: p.name, ScheduledAt: p.scheduledAt, Outdated: p.outdated(), Reads: readsOf(p)})
	}
	return state
}

func useOf(u use) judge.Use {
	return judge.Use{Source: u.source.String(), Key: u.key, NeedsSource: u.required(), NeedsKey: u.requiredKey() != ""}
}

func readsOf(p *pod) (reads []judge.Read) {
	for _, k := range p.containers {
		for _, r := range k.reads {
			if started := k.running || k.completed; started && r.use.mode != byAPI { // No workload declares what it reads from the API.
				reads = append(reads, judge.Read{Use: useOf(r.use), Content: r.data})
			}
		}
	}
	return reads
}
