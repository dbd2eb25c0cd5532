package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Emptying a Secret updates no timestamp, so only the request knows of that change once the ledger is lost.
func TestAnEmptiedSecretOutlastsTheLossOfTheLedger(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.advance(time.Minute)
		s.c.write(db, map[string]string{})
		s.c.advance(time.Minute)
		s.c.managers[0].stop()
		s.c.loseLedger()
		s.startLeader()
		s.c.advance(time.Hour)
		if reason := reasonOf(&s.c.objects.request(s.w.key).Status); reason != v1alpha1.ReasonMissingSource {
			s.Errorf("the request is %s\n%s", reason, s.oracle.recentLog())
		}
		s.expectRestarts(0)

		s.rotate("2")
		s.c.advance(time.Hour)
		s.expectRestarts(1)
		s.expectFresh()
	})
}

func TestARollbackToARevisionFromTheSecondOfAChangeIsRestarted(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 1 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
	s.startLeader()
	s.c.advance(time.Minute)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.image++ })
	s.c.advance(990 * time.Millisecond)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	for _, broken := range []bool{true, false} {
		s.c.advance(time.Minute)
		s.w.updateSpec(func(spec *workloadSpec) { spec.id.imageMissing = broken })
	}
	s.c.advance(time.Minute)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAPodThatIsReplacedDuringTheQuietPeriodNeedsNoRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 1 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
	})
	s.c.startManager(2*time.Second, 0)
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(3600 * time.Millisecond) // The watch shows the new Pod only after the quiet period.
	s.w.deletePod(s.w.live()[0])
	s.w.resync()
	s.c.advance(time.Hour)
	s.expectRestarts(0)
	s.expectFresh()
}
