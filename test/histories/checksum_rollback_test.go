package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// applyWithChecksum writes the Secret and then the Pod template, as Helm does. The image stands for the checksum annotation.
func (s *scenario) applyWithChecksum(value string, template simulator.TemplateID) {
	s.rotate(value)
	s.c.Advance(10 * time.Millisecond)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Image = template.Image })
	s.c.Advance(time.Hour + 490*time.Millisecond) // This ends at a whole second.
}

// A rollback reuses a revision, so nothing in the cluster shows that a Pod from the second of the change came after the change.
func TestARollbackWithAChecksumCostsARestartIfAPodSharesItsSecond(t *testing.T) {
	for name, tc := range map[string]struct {
		schedule time.Duration
		labels   map[string]string
		restarts int
	}{
		"the same second":   {schedule: simulator.FastTiming.Schedule, restarts: 1},
		"the next second":   {schedule: time.Second},
		"an ignored source": {schedule: simulator.FastTiming.Schedule, labels: map[string]string{"kick.dev/ignore": "true"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
				p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: simulator.DefaultQuiet}
				p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
			})
			s.w.Timing.Schedule = tc.schedule
			s.c.Relabel(simulator.DB, tc.labels)
			s.startLeader()
			s.c.Advance(time.Hour)
			installed := s.w.Spec.ID
			s.applyWithChecksum("2", simulator.TemplateID{Image: installed.Image + 1})
			s.expectRestarts(0)
			s.applyWithChecksum("1", installed)
			s.expectRestarts(tc.restarts)
			s.expectFresh()
		})
	}
}
