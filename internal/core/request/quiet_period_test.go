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
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	cfg := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}
	f.references = append(f.references, sourceref.Reference{Source: cfg, Readers: []sourceref.Reader{{Container: "app"}}})
	if step := f.decide(); !step.RecheckAt.Equal(at(65)) {
		t.Errorf("recheck at %s, want %s", step.RecheckAt, at(65))
	}
	f.now = at(64)
	f.facts.Changes[cfg] = at(63)
	f.decide()
	f.now = at(68)
	f.kick()
	if got := len(f.status.Causes); got != 2 {
		t.Errorf("%d causes, want both", got)
	}
	f.advance(5)
	f.complete()
	f.decide()
	f.expect("WaitingForGate/QuietPeriod", "WaitingForGate/QuietPeriod", "Executing/Stamping", "Succeeded/Succeeded")
}

func TestAConstantlyChangingSourceStillCausesARestart(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	for f.now.Before(at(61 + 60)) {
		f.facts.Changes[db] = f.now
		if step := f.decide(); step.Stamp != "" {
			t.Fatalf("stamped at %s", f.now)
		}
		f.advance(1)
	}
	f.facts.Changes[db] = f.now
	f.kick()
}

func TestANativeRolloutDuringTheQuietPeriodIsEnough(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	f.decide()
	f.advance(2)
	f.complete()
	f.revision = rollout.Revision{Name: "web-2", CreatedAt: at(62)}
	f.advance(5)
	f.decide()
	f.expect("WaitingForGate/QuietPeriod", "NoLongerRequired/AlreadyFresh")
}

func TestAChangeThatNeededNoRestartAtFirstStillHasItsQuietPeriod(t *testing.T) {
	f := newFixture(t)
	f.manage(false, withQuietPeriod())
	f.pods = nil
	f.decide()

	// The workload gets Pods and one more source, and the Pods start too early to prove anything.
	cfg := sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "cfg"}
	f.references = append(f.references, sourceref.Reference{Source: cfg, Readers: []sourceref.Reader{{Container: "app"}}})
	f.facts.Changes[cfg] = at(10)
	f.facts.Rollout = rollout.State{Message: "rolling"}
	f.decide()
	f.facts.Rollout = rollout.State{Complete: true}
	f.startPods(59)
	f.advance(1)
	f.decide()
	f.now = at(65)
	f.kick()
	f.expect("NoLongerRequired/AlreadyFresh", "WaitingForRollout/RolloutInProgress", "WaitingForGate/QuietPeriod", "Executing/Stamping")
}
