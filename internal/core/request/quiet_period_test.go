package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func withQuietPeriod() v1alpha1.Restart {
	return v1alpha1.Restart{
		QuietPeriod: &v1alpha1.Duration{Duration: 5 * time.Second}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
	}
}

func TestChangesThatComeTogetherLeadToOneRestart(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	cfg := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}
	w.references = append(w.references, sourceref.Reference{Source: cfg, Readers: []sourceref.Reader{{Container: "app"}}})
	if step := w.decide(); !step.RecheckAt.Equal(at(65)) {
		t.Errorf("recheck at %s, want %s", step.RecheckAt, at(65))
	}
	w.now = at(64)
	w.facts.Changes[cfg] = at(63)
	w.decide()
	w.now = at(68)
	w.kick()
	if got := len(w.status.Causes); got != 2 {
		t.Errorf("%d causes, want both", got)
	}
	w.advance(5)
	w.complete()
	w.decide()
	w.expect("WaitingForGate/QuietPeriod", "WaitingForGate/QuietPeriod", "Executing/Stamping", "Succeeded/Succeeded")
}

func TestAConstantlyChangingSourceStillCausesARestart(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	for w.now.Before(at(61 + 60)) {
		w.facts.Changes[db] = w.now
		if step := w.decide(); step.Stamp != "" {
			t.Fatalf("stamped at %s", w.now)
		}
		w.advance(1)
	}
	w.facts.Changes[db] = w.now
	w.kick()
}

func TestANativeRolloutDuringTheQuietPeriodIsEnough(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	w.decide()
	w.advance(2)
	w.complete()
	w.revision = rollout.Revision{Name: "web-2", CreatedAt: at(62)}
	w.advance(5)
	w.decide()
	w.expect("WaitingForGate/QuietPeriod", "NoLongerRequired/AlreadyFresh")
}

func TestAChangeThatNeededNoRestartAtFirstStillHasItsQuietPeriod(t *testing.T) {
	w := newFixture(t)
	w.manage(false, withQuietPeriod())
	w.pods = nil
	w.decide()

	// The workload gets Pods and one more source, and the Pods start too early to prove anything.
	cfg := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}
	w.references = append(w.references, sourceref.Reference{Source: cfg, Readers: []sourceref.Reader{{Container: "app"}}})
	w.facts.Changes[cfg] = at(10)
	w.facts.Rollout = rollout.State{Message: "rolling"}
	w.decide()
	w.facts.Rollout = rollout.State{Complete: true}
	w.startPods(59)
	w.advance(1)
	w.decide()
	w.now = at(65)
	w.kick()
	w.expect("NoLongerRequired/AlreadyFresh", "WaitingForRollout/RolloutInProgress", "WaitingForGate/QuietPeriod", "Executing/Stamping")
}
