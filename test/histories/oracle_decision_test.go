package histories

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/restarts"
	"github.com/kick-dev/kick/internal/core/assess"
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
	// violation describes the invariant that the restart would violate. It counts only if the API server accepts the restart.
	violation string
	// limit names the known limit that explains the restart, if the restart would otherwise be a violation.
	limit knownLimit
}

// checkDecision checks a decision before the manager carries it out.
func (o *oracle) checkDecision(m *manager, made restarts.Decision) {
	key := keyOf(made.Workload.Key)
	d := &decision{Decision: made, view: m.view(made.Workload, made.Request), m: m, w: o.c.workloads[key]}
	defer func() { m.decisions[key] = d }()
	before := d.Request.Status.Phase
	after := d.Step.Status.Phase
	switch {
	case d.Step.Delete && !before.Terminal():
		o.fail("a request that is %s is deleted", before)
	case d.Step.Delete, m.stopped, d.w == nil, d.w.uid != d.Workload.UID():
		return
	case d.outdated():
		return // The API server is going to refuse this status.
	case d.Step.Stamp != "":
		o.checkRestartDecision(d)
	case after.Terminal() && after != before:
		o.checkCompletion(d)
	}
	if after == v1alpha1.PhaseNoLongerRequired && !reflect.DeepEqual(d.Step.Status.CurrentRollout, d.Request.Status.CurrentRollout) {
		d.w.lastFreshCheck = d.Facts.Changes
	}
	o.noteStuck(d)
	o.checkCanaryWait(d)
	if !reflect.DeepEqual(d.Step.Status, d.Request.Status) { // Most decisions leave the stored status as it is.
		o.checkIdempotent(d)
		o.checkRoundTrip(d)
	}
	o.checkExplanation(d)
}

// outdated reports whether the request has been written or deleted since the manager read it.
func (d *decision) outdated() bool {
	stored := d.m.c.objects.request(d.w.key)
	return stored == nil || stored.ResourceVersion != d.Request.ResourceVersion
}

// checkRoundTrip checks that storing a status changes nothing in it, such as a fraction of a second. KICK continues with the status that it
// has sent, and another replica with the stored status.
func (o *oracle) checkRoundTrip(d *decision) {
	var stored v1alpha1.KickRequestStatus
	encoded, err := json.Marshal(d.Step.Status)
	if err == nil {
		err = json.Unmarshal(encoded, &stored)
	}
	if err != nil || !equality.Semantic.DeepEqual(d.Step.Status, stored) {
		o.fail("storing the status of %s changes it: %v (-sent +stored):\n%s", d.w.key, err, cmp.Diff(d.Step.Status, stored))
	}
}

// recordsFailure reports whether the step adds a failure to the record of the last restart.
func (d *decision) recordsFailure() bool {
	before := d.Request.Status.History
	after := d.Step.Status.History
	return len(before) > 0 && len(after) > 0 && before[0].Failure == "" && after[0].Failure != ""
}

// checkIdempotent checks that the same facts lead to the same step once its status is stored.
func (o *oracle) checkIdempotent(d *decision) {
	again := request.Next(d.Step.Status, d.Facts, d.Settings, d.Now)
	sameInstant := d.Step.Stamp != "" && d.Facts.Denial.Stamp == d.Step.Stamp
	// What the age of a workload proves depends on whether its request waits. That matters if the workload has adopted Pods.
	inherits := d.w.hasAdoptedPods()
	if again.Need != assess.NeedNothing || d.duringOwnRollout() || sameInstant || inherits {
		return // For a stuck rollout, KICK uses the start of its own restart at first, and the age of the revision afterwards.
	}
	changeWaits := []string{
		v1alpha1.ReasonAwaitingCanary, v1alpha1.ReasonCanaryFailed, v1alpha1.ReasonAwaitingCopy, v1alpha1.ReasonReleaseFailed,
	}
	if slices.Contains(changeWaits, reasonOf(&again.Status)) && d.Step.Stamp != "" && d.dropsProof() {
		return // If the annotation cannot be set, the restart also waits for the canaries and releases of the changes without a proof.
	}
	if reopens := d.Request.Status.Phase.Terminal() && !d.Step.Status.Phase.Terminal(); reopens && d.dropsProof() {
		return // That the request had ended was the only proof for some change.
	}
	if d.recordsFailure() && reasonOf(&again.Status) == v1alpha1.ReasonWithdrawn && d.Step.Stamp == "" {
		return // A withdrawal ends the request as failed only once the history shows the failure of the restart before.
	}
	if reasonOf(&d.Step.Status) != reasonOf(&d.Request.Status) {
		again.Status.Progress = d.Step.Status.Progress // A new message hides the progress, so the next step may record it.
	}
	if !equality.Semantic.DeepEqual(d.Step.Status, again.Status) {
		o.fail("a repeated step of %s decides otherwise (-first +second):\n%s", d.w.key, cmp.Diff(d.Step.Status, again.Status))
	}
	if d.Step.Stamp != "" && again.Stamp != d.Step.Stamp {
		o.fail("I6: a repeated step sets restartedAt to %s after %s", again.Stamp, d.Step.Stamp)
	}
}

