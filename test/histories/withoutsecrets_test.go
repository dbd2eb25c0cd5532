package histories

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// followSecrets upgrades KICK with another value of followSecrets.
func (c *cluster) followSecrets(follow bool) {
	for _, m := range slices.Clone(c.managers) {
		m.stop()
	}
	c.withoutSecrets = !follow
	c.judge.tell("followSecrets is %t", follow)
	c.judge.scopeChanged()
	c.startManager(0, 0)
}

// hidden reports whether KICK has no permission on a source.
func (c *cluster) hidden(name deps.Source) bool {
	return c.withoutSecrets && name.Kind == v1alpha1.Secret
}

// namesHidden checks that a request that ends well claims nothing for the Secrets that KICK cannot read.
func (j *judge) namesHidden(d *decision) {
	ready := readyOf(&d.Step.Status)
	wanted := slices.ContainsFunc(d.rules, func(p *v1alpha1.KickPolicy) bool { return wants(p, v1alpha1.Secret) })
	if !wanted && ready.Reason == v1alpha1.ReasonSecretsNotFollowed {
		j.fail("no policy of %s follows Secrets, and its request complains of them: %s", d.w.key, ready.Message)
	}
	if !slices.ContainsFunc(d.uses.sources(), j.c.hidden) || !wanted || ready.Reason == v1alpha1.ReasonWithdrawn {
		return
	}
	if ready.Reason == v1alpha1.ReasonAlreadyFresh || !strings.Contains(ready.Message, "cannot verify Secret/") {
		j.fail("%s uses Secrets that KICK cannot read, and ends in %s: %s", d.w.key, ready.Reason, ready.Message)
	}
}

// KICK keeps its promises for ConfigMaps while Secrets are switched off, and catches up with the Secrets afterwards.
func TestRandomHistoriesWithoutSecrets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newMachine(t)
		toggle := func(*rapid.T) func() { return func() { m.c.followSecrets(m.c.withoutSecrets) } }
		actions := append(m.events(), m.wait, m.policy, m.ask, m.declare, m.forgetRequest, toggle)
		for range 40 {
			oneOf(t, "action", actions...)(t)()
			m.c.pass(millis(t, "pause", 0, 7, 450, 1300, 7000, 45000))
			m.judge.report()
		}
		m.settle()
	})
}

func TestAWaitingChangeOfASecretSurvivesATimeWithoutSecrets(t *testing.T) {
	inEveryKind(t, func(s *scene) {
		s.policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
		s.lead()
		s.c.pass(time.Minute)
		s.rotate("2")
		s.c.pass(time.Minute)
		s.expectPhase(v1alpha1.PhaseWaitingForGate)

		s.c.followSecrets(false)
		s.policy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
		s.c.pass(time.Minute)
		if reason := reasonOf(&s.c.objects.request(s.w.key).Status); reason != v1alpha1.ReasonSecretsNotFollowed {
			s.Errorf("the request ends in %s", reason)
		}
		s.c.pass(48 * time.Hour) // The request expires.
		s.expectRestarts(0)
		if s.c.records().Get(sourceKey(db)) == nil {
			s.Error("the record of the Secret is gone")
		}

		s.c.followSecrets(true)
		s.c.pass(time.Hour)
		s.expectRestarts(1)
		s.expectCurrent()
	})
}
