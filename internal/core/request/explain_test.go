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
	w := newFixture(t)
	w.kick()
	w.facts.Rollout = rollout.State{Message: "stuck"}
	w.decide()
	w.advance(10)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.facts.Missing = []string{"Secret mail"}
	w.advance(w.facts.Policy.RolloutDeadline().Seconds() + 1)
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "WaitingForGate/MissingSource")

	facts := w.gathered()
	for _, link := range request.Explain(&w.status, facts, w.settings, w.now).Gate {
		if link.Name == gate.CheckMissingSources && (link.Block == nil || link.Block.Reason != v1alpha1.ReasonMissingSource) {
			t.Errorf("the link is shown as %+v", link.Block)
		}
	}
}

// No restart can help Pods that have yet to be scheduled, since they will read the newest content.
func TestAStuckRolloutWhosePodsLackNoChangeIsNotRestarted(t *testing.T) {
	w := newFixture(t)
	w.kick()
	w.decide()
	w.pods = []freshness.Pod{{CreatedAt: w.now}}
	w.advance(600)
	w.facts.Changes = freshness.Changes{db: w.now}
	w.advance(400)
	w.decide()
	w.advance(600)
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Executing/RollingOut", "Failed/RolloutDeadlineExceeded")
}
