package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// syncer returns a function that writes contents to the synced Secret db, a minute apart.
func (s *simulation) syncer() func(contents string) {
	var record *sourcerecord.Record
	return func(contents string) {
		for _, content := range []byte(contents) {
			next, _ := sourcerecord.Observe(record, sourcerecord.SourceState{LastWrite: s.now.Add(-1), Fingerprint: []byte{content}}, s.now)
			record = &next
			s.facts.Changes[db] = record.ChangedAt
			s.facts.Reverts = nil
			s.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: record.SameContentPeriods(sourceref.Reference{AllKeys: true})}
			if revert, reverted := record.Revert(); reverted {
				s.facts.Reverts = map[sourceref.Source]sourcerecord.Revert{db: revert}
			}
			s.play(60, s.runContainers)
		}
	}
}

func (s *simulation) runContainers() {
	for i := range s.pods {
		s.pods[i].Starts = freshness.ContainerStarts{"app": {First: s.pods[i].ScheduledAt, Current: s.pods[i].ScheduledAt}}
	}
}

func TestASyncedSecretThatAlternatesRestartsNothingAndWarns(t *testing.T) {
	for last, restarts := range map[string]int{"B": 0, "BA": 1} {
		s := newSimulation(t, 3)
		sync := s.syncer()
		sync("ABAB")
		s.startPods(s.now.Sub(noon).Seconds() - 10) // A Pod is replaced in the second period of B.
		before := len(s.restarts)
		s.steps = nil
		sync("ABABABABA" + last)
		for _, step := range s.steps {
			if step != "WaitingForGate/"+v1alpha1.ReasonPodsDisagree {
				t.Fatalf("%s while the Secret alternates", step)
			}
		}
		s.play(330, s.runContainers)
		if len(s.restarts)-before != restarts || !s.status.Phase.Terminal() {
			t.Errorf("ending with %s: restarts at %v, and then %s", last, s.restarts, s.reason())
		}
	}
}

func TestPodsFromBeforeTheNewerContentRestartAlthoughTheSecretAlternates(t *testing.T) {
	s := newSimulation(t, 3)
	sync := s.syncer()
	effective := s.facts.Policy
	sync("A")
	before := len(s.restarts)
	s.manage(true)
	sync("BABABA")
	s.facts.Policy = effective
	if sync("BABAB"); len(s.restarts) != before+1 {
		t.Errorf("restarts at %v", s.restarts)
	}
}
