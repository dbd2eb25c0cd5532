package request_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// syncer returns a function that writes contents to the synced Secret db, a minute apart.
func (r *simulation) syncer() func(contents string) {
	var record *sourcerecord.Record
	return func(contents string) {
		for _, content := range []byte(contents) {
			next, _ := sourcerecord.Observe(record, sourcerecord.SourceState{LastWrite: r.now.Add(-1), Fingerprint: []byte{content}}, r.now)
			record = &next
			r.facts.Changes[db] = record.ChangedAt
			r.facts.Reverts = nil
			r.facts.SameContentPeriods = map[sourceref.Source][]sourcerecord.Span{db: record.SameContentPeriods(sourceref.Reference{AllKeys: true})}
			if revert, reverted := record.Revert(); reverted {
				r.facts.Reverts = map[sourceref.Source]sourcerecord.Revert{db: revert}
			}
			r.play(60, r.runContainers)
		}
	}
}

func (r *simulation) runContainers() {
	for i := range r.pods {
		r.pods[i].Starts = freshness.ContainerStarts{"app": {First: r.pods[i].ScheduledAt, Current: r.pods[i].ScheduledAt}}
	}
}

func TestASyncedSecretThatAlternatesRestartsNothingAndWarns(t *testing.T) {
	for last, restarts := range map[string]int{"B": 0, "BA": 1} {
		r := newSimulation(t, 3)
		sync := r.syncer()
		sync("ABAB")
		r.startPods(r.now.Sub(noon).Seconds() - 10) // A Pod is replaced in the second time of B.
		before := len(r.restarts)
		r.steps = nil
		sync("ABABABABA" + last)
		for _, step := range r.steps {
			if step != "WaitingForGate/"+v1alpha1.ReasonPodsDisagree {
				t.Fatalf("%s while the Secret alternates", step)
			}
		}
		r.play(330, r.runContainers)
		if len(r.restarts)-before != restarts || !r.status.Phase.Terminal() {
			t.Errorf("ending with %s: restarts at %v, and then %s", last, r.restarts, r.reason())
		}
	}
}

func TestPodsFromBeforeTheNewerContentRestartAlthoughTheSecretAlternates(t *testing.T) {
	r := newSimulation(t, 3)
	sync := r.syncer()
	effective := r.facts.Policy
	sync("A")
	before := len(r.restarts)
	r.manage(true)
	sync("BABABA")
	r.facts.Policy = effective
	if sync("BABAB"); len(r.restarts) != before+1 {
		t.Errorf("restarts at %v", r.restarts)
	}
}
