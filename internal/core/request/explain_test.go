package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestExplainAsksTheGateAboutARestartOverAStuckRollout(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.facts.Rollout = rollout.State{Message: "stuck"}
	f.decide()
	f.advance(10)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.facts.Missing = []string{"Secret mail"}
	f.advance(f.facts.Policy.RolloutDeadline().Seconds() + 1)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForGate/MissingSource")

	facts := f.gathered()
	for _, check := range request.Explain(&f.status, facts, f.settings, f.now).Gate {
		missingSource := check.Block != nil && check.Block.Reason == v1alpha1.ReasonMissingSource
		if check.Name == gate.CheckMissingSources && !missingSource {
			t.Errorf("the check is shown as %+v", check.Block)
		}
	}
}

// No restart can help Pods that have yet to be scheduled, since they will read the newest content.
func TestAStuckRolloutWhosePodsLackNoChangeIsNotRestarted(t *testing.T) {
	f := newFixture(t)
	f.kick()
	f.decide()
	f.pods = []freshness.Pod{{CreatedAt: f.now}}
	f.advance(600)
	f.facts.Changes = freshness.Changes{db: f.now}
	f.advance(400)
	f.decide()
	f.advance(600)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
}
