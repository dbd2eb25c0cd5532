package canary

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

func TestAProceedSkipsOnlyTheUnstartedCanaryAndTheChangeThatItNames(t *testing.T) {
	named := Peer{UID: "1", State: Blocked, UntriedAt: minute(1), AwaitedFor: Change{Source: bundle}}
	proceed := &v1alpha1.Proceed{Stamp: idOfWaits([]Peer{named})}
	for name, tc := range map[string]struct {
		edit func(*Peer)
		want int
	}{
		"the same wait":     {func(*Peer) {}, 1},
		"a later change":    {func(p *Peer) { p.UntriedAt = minute(2) }, 0},
		"another source":    {func(p *Peer) { p.AwaitedFor.Source.Name = "other" }, 0},
		"another canary":    {func(p *Peer) { p.UID = "2" }, 0},
		"another namespace": {func(p *Peer) { p.Namespace = "staging" }, 0},
	} {
		peer := named
		tc.edit(&peer)
		assignment := Assignment{WaitsFor: []Peer{peer}}
		if got := assignment.SkippedBy(proceed, Input{}); len(got) != tc.want {
			t.Errorf("%s: skips %d canaries, want %d", name, len(got), tc.want)
		}
	}
}

func TestTheIDOfManyUnstartedWaitsIsAValidStamp(t *testing.T) {
	var assignment Assignment
	for i := range 20 {
		assignment.WaitsFor = append(assignment.WaitsFor, Peer{State: Blocked, UntriedAt: minute(i)})
	}
	if proceed := (v1alpha1.Proceed{Stamp: assignment.Trial()}); len(proceed.Stamp) > 64 || !proceed.NamesTrial() {
		t.Errorf("the ID is %q", proceed.Stamp)
	}
}

func TestASkippedTrialCoversNoEarlierChange(t *testing.T) {
	trials := Trials{{Stamp: SkippedStamp, Change: v1alpha1.SourceChange{ChangedAt: metav1.NewMicroTime(minute(2))}}}
	for change, want := range map[int]int{1: 0, 2: 1, 3: 0} {
		if got := trials.about(ID{}, minute(change)); len(got) != want {
			t.Errorf("the change of minute %d has %d trials, want %d", change, len(got), want)
		}
	}
}

// An ID that changed with each reconcile would make KICK write the follower's status without end.
func TestACanaryThatOnlyExpectsARotationCannotBeSkippedYet(t *testing.T) {
	for _, expected := range []bool{false, true} {
		paused := &Consumer{ChangeExpected: expected, Rollout: rollout.State{Replicas: 1, Paused: true}, Request: &v1alpha1.KickRequest{}}
		peer := ofFollower.peerOf(candidate{Consumer: paused, changedAt: minute(2)}, bundle, Input{Available: true})
		if peer.Unstarted() == expected {
			t.Errorf("expected %t: %+v", expected, peer)
		}
	}
}
