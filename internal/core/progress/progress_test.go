package progress

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// outcome is a Result with its times relative to noon.
type outcome struct {
	LastStep, RecheckIn          time.Duration
	Minor, Stuck, NeedsDiagnosis bool
}

func outcomeOf(result Result) outcome {
	if result.NeedsDiagnosis {
		return outcome{NeedsDiagnosis: true}
	}
	return outcome{
		LastStep: noon.Sub(result.Record.MadeAt.Time), RecheckIn: result.RecheckAt.Sub(noon), Minor: result.Minor, Stuck: result.Stuck,
	}
}

func TestARolloutIsStuckOnlyAfterAWholeDeadlineWithoutProgress(t *testing.T) {
	advanced := func(r *Rollout) { r.State.Progress.Updated++ }
	addedBeside := func(health freshness.Health) func(*Rollout) {
		return func(r *Rollout) {
			advanced(r)
			r.Pods = []freshness.Pod{notReadyPod("first", "web-2", health)}
		}
	}
	stuck := outcome{LastStep: deadline, Stuck: true}
	for name, tc := range map[string]struct {
		lastStep    time.Duration
		undiagnosed bool
		edit        func(*Rollout)
		want        outcome
	}{
		"a recent step":             {lastStep: 20 * time.Second, want: outcome{LastStep: 20 * time.Second, RecheckIn: 40 * time.Second}},
		"a minute without a step":   {lastStep: time.Minute, undiagnosed: true, want: outcome{NeedsDiagnosis: true}},
		"the same, once diagnosed":  {lastStep: time.Minute, want: outcome{LastStep: time.Minute, RecheckIn: deadline / 3}},
		"just before the deadline":  {lastStep: deadline - time.Second, want: outcome{LastStep: deadline - time.Second, RecheckIn: time.Second}},
		"at the deadline":           {lastStep: deadline, want: outcome{LastStep: deadline, Stuck: true}},
		"a step after a long pause": {lastStep: deadline, edit: advanced, want: outcome{RecheckIn: time.Minute}},
		"a step soon after another": {lastStep: time.Minute, edit: advanced, want: outcome{RecheckIn: time.Minute, Minor: true}},
		"a lost Pod is no step": {
			lastStep: deadline, edit: func(r *Rollout) { r.State.Progress.Available-- }, want: outcome{LastStep: deadline, Stuck: true},
		},
		"a Pod is added beside one that cannot start":   {lastStep: deadline, edit: addedBeside(freshness.Health{CannotStart: true}), want: stuck},
		"a Pod is added beside one that crashes":        {lastStep: deadline, edit: addedBeside(freshness.Health{Failing: true}), want: stuck},
		"a Pod is added beside one that is never ready": {lastStep: deadline, edit: addedBeside(freshness.Health{StartedAt: ago(deadline)}), want: stuck},
		"a Pod is added beside one that is starting": {
			lastStep: deadline, edit: addedBeside(freshness.Health{StartedAt: ago(time.Second)}), want: outcome{RecheckIn: time.Minute},
		},
		"the added Pod is the first that crashes": {
			lastStep: deadline,
			edit: func(r *Rollout) {
				addedBeside(freshness.Health{Failing: true})(r)
				r.Pods[0].CreatedAt = ago(time.Second)
			},
			want: outcome{RecheckIn: time.Minute},
		},
		"a Pod is replaced beside one that crashes": {
			lastStep: deadline,
			edit: func(r *Rollout) {
				addedBeside(freshness.Health{Failing: true})(r)
				r.State.Progress.Remaining--
			},
			want: outcome{RecheckIn: time.Minute},
		},
		"the watch has the time of the step": {
			lastStep: deadline,
			edit: func(r *Rollout) {
				advanced(r)
				r.ProgressedAt = ago(20 * time.Second)
			},
			want: outcome{LastStep: 20 * time.Second, RecheckIn: 40 * time.Second},
		},
		"the Pods are ahead of the watch": {
			lastStep: deadline,
			edit: func(r *Rollout) {
				advanced(r)
				r.ProgressedAt = ago(20 * time.Second)
				r.State.ProgressFromPods = true
				r.Pods = []freshness.Pod{{CreatedAt: ago(5 * time.Second)}}
			},
			want: outcome{LastStep: 5 * time.Second, RecheckIn: 55 * time.Second},
		},
		"a Pod became ready ahead of the watch": {
			lastStep: deadline,
			edit: func(r *Rollout) {
				advanced(r)
				r.ProgressedAt = ago(20 * time.Second)
				r.State.ProgressFromPods = true
				r.Pods = []freshness.Pod{{CreatedAt: ago(time.Minute), StableSince: ago(5 * time.Second)}}
			},
			want: outcome{LastStep: 5 * time.Second, RecheckIn: 55 * time.Second},
		},
		"a ready Pod that the counts hide": {
			lastStep: deadline,
			edit: func(r *Rollout) {
				r.PodSummary.Ready = 2
				r.PodSummary.ProgressedAt = ago(2 * time.Minute)
			},
			want: outcome{LastStep: 2 * time.Minute, RecheckIn: deadline / 3},
		},
		"an old Pod is terminating": {
			lastStep: deadline, edit: func(r *Rollout) { r.PodSummary.GracePeriodEnd = noon.Add(time.Hour) }, want: outcome{RecheckIn: deadline / 2},
		},
		"its grace period is over": {
			lastStep: deadline, edit: func(r *Rollout) { r.PodSummary.GracePeriodEnd = ago(time.Minute) },
			want: outcome{LastStep: time.Minute, RecheckIn: deadline / 3},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRollout()
			r.Diagnosed = !tc.undiagnosed
			if tc.edit != nil {
				tc.edit(r)
			}
			record := stored(tc.lastStep)
			if diff := cmp.Diff(tc.want, outcomeOf(r.CheckOwn(record, ago(time.Hour)))); diff != "" {
				t.Error(diff)
			}
			if diff := cmp.Diff(stored(tc.lastStep), record); diff != "" {
				t.Errorf("the stored record was modified: %s", diff)
			}
		})
	}
}

