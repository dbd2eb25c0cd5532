package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func TestAWaitingChangeOfASecretSurvivesATimeWithoutSecrets(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
		s.startLeader()
		s.c.Advance(time.Minute)
		s.rotate("2")
		s.c.Advance(time.Minute)
		s.expectPhase(v1alpha1.PhaseWaitingForGate)

		s.c.FollowSecrets(false)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
		s.c.Advance(time.Minute)
		if reason := simulator.ReasonOf(&s.c.Objects.Request(s.w.Key).Status); reason != v1alpha1.ReasonSecretsNotFollowed {
			s.Errorf("the request ends in %s", reason)
		}
		s.c.Advance(48 * time.Hour) // The request expires.
		s.expectRestarts(0)
		if s.c.Records().Get(runner.SourceKey(simulator.DB)) == nil {
			s.Error("the record of the Secret is gone")
		}

		s.c.FollowSecrets(true)
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		s.expectFresh()
	})
}
