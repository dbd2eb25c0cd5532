package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// applyWithChecksum writes the Secret and then the Pod template, as Helm does. The image stands for the checksum annotation.
func (s *scenario) applyWithChecksum(value string, template templateID) {
	s.rotate(value)
	s.c.advance(10 * time.Millisecond)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.image = template.image })
	s.c.advance(time.Hour + 490*time.Millisecond) // This ends at a whole second.
}

// A rollback reuses a revision, so nothing in the cluster shows that a Pod from the second of the change came after the change.
func TestARollbackWithAChecksumCostsARestartIfAPodSharesItsSecond(t *testing.T) {
	for name, tc := range map[string]struct {
		schedule time.Duration
		labels   map[string]string
		restarts int
	}{
		"the same second":   {schedule: fastTiming.schedule, restarts: 1},
		"the next second":   {schedule: time.Second},
		"an ignored source": {schedule: fastTiming.schedule, labels: map[string]string{"kick.dev/ignore": "true"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
				p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: defaultQuiet}
				p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
			})
			s.w.timing.schedule = tc.schedule
			s.c.relabel(db, tc.labels)
			s.startLeader()
			s.c.advance(time.Hour)
			installed := s.w.spec.id
			s.applyWithChecksum("2", templateID{image: installed.image + 1})
			s.expectRestarts(0)
			s.applyWithChecksum("1", installed)
			s.expectRestarts(tc.restarts)
			s.expectFresh()
		})
	}
}
