package request_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/report"
)

// story is a sequence of things that happen to a world.
type story []func(*world)

// play lets the steps happen, five seconds apart.
func (s story) play(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.settings.HistoryTTL = history.DefaultTTL
	for _, step := range s {
		step(w)
		w.pass(5)
	}
	return w
}

var (
	kicks     = (*world).kick
	answers   = (*world).answer
	completes = (*world).complete
)

func decides(w *world) { w.decide() }
func crashes(w *world) { w.facts.Issued = "" }
func rotates(w *world) { w.facts.Changes = freshness.Changes{db: w.now} }
func freezes(w *world) { w.manageBy(frozen()) }
func thaws(w *world)   { w.manage(false) }
func sticks(w *world)  { w.facts.Rollout.Failed = true }

func overrides(w *world) {
	w.ask("alice", true)
	w.facts.Manual.Reason = "leak"
}

func resets(w *world) {
	w.facts.Stamp, w.revision = "", rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	w.facts.Rollout = rollout.State{Complete: true}
	w.decide()
	w.pass(10)
}

// upgrades leaves the status as a version without a history wrote it.
func upgrades(w *world) {
	w.status.History, w.status.Waited = nil, nil
	if current := w.status.CurrentRollout; current != nil {
		current.Draft = nil
	}
}

func TestTheHistoryHasEachRestartOnce(t *testing.T) {
	const good, failed = "Succeeded: a change to Secret/db", "RolloutFailed: a change to Secret/db"
	for name, tc := range map[string]struct {
		story story
		want  []string
	}{
		"decided only":                {story{decides}, nil},
		"decided, and then held back": {story{decides, freezes, decides}, nil},
		"preempted":                   {story{decides, (*world).restartByHand, completes, answers}, nil},
		"under way":                   {story{kicks, decides}, []string{": a change to Secret/db"}},
		"complete":                    {story{answers}, []string{good}},
		"a crash after each step":     {story{decides, crashes, kicks, crashes, decides, crashes, completes, answers}, []string{good}},
		"a change during the rollout": {story{kicks, completes, crashes, rotates, answers}, []string{good, good}},
		"failed":                      {story{kicks, sticks, decides}, []string{failed}},
		"failed, and complete later":  {story{kicks, sticks, decides, completes, decides}, []string{good}},
		"failed, and cured":           {story{kicks, sticks, decides, rotates, answers}, []string{good, failed}},
		"cured before it failed":      {story{kicks, rotates, sticks, answers}, []string{good, failed}},
		"a stamp written again":       {story{kicks, resets, answers}, []string{good}},
		"a stamp removed in a freeze": {story{kicks, freezes, resets, decides}, []string{"StampRemoved: a change to Secret/db"}},
		"written again after that":    {story{kicks, freezes, resets, decides, thaws, answers}, []string{good}},
		"restarted over":              {story{kicks, decides, (*world).restartByHand, completes, answers}, []string{"Superseded: a change to Secret/db"}},
		"two waits, and none for the next restart": {
			story{freezes, decides, thaws, func(w *world) { w.full = "full"; w.decide(); w.full = "" }, answers, rotates, answers},
			[]string{good, good + "; waited 15s (OutsideSchedule, ConcurrencyLimit)"},
		},
		"a wait that needed no restart": {story{freezes, decides, completes, decides, thaws, rotates, answers}, []string{good}},
		"a refused stamp": {story{func(w *world) {
			w.facts.Denied = assess.Denial{Stamp: w.decide().Stamp, Until: w.now.Add(time.Minute)}
		}, answers}, []string{good + "; waited 55s (RestartDenied)"}},
		"an override whose wish is gone": {
			story{freezes, decides, overrides, kicks, func(w *world) { w.facts.Manual = nil }, completes, decides},
			[]string{`Succeeded: a request by alice and a change to Secret/db; waited 10s (OutsideSchedule); with override; reason: "leak"`},
		},
		"an ignored override, and a later change": {
			story{func(w *world) { w.settings.OverrideUnchecked = true }, overrides, answers, rotates, answers},
			[]string{good, `Succeeded: a request by alice and a change to Secret/db; reason: "leak"`},
		},
		"many sources": {story{func(w *world) {
			for i := range 20 {
				source := deps.Source{Kind: v1alpha1.Secret, Name: fmt.Sprint(i)}
				w.references = append(w.references, deps.Reference{Source: source, Readers: w.references[0].Readers})
				w.facts.Changes[source] = at(float64(50 - i))
			}
		}, answers}, []string{good + ", Secret/0, Secret/1, Secret/2 and 17 more"}},
		"an upgrade during a wait":    {story{freezes, decides, upgrades, thaws, answers}, []string{good + "; waited 15s (OutsideSchedule)"}},
		"an upgrade before the stamp": {story{decides, upgrades, answers}, []string{good}},
		"an upgrade during a rollout": {story{kicks, upgrades, completes, answers}, []string{good}},
		"an upgrade writes nothing":   {story{answers, upgrades, answers}, nil},
		"an upgrade after a failure":  {story{kicks, sticks, decides, upgrades, rotates, answers}, []string{good, failed}},
	} {
		t.Run(name, func(t *testing.T) {
			w := tc.story.play(t)
			var got []string
			for _, record := range w.status.History {
				got = append(got, record.Result+": "+report.Why(&record))
				if (record.Result == "") != (record.EndedAt == nil) || len(record.Sources) > 4 {
					t.Errorf("malformed: %+v", record)
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("after %v (-want +got):\n%s", w.steps, diff)
			}
		})
	}
}

func TestTheHistoryKeepsTheLastTenRestartsInTwoKilobytes(t *testing.T) {
	var twelve story
	for range 12 {
		twelve = append(twelve, answers, rotates)
	}
	w := append(twelve, decides).play(t) // A restart that is only decided displaces nothing.
	encoded, err := json.Marshal(w.status.History)
	if err != nil || len(w.status.History) != 10 || len(encoded) > 2048 {
		t.Fatalf("%d restarts in %d bytes, error %v", len(w.status.History), len(encoded), err)
	}
	for i, record := range w.status.History {
		stamped, _ := time.Parse(time.RFC3339Nano, w.stamps[11-i])
		if got, want := record.StartedAt.Time, stamped.Truncate(time.Microsecond); !got.Equal(want) {
			t.Errorf("restart %d is of %s, want %s", i, got, want)
		}
	}
}

func TestARequestStaysForItsHistory(t *testing.T) {
	for name, tc := range map[string]struct {
		story story
		stays bool
	}{
		"no restart":                    {story{completes, decides}, false},
		"a restart":                     {story{answers}, true},
		"a restart by an older version": {story{answers, upgrades}, true},
		"a restart, and then none":      {story{answers, rotates, completes, decides}, true},
		"no time for a history":         {story{answers, func(w *world) { w.settings.HistoryTTL = 0 }}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := tc.story.play(t)
			end := w.status.CompletedAt.Add(30 * 24 * time.Hour)
			w.now = end.Add(-time.Second)
			if step := w.decide(); step.Delete == tc.stays || tc.stays && !step.RecheckAt.Equal(end) {
				t.Errorf("just before 30 days: delete %t, next look at %s", step.Delete, step.RecheckAt)
			}
			if w.now = end; !w.decide().Delete {
				t.Error("the request stays beyond 30 days")
			}
		})
	}
}

