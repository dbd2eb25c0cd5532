package histories

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/restarts"
	"github.com/kick-dev/kick/internal/core/request"
)

// Bounds of a status.
const (
	maxMessage = 1024
	maxStatus  = 16 << 10
)

// decision is a step that a manager is about to carry out.
type decision struct {
	restarts.Decision
	view
	m *manager
	w *workload
	// objection says which promise the stamp of the step would break. It counts only if the API server accepts the stamp.
	objection string
	// limit names the known limit that excuses the stamp, if it needs an excuse.
	limit string
}

// decided checks a decision before the manager carries it out.
func (j *judge) decided(m *manager, made restarts.Decision) {
	key := keyOf(made.Workload.Key)
	d := &decision{Decision: made, view: m.view(made.Workload), m: m, w: j.c.workloads[key]}
	defer func() { m.decisions[key] = d }()
	switch before, after := d.Request.Status.Phase, d.Step.Status.Phase; {
	case d.Step.Delete && !before.Terminal():
		j.fail("a request that is %s is deleted", before)
	case d.Step.Delete, m.dead, d.w == nil, d.w.uid != d.Workload.UID():
		return
	case d.Step.Stamp != "":
		j.weigh(d)
	case after.Terminal() && after != before:
		j.ended(d)
	}
	j.repeatable(d)
	j.explained(d)
}

// repeatable checks that the same facts lead to the same step once its status is stored.
func (j *judge) repeatable(d *decision) {
	again := request.Next(d.Step.Status, d.Facts, d.Settings, d.Now)
	overtakes := d.Request.Status.Phase == v1alpha1.PhaseExecuting && !d.Facts.Evidence.Rollout.Complete && !d.Step.Status.Phase.Terminal()
	sameInstant := d.Step.Stamp != "" && d.Facts.Denied.Stamp == d.Step.Stamp
	// What the age of a workload proves depends on whether its request waits. That makes a difference where it has taken over Pods.
	inherits := d.w.inherits()
	if again.Need != request.NeedNothing || overtakes || sameInstant || inherits {
		return // Over a rollout that is stuck the start of KICK's own counts first, and the age of the revision afterwards.
	}
	if !equality.Semantic.DeepEqual(d.Step.Status, again.Status) {
		j.fail("a repeated step of %s decides otherwise (-first +second):\n%s", d.w.key, cmp.Diff(d.Step.Status, again.Status))
	}
	if d.Step.Stamp != "" && again.Stamp != d.Step.Stamp {
		j.fail("I6: a repeated step stamps %s after %s", again.Stamp, d.Step.Stamp)
	}
}

// wellFormed checks what holds for every status.
func (j *judge) wellFormed(s *v1alpha1.KickRequestStatus) {
	j.chronicled(s)
	trio, all := 0, map[string]metav1.ConditionStatus{}
	for _, condition := range s.Conditions {
		all[condition.Type] = condition.Status
		if condition.Type != v1alpha1.ConditionRestarted && condition.Status == metav1.ConditionTrue {
			trio++
		}
		if len(condition.Message) > maxMessage || condition.Reason == "" {
			j.fail("condition %s: reason %q, %d bytes of message", condition.Type, condition.Reason, len(condition.Message))
		}
	}
	if trio != 1 || len(all) != 4 {
		j.fail("of Ready, Reconciling and Stalled %d are True: %v", trio, all)
	}
	endedWell := s.Phase == v1alpha1.PhaseSucceeded || s.Phase == v1alpha1.PhaseNoLongerRequired
	if (all[v1alpha1.ConditionReady] == metav1.ConditionTrue) != endedWell {
		j.fail("Ready is %s in %s", all[v1alpha1.ConditionReady], s.Phase)
	}
	if s.Phase.Terminal() != (s.CompletedAt != nil) {
		j.fail("%s, completed at %v", s.Phase, s.CompletedAt)
	}
	encoded, err := json.Marshal(s)
	if err != nil || len(encoded) > maxStatus {
		j.fail("a status of %d bytes: %v", len(encoded), err)
	}
	if strings.Contains(string(encoded), contentMark) {
		j.fail("I7: content of a source in the status: %s", encoded)
	}
}

