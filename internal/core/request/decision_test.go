package request

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

var (
	decidedAt = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	secretDB  = sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
)

// decisionWith is a decision about a workload whose Pods lack a change of the Secret db, after some edits.
func decisionWith(edits ...func(*decision)) decision {
	all, _ := policy.Parse(&v1alpha1.KickPolicy{})
	d := decision{Assessment: &assess.Assessment{Situation: assess.Stale}, before: &v1alpha1.KickRequestStatus{}, facts: &assess.Facts{}, now: decidedAt}
	d.facts.Policy = policy.Effective{Policies: []policy.Policy{all}}
	d.ChangesToDeliver = freshness.Changes{secretDB: decidedAt.Add(-time.Hour)}
	d.RequiredChanges = d.ChangesToDeliver
	d.UncoveredChanges = d.ChangesToDeliver
	for _, edit := range edits {
		edit(&d)
	}
	d.Readiness = d.facts.RolloutAt(d.now).Readiness(progress.Restart{})
	return d
}

// following makes the request follow the rollout of its own restart.
func following(d *decision) {
	d.Stage = requeststatus.RollingOut
	d.Stamp = assess.OnTemplate
	d.Restart = &v1alpha1.Rollout{Stamp: "2026-08-06T11:00:00.5Z"}
	d.before.CurrentRollout = d.Restart
}

func suspended(d *decision) { d.facts.Policy.Policies[0].Suspended = true }

func summaryOf(step Step) string {
	return fmt.Sprintf("%s/%s: %s", step.Status.Phase, step.Status.Ready().Reason, step.Status.Ready().Message)
}

