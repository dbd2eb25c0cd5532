package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestAWaitingChangeOfASecretSurvivesATimeWithoutSecrets(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
		s.startLeader()
		s.c.advance(time.Minute)
		s.rotate("2")
		s.c.advance(time.Minute)
		s.expectPhase(v1alpha1.PhaseWaitingForGate)

		s.c.followSecrets(false)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
		s.c.advance(time.Minute)
		if reason := reasonOf(&s.c.objects.request(s.w.key).Status); reason != v1alpha1.ReasonSecretsNotFollowed {
			s.Errorf("the request ends in %s", reason)
		}
		s.c.advance(48 * time.Hour) // The request expires.
		s.expectRestarts(0)
		if s.c.records().Get(sourceKey(db)) == nil {
			s.Error("the record of the Secret is gone")
		}

		s.c.followSecrets(true)
		s.c.advance(time.Hour)
		s.expectRestarts(1)
		s.expectFresh()
	})
}