// chronicled checks that the history holds each restart once, with its cause and its end.
func (j *judge) chronicled(s *v1alpha1.KickRequestStatus) {
	for i, r := range s.History {
		switch newer := s.History[max(0, i-1)]; {
		case r.Result == "" && (i > 0 || s.Phase.Terminal()):
			j.fail("restart %d of the history has no end", i)
		case len(r.Sources) == 0 && r.Manual == nil:
			j.fail("restart %d of the history has no cause", i)
		case i > 0 && equality.Semantic.DeepEqual([]any{r.StartedAt, r.Sources, r.Manual}, []any{newer.StartedAt, newer.Sources, newer.Manual}):
			j.fail("restart %d is in the history twice", i)
		}
	}
	if s.Phase == v1alpha1.PhaseSucceeded && (len(s.History) == 0 || s.History[0].Result != v1alpha1.ReasonSucceeded) {
		j.fail("the history lacks the success of the request")
	}
}

// patience is how long KICK has to wait for a Pod after the Pod's grace period.
const patience = time.Minute

// ended checks that a request ends for a true reason.
func (j *judge) ended(d *decision) {
	switch phase, reason := d.Step.Status.Phase, reasonOf(&d.Step.Status); {
	case reason == v1alpha1.ReasonNotManaged:
		if slices.ContainsFunc(allSources, d.covers) && len(d.Facts.Changes) > 0 {
			j.fail("%s is managed and ends in %s", d.w.key, reason)
		}
	case reason == v1alpha1.ReasonStampRemoved || reason == v1alpha1.ReasonRolledBack:
		if d.spec.id.stamp == d.w.kicks.value {
			j.fail("%s carries its stamp and ends in %s", d.w.key, reason)
		}
	case phase == v1alpha1.PhaseFailed && reason == v1alpha1.ReasonWithdrawn:
		if history := d.Step.Status.History; len(history) == 0 || history[0].Result == v1alpha1.ReasonSucceeded {
			j.fail("%s returns to a failure that it never had", d.w.key)
		}
	case phase == v1alpha1.PhaseFailed:
		if d.Workload.Rollout().Complete {
			j.fail("the rollout of %s is complete and ends in %s", d.w.key, reason)
		}
	default:
		// A Pod that shuts down counts too, unless it runs nothing or its node does not answer.
		j.carry(slices.DeleteFunc(slices.Clone(d.w.pods), func(p *pod) bool {
			runs := slices.ContainsFunc(p.containers, func(k *container) bool { return k.running })
			return p.deleted && (!runs || j.c.now.After(p.deletedAt.Add(grace+patience-tolerance)))
		}), d.view, phase)
	}
}

// carry checks that Pods carry every change, within the known limits.
func (j *judge) carry(pods []*pod, v view, end v1alpha1.Phase) {
	for _, o := range j.c.compare(pods, v) {
		if !j.c.lacking(o) {
			continue
		}
		excuse := j.c.excuse(o, v.spec.partition)
		if excuse == "" {
			j.fail("I2: %s is %s, and container %s of Pod %s (deleted: %v), started at %s, reads change %d of %s, not change %d, dated %s",
				o.p.w.key, end, o.k.name, o.p.name, o.p.deleted, o.k.started, o.r.version, o.r.use.source, o.change, o.date)
		}
		j.counts[excuse]++
	}
}

// settledAfter is the time in which a manager hears of any event. It exceeds the longest latency.
const settledAfter = 3 * time.Minute

// onlyStaleWait checks that no request waits at the gate for fresh Pods, once the leader has had time to see them.
func (j *judge) onlyStaleWait() {
	c, calmSince := j.c, j.c.now.Add(-settledAfter)
	if len(c.managers) != 1 || c.managers[0].working || c.managers[0].since.After(calmSince) || c.touchedAt.After(calmSince) {
		return
	}
	for _, w := range c.sortedWorkloads() {
		r := c.objects.request(w.key)
		if r == nil || r.Status.Gate == nil || w.movedAt.After(calmSince) {
			continue
		}
		v := c.truth(w)
		switch {
		case !v.workload.Rollout().Complete, slices.ContainsFunc(c.compare(w.live(), v), comparison.unproven):
		case r.Spec.Manual != nil && w.startedBefore(r.Spec.Manual.RequestedAt.Time):
		case w.stirredSince(w.movedAt):
			j.counts[quietCrash]++
		default:
			j.fail("%s waits for %s, and its Pods are fresh", w.key, r.Status.Gate.Reason)
		}
	}
}

// stirredSince reports whether a Pod was lost or a container has restarted since an instant. The status may never show that.
func (w *workload) stirredSince(at time.Time) bool {
	return slices.ContainsFunc(w.pods, func(p *pod) bool {
		return p.deletedAt.After(at) || slices.ContainsFunc(p.containers, func(k *container) bool { return k.started.After(at) })
	})
}
