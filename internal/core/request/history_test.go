package request_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/report"
)

// scenario is a sequence of things that happen to a world.
type scenario []func(*fixture)

// play lets the steps happen, five seconds apart.
func (s scenario) play(t *testing.T) *fixture {
	t.Helper()
	w := newFixture(t)
	w.settings.HistoryTTL = history.DefaultTTL
	for _, step := range s {
		step(w)
		w.advance(5)
	}
	return w
}

var (
	kicks               = (*fixture).kick
	reconcilesUntilDone = (*fixture).reconcileUntilDone
	completes           = (*fixture).complete
)

func decides(w *fixture)   { w.decide() }
func crashes(w *fixture)   { w.facts.IssuedStamp = "" }
func rotates(w *fixture)   { w.facts.Changes = freshness.Changes{db: w.now} }
func freezes(w *fixture)   { w.manageBy(frozen()) }
func unfreezes(w *fixture) { w.manage(false) }
func getsStuck(w *fixture) { w.facts.Rollout.Failed = true }

func overrides(w *fixture) {
	w.requestManualRestart("alice", true)
	w.facts.Manual.Reason = "leak"
}

func resets(w *fixture) {
	w.facts.Stamp = ""
	w.revision = rollout.Revision{Name: "web-1", CreatedAt: at(0)}
	w.facts.Rollout = rollout.State{Complete: true}
	w.decide()
	w.advance(10)
}

// upgrades leaves the status as a version without a history wrote it.
func upgrades(w *fixture) {
	w.status.History = nil
	w.status.Waited = nil
	if current := w.status.CurrentRollout; current != nil {
		current.Draft = nil
	}
}

func TestTheHistoryHasEachRestartOnce(t *testing.T) {
	const good, failed = "Succeeded: a change to Secret/db", "RolloutFailed: a change to Secret/db"
	for name, tc := range map[string]struct {
		story scenario
		want  []string
	}{
		"decided only":                {scenario{decides}, nil},
		"decided, and then held back": {scenario{decides, freezes, decides}, nil},
		"preempted":                   {scenario{decides, (*fixture).restartWithKubectl, completes, reconcilesUntilDone}, nil},
		"under way":                   {scenario{kicks, decides}, []string{": a change to Secret/db"}},
		"complete":                    {scenario{reconcilesUntilDone}, []string{good}},
		"a crash after each step":     {scenario{decides, crashes, kicks, crashes, decides, crashes, completes, reconcilesUntilDone}, []string{good}},
		"a change during the rollout": {scenario{kicks, completes, crashes, rotates, reconcilesUntilDone}, []string{good, good}},
		"failed":                      {scenario{kicks, getsStuck, decides}, []string{failed}},
		"failed, and complete later":  {scenario{kicks, getsStuck, decides, completes, decides}, []string{good}},
		"failed, and cured":           {scenario{kicks, getsStuck, decides, rotates, reconcilesUntilDone}, []string{good, failed}},
		"cured before it failed":      {scenario{kicks, rotates, getsStuck, reconcilesUntilDone}, []string{good, failed}},
		"a stamp written again":       {scenario{kicks, resets, reconcilesUntilDone}, []string{good}},
		"a stamp removed in a freeze": {scenario{kicks, freezes, resets, decides}, []string{"StampRemoved: a change to Secret/db"}},
		"written again after that":    {scenario{kicks, freezes, resets, decides, unfreezes, reconcilesUntilDone}, []string{good}},
		"restarted over":              {scenario{kicks, decides, (*fixture).restartWithKubectl, completes, reconcilesUntilDone}, []string{"Superseded: a change to Secret/db"}},
		"two waits, and none for the next restart": {
			scenario{freezes, decides, unfreezes, func(w *fixture) { w.limitReached = "full"; w.decide(); w.limitReached = "" }, reconcilesUntilDone, rotates, reconcilesUntilDone},
			[]string{good, good + "; waited 15s (OutsideSchedule, ConcurrencyLimit)"},
		},
		"a wait that needed no restart": {scenario{freezes, decides, completes, decides, unfreezes, rotates, reconcilesUntilDone}, []string{good}},
		"a refused stamp": {scenario{func(w *fixture) {
			w.facts.Denial = assess.Denial{Stamp: w.decide().Stamp, Until: w.now.Add(time.Minute)}
		}, reconcilesUntilDone}, []string{good + "; waited 55s (RestartDenied)"}},
		"an override whose wish is gone": {
			scenario{freezes, decides, overrides, kicks, func(w *fixture) { w.facts.Manual = nil }, completes, decides},
			[]string{`Succeeded: a request by alice and a change to Secret/db; waited 10s (OutsideSchedule); with override; reason: "leak"`},
		},
		"an ignored override, and a later change": {
			scenario{func(w *fixture) { w.settings.OverrideUnchecked = true }, overrides, reconcilesUntilDone, rotates, reconcilesUntilDone},
			[]string{good, `Succeeded: a request by alice and a change to Secret/db; reason: "leak"`},
		},
		"many sources": {scenario{func(w *fixture) {
			for i := range 20 {
				source := sourceref.Source{Kind: v1alpha1.Secret, Name: fmt.Sprint(i)}
				w.references = append(w.references, sourceref.Reference{Source: source, Readers: w.references[0].Readers})
				w.facts.Changes[source] = at(float64(50 - i))
			}
		}, reconcilesUntilDone}, []string{good + ", Secret/0, Secret/1, Secret/2 and 17 more"}},
		"an upgrade during a wait":    {scenario{freezes, decides, upgrades, unfreezes, reconcilesUntilDone}, []string{good + "; waited 15s (OutsideSchedule)"}},
		"an upgrade before the stamp": {scenario{decides, upgrades, reconcilesUntilDone}, []string{good}},
		"an upgrade during a rollout": {scenario{kicks, upgrades, completes, reconcilesUntilDone}, []string{good}},
		"an upgrade writes nothing":   {scenario{reconcilesUntilDone, upgrades, reconcilesUntilDone}, nil},
		"an upgrade after a failure":  {scenario{kicks, getsStuck, decides, upgrades, rotates, reconcilesUntilDone}, []string{good, failed}},
	} {
		t.Run(name, func(t *testing.T) {
			w := tc.story.play(t)
			var got []string
			for _, record := range w.status.History {
				got = append(got, record.Result+": "+report.DescribeRestart(&record))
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
	var twelve scenario
	for range 12 {
		twelve = append(twelve, reconcilesUntilDone, rotates)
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
		story scenario
		stays bool
	}{
		"no restart":                    {scenario{completes, decides}, false},
		"a restart":                     {scenario{reconcilesUntilDone}, true},
		"a restart by an older version": {scenario{reconcilesUntilDone, upgrades}, true},
		"a restart, and then none":      {scenario{reconcilesUntilDone, rotates, completes, decides}, true},
		"no time for a history":         {scenario{reconcilesUntilDone, func(w *fixture) { w.settings.HistoryTTL = 0 }}, false},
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
func TestAnObsoleteFailureStaysOnlyInTheHistory(t *testing.T) {
	for reason, mend := range map[string]func(*fixture){
		v1alpha1.ReasonNotManaged:   func(w *fixture) { w.facts.Policy = policy.Effective{} },
		v1alpha1.ReasonAlreadyFresh: func(w *fixture) { resets(w); w.complete() },
	} {
		w := scenario{kicks, getsStuck, decides, mend}.play(t)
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
		w := newFixture(t)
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
