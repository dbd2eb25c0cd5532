package histories

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// followSecrets upgrades KICK with another value of followSecrets.
func (c *cluster) followSecrets(follow bool) {
	for _, m := range slices.Clone(c.managers) {
		m.stop()
	}
	c.withoutSecrets = !follow
	c.oracle.logf("followSecrets is %t", follow)
	c.oracle.scopeChanged()
	c.startManager(0, 0)
}

// forbidden reports whether RBAC denies KICK the read of a source.
func (c *cluster) forbidden(name sourceref.Source) bool {
	return c.withoutSecrets && name.Kind == v1alpha1.Secret
}

// checkForbiddenReported checks that a request that finishes without a failure reports the Secrets that KICK cannot read as not verified.
func (o *oracle) checkForbiddenReported(d *decision) {
	ready := readyOf(&d.Step.Status)
	wanted := slices.ContainsFunc(d.policies, func(p *v1alpha1.KickPolicy) bool { return followsKind(p, v1alpha1.Secret) })
	if !wanted && ready.Reason == v1alpha1.ReasonSecretsNotFollowed {
		o.fail("no policy of %s follows Secrets, and its request complains of them: %s", d.w.key, ready.Message)
	}
	if !slices.ContainsFunc(d.uses.sources(), o.c.forbidden) || !wanted || ready.Reason == v1alpha1.ReasonWithdrawn {
		return
	}
	if ready.Reason == v1alpha1.ReasonAlreadyFresh || !strings.Contains(ready.Message, "cannot verify secret/") {
		o.fail("%s uses Secrets that KICK cannot read, and ends in %s: %s", d.w.key, ready.Reason, ready.Message)
	}
}

// The invariants hold for ConfigMaps while followSecrets is false, and KICK catches up with the Secrets afterwards.
func TestRandomHistoriesWithoutSecrets(t *testing.T) {
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newActor(t)
		toggle := func(*rapid.T) func() { return func() { a.c.followSecrets(a.c.withoutSecrets) } }
		actions := append(a.concurrentActions(), a.wait, a.writePolicy, a.manualRestart, a.setExtraSource, a.deleteRequest, toggle)
		for range 40 {
			oneOf(t, "action", actions...)(t)()
			a.c.advance(millis(t, "pause", 0, 7, 450, 1300, 7000, 45000))
			a.oracle.report()
		}
		a.converge()
		counts.add(a.oracle)
	})
	counts.check(t)
}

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