// The alert about a failure must not last as long as the history.
func TestAFailureThatNeedsNobodyStaysOnlyInTheHistory(t *testing.T) {
	for reason, mend := range map[string]func(*world){
		v1alpha1.ReasonNotManaged:   func(w *world) { w.facts.Scope = policy.Scope{} },
		v1alpha1.ReasonAlreadyFresh: func(w *world) { resets(w); w.complete() },
	} {
		w := story{kicks, sticks, decides, mend}.play(t)
		w.now = w.now.Add(w.settings.TTL)
		step := w.decide()
		if last := w.status.History[0]; step.Delete || w.reason() != reason || last.Result != v1alpha1.ReasonRolloutFailed || last.Failure == "" {
			t.Errorf("%s: delete %t after %v, with %+v", reason, step.Delete, w.steps, last)
		}
	}
}

func TestScalingToZeroKeepsWhatWasWrongWithARestart(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*v1alpha1.KickRequestStatus)
		failed bool
	}{
		"nothing": {func(*v1alpha1.KickRequestStatus) {}, false},
		"its Pods crashed": {func(status *v1alpha1.KickRequestStatus) {
			status.Conditions[0].Reason = v1alpha1.ReasonPodsCrashing
		}, true},
		"it was stuck while a newer change waited": {func(status *v1alpha1.KickRequestStatus) {
			status.History[0].Result = v1alpha1.ReasonRolloutDeadlineExceeded
		}, true},
	} {
		w := newWorld(t)
		w.kick()
		w.decide()
		tc.before(&w.status)
		w.complete()
		w.pods = nil
		w.decide()
		if last := w.status.History[0]; last.Result != v1alpha1.ReasonSucceeded || (last.Failure != "") != tc.failed {
			t.Errorf("%s: %+v", name, last)
		}
	}
}