func TestTheLastStepIsEstimatedWithoutARecordOfTheRevision(t *testing.T) {
	ofEarlierRevision := func(age time.Duration) *v1alpha1.Progress {
		record := stored(age)
		record.Revision = "web-1"
		return record
	}
	r := newRollout()
	r.Diagnosed = true
	r.State.Progress.Updated = 0
	startedAt := ago(5 * time.Minute)
	for name, tc := range map[string]struct {
		got  Result
		want time.Duration
	}{
		"KICK's restart counts from its start":            {r.CheckOwn(nil, startedAt), 5 * time.Minute},
		"a record from before that restart is ignored":    {r.CheckOwn(ofEarlierRevision(time.Hour), startedAt), 5 * time.Minute},
		"a new template during that restart starts again": {r.CheckOwn(ofEarlierRevision(time.Minute), startedAt), 0},
		"an old rollout is observed before it is stuck":   {r.CheckOther(nil, false), deadline - minObservationTime},
		"a resumed rollout starts again":                  {r.CheckOther(nil, true), 0},
	} {
		if got := outcomeOf(tc.got); got.LastStep != tc.want || got.Stuck || got.Minor {
			t.Errorf("%s: got %+v, want the last step %s ago", name, got, tc.want)
		}
	}
}

func TestATemplateThatItsControllerHasNotSeenGetsOneMoreDeadline(t *testing.T) {
	r := newRollout()
	r.Revision = nil
	r.Diagnosed = true
	for age, stuck := range map[time.Duration]bool{deadline: false, 2 * deadline: true} {
		if got := r.CheckOther(stored(age), false); got.Stuck != stuck {
			t.Errorf("%s after the last step: got %+v", age, got)
		}
	}
}

func TestTheCompletionOfARolloutIsItsLastStep(t *testing.T) {
	r := newRollout()
	r.State.Replicas = 2
	stored := newRecord("web-2", rollout.Progress{Updated: 2, Available: 1}, ago(time.Hour))
	completed := r.LastStep(stored).Record
	r.Now = noon.Add(time.Minute)
	if again := r.LastStep(completed).Record; !completed.MadeAt.Time.Equal(noon) || again != completed {
		t.Errorf("the step is recorded as %+v, and then as %+v", completed, again)
	}
}