// dropsProof reports whether the new status replaces the only proof that the Pods have some change.
func (d *decision) dropsProof() bool {
	before := request.Explain(&d.Request.Status, d.Facts, d.Settings, d.Now)
	after := request.Explain(&d.Step.Status, d.Facts, d.Settings, d.Now)
	return len(after.ChangesToDeliver) > len(before.ChangesToDeliver)
}

// duringOwnRollout reports whether the decision began during an incomplete rollout that KICK started, and leaves the request open.
func (d *decision) duringOwnRollout() bool {
	return d.Request.Status.Phase == v1alpha1.PhaseExecuting && !d.Facts.Rollout.Complete && !d.Step.Status.Phase.Terminal()
}

// checkStatus checks the properties that every status has to have.
func (o *oracle) checkStatus(s *v1alpha1.KickRequestStatus) {
	o.checkHistory(s)
	trueConditions := 0
	all := map[string]metav1.ConditionStatus{}
	for _, condition := range s.Conditions {
		all[condition.Type] = condition.Status
		if condition.Type != v1alpha1.ConditionRestarted && condition.Status == metav1.ConditionTrue {
			trueConditions++
		}
		if len(condition.Message) > maxMessage || condition.Reason == "" {
			o.fail("condition %s: reason %q, %d bytes of message", condition.Type, condition.Reason, len(condition.Message))
		}
	}
	if trueConditions != 1 || len(all) != 4 {
		o.fail("of Ready, Reconciling and Stalled %d are True: %v", trueConditions, all)
	}
	endedWell := s.Phase == v1alpha1.PhaseSucceeded || s.Phase == v1alpha1.PhaseNoLongerRequired
	if (all[v1alpha1.ConditionReady] == metav1.ConditionTrue) != endedWell {
		o.fail("Ready is %s in %s", all[v1alpha1.ConditionReady], s.Phase)
	}
	if s.Phase.Terminal() != (s.CompletedAt != nil) {
		o.fail("%s, completed at %v", s.Phase, s.CompletedAt)
	}
	encoded, err := json.Marshal(s)
	if err != nil || len(encoded) > maxStatus {
		o.fail("a status of %d bytes: %v", len(encoded), err)
	}
	if strings.Contains(string(encoded), contentMark) {
		o.fail("I7: content of a source in the status: %s", encoded)
	}
}

// checkHistory checks that status.history lists each restart once, with its cause and its result.
func (o *oracle) checkHistory(s *v1alpha1.KickRequestStatus) {
	for i, r := range s.History {
		finished := i > 0 || s.Phase.Terminal()
		switch newer := s.History[max(0, i-1)]; {
		case r.Result == "" && finished:
			o.fail("restart %d of the history has no end", i)
		case len(r.Sources) == 0 && r.Manual == nil:
			o.fail("restart %d of the history has no cause", i)
		case i > 0 && equality.Semantic.DeepEqual([]any{r.StartedAt, r.Sources, r.Manual}, []any{newer.StartedAt, newer.Sources, newer.Manual}):
			o.fail("restart %d is in the history twice", i)
		}
	}
	listsSuccess := len(s.History) > 0 && s.History[0].Result == v1alpha1.ReasonSucceeded
	if s.Phase == v1alpha1.PhaseSucceeded && !listsSuccess {
		o.fail("the history lacks the success of the request")
	}
}

// checkCompletion checks that a request finishes for a reason that is true.
func (o *oracle) checkCompletion(d *decision) {
	switch reason := reasonOf(&d.Step.Status); {
	case reason == v1alpha1.ReasonNotManaged:
		// A key that is absent may have no timestamp.
		if slices.ContainsFunc(o.c.targets(d.view), func(t target) bool { return t.keys == nil || len(selectKeys(t.data, t.keys)) > 0 }) {
			o.fail("%s is managed and ends in %s", d.w.key, reason)
		}
		d.w.manual = nil
	case d.Step.Status.Phase == v1alpha1.PhaseFailed:
		o.checkFailure(d, reason)
	case reason == v1alpha1.ReasonSucceeded:
		o.checkSoak(d)
		o.checkSuccess(d)
	default:
		o.checkSuccess(d)
	}
}