func TestWhatAStepAboutARunningRestartSays(t *testing.T) {
	crashed := func(d *decision) {
		d.before.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: v1alpha1.ReasonPodsCrashing}}
	}
	restartedPod := func(d *decision) { d.Soak.RestartedPod = "web-1" }
	lacksSource := func(d *decision) { d.facts.Missing = []string{"secret/tls"} }
	failed := func(d *decision) { d.RolloutFailed = true }
	evicts := func(d *decision) { d.facts.Rollout.RestartsByEviction = true }
	oldPodStays := func(d *decision) {
		d.facts.Rollout.OnDelete = true
		d.facts.Rollout.Replicas = 1
		d.facts.Pods = []freshness.Pod{{Name: "db-0", StableIdentity: "db-0", GracePeriodEnd: decidedAt.Add(-time.Hour)}}
	}
	for want, step := range map[string]Step{
		"Executing/RollingOut: a new Pod is not":         decisionWith(following, suspended, func(d *decision) { d.MayFixPods = true }).interrupt(),
		"Executing/RollingOut: the Pods are being":       decisionWith(following, lacksSource).interrupt(),
		"a container of Pod web-1 has restarted":         decisionWith(following, restartedPod).soak(),
		"Executing/RolloutBlocked: the old Pod db-0":     decisionWith(following, oldPodStays).soak(),
		"Executing/Soaking":                              decisionWith(following, crashed).soak(),
		"Executing/PodsCrashing":                         decisionWith(following, crashed, restartedPod).soak(),
		"WaitingForRollout/RolloutInProgress":            decisionWith(following, func(d *decision) { d.Stamp = assess.Replaced }).soak(),
		"Failed/RolloutFailed: the Deployment exceeded":  decisionWith(following, failed).failStuckRollout(),
		"Failed/RolloutFailed: the Rollout has not":      decisionWith(following, failed, evicts).failStuckRollout(),
		"Failed/RolloutDeadlineExceeded":                 decisionWith(following, evicts).failStuckRollout(),
		"does not replace any Pod while Pod db-0 is not": decisionWith(following, func(d *decision) { d.Blocker = progress.Blocker{Pod: "db-0"} }).followRollout(),
	} {
		if got := summaryOf(step); !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestDrainingRecordsWhenItBegan(t *testing.T) {
	began := metav1.NewMicroTime(decidedAt.Add(-time.Minute))
	for before, want := range map[*metav1.MicroTime]time.Time{nil: decidedAt, &began: began.Time} {
		d := decisionWith(following)
		d.Completion = assess.RestartComplete
		d.Restart.ReplacedAt = before
		if got := d.drain().Status.CurrentRollout.ReplacedAt; got == nil || !got.Time.Equal(want) {
			t.Errorf("replaced at %v, want %s", got, want)
		}
	}
}

func TestProceedCountsOnlyForItsOwnRestart(t *testing.T) {
	for name, tc := range map[string]struct {
		proceed v1alpha1.Proceed
		want    *v1alpha1.CanaryPassage
	}{
		"this restart":     {v1alpha1.Proceed{Stamp: "this"}, &v1alpha1.CanaryPassage{}},
		"with an override": {v1alpha1.Proceed{Stamp: "this", Override: true}, &v1alpha1.CanaryPassage{Override: true}},
		"another restart":  {v1alpha1.Proceed{Stamp: "other"}, nil},
	} {
		d := decisionWith()
		d.before.CurrentRollout = &v1alpha1.Rollout{Stamp: "this"}
		d.facts.Proceed = &tc.proceed
		if got := d.transition(false).Proceed; !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestOnlyASuccessRecordsItsRevision(t *testing.T) {
	d := decisionWith(following, func(d *decision) { d.facts.Revision = &rollout.Revision{Name: "web-2"} })
	for phase, want := range map[v1alpha1.Phase]string{v1alpha1.PhaseSucceeded: "web-2", v1alpha1.PhaseFailed: ""} {
		if got := d.finalRestart(phase, "").Revision; got != want {
			t.Errorf("%s: revision %q, want %q", phase, got, want)
		}
	}
}

func TestARunningRestartKeepsItsCausesUntilTheRequestWaitsAgain(t *testing.T) {
	for phase, causes := range map[v1alpha1.Phase]int{v1alpha1.PhaseExecuting: 0, v1alpha1.PhasePending: 1, v1alpha1.PhaseWaitingForGate: 1} {
		if got := decisionWith(following).status(phase, "", "").Causes; len(got) != causes {
			t.Errorf("%s: causes %v", phase, got)
		}
	}
}

func TestTheListsOfAStatusAreBounded(t *testing.T) {
	d := decisionWith()
	keys := map[string]time.Time{}
	changes := freshness.Changes{}
	for i := range maxCovers {
		keys[fmt.Sprint(i)] = d.ChangesToDeliver[secretDB]
		changes[sourceref.Source{Name: fmt.Sprint(i)}] = decidedAt
	}
	d.facts.Keys = map[sourceref.Source]map[string]time.Time{secretDB: keys}
	if got := d.status(v1alpha1.PhasePending, "", "").Causes[0].Keys; len(got) != maxKeys {
		t.Errorf("%d keys, want %d", len(got), maxKeys)
	}
	var record v1alpha1.Rollout
	if setCovers(&record, changes); len(record.Covers) != maxCovers || record.CoversThrough != nil {
		t.Errorf("%d sources, and the rest until %v", len(record.Covers), record.CoversThrough)
	}
	if longest := strings.Repeat("a", maxNameLength-len("deployment-")); Name(v1alpha1.Deployment, longest) != "deployment-"+longest {
		t.Error("a name that just fits is truncated")
	}
}

func TestWhenAWaitIsReportedAsLong(t *testing.T) {
	for name, tc := range map[string]struct {
		phase    v1alpha1.Phase
		reason   string
		reported bool
		want     bool
		reportAt time.Time
	}{
		"a wait":               {phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonPolicySuspended, reportAt: decidedAt.Add(longWait)},
		"a denied restart":     {phase: v1alpha1.PhaseExecuting, reason: v1alpha1.ReasonRestartDenied, reportAt: decidedAt.Add(longWait)},
		"a reported wait":      {phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonPolicySuspended, reported: true, want: true},
		"a dry run":            {phase: v1alpha1.PhaseWaitingForGate, reason: v1alpha1.ReasonDryRun},
		"a restart after it":   {phase: v1alpha1.PhaseExecuting, reason: v1alpha1.ReasonRollingOut, reported: true},
		"a restart, undelayed": {phase: v1alpha1.PhaseExecuting, reason: v1alpha1.ReasonStamping},
	} {
		d := decisionWith()
		step := d.wait(tc.phase, tc.reason, "")
		step.Status.WaitReported = tc.reported
		step.Status.Waited = &v1alpha1.Wait{Since: metav1.NewMicroTime(decidedAt)}
		if got := d.markLongWait(step); got.Status.WaitReported != tc.want || !got.ReportAt.Equal(tc.reportAt) {
			t.Errorf("%s: reported %t, to report at %s", name, got.Status.WaitReported, got.ReportAt)
		}
	}
}
