package request_test

import (
	"testing"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/request"
)

// The source changes at second 60, and the only container is not running.
func TestARequestWaitsForAContainerThatMayStartOnOldFiles(t *testing.T) {
	for name, tc := range map[string]struct {
		channel             deps.Channel
		accepted, refreshed float64
		want                string
	}{
		"the volume is older than the change": {deps.Volume, 1, 0, "WaitingForRollout/RolloutInProgress"},
		"the Pod is newer than the change":    {deps.Volume, 61, 0, "NoLongerRequired/AlreadyFresh"},
		"the files were refreshed since":      {deps.Volume, 1, 61, "NoLongerRequired/AlreadyFresh"},
		"the container reads its environment": {deps.Environment, 1, 0, "NoLongerRequired/AlreadyFresh"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.facts.Evidence.Rollout.Manual = true
			w.references[0].Readers[0].Channel = tc.channel
			waiting := []freshness.Container{{Name: "app", FilesAsOf: at(tc.refreshed)}}
			w.pods = []freshness.Pod{{StartedAt: at(tc.accepted), Waiting: waiting}}
			w.decide()
			w.expect(tc.want)

			facts, waits := w.facts, !w.status.Phase.Terminal()
			facts.Evidence.Pods, facts.Evidence.PodsRead = w.readPods(), true
			if warranted, _ := request.Warranted(facts); warranted != waits {
				t.Errorf("a deleted request is made again: %v, want %v", warranted, waits)
			}
			if shown := request.Explain(w.status, facts, w.settings, w.now).Undecided; (len(shown) > 0) != waits {
				t.Errorf("the explanation shows %d undecided Pods", len(shown))
			}
		})
	}
}

// The workload was recreated around its Pods after the change. A new leader takes the age of the workload for the age of the Pods.
func TestANewLeaderDoesNotForgetPodsThatAreOlderThanTheirWorkload(t *testing.T) {
	for name, unread := range map[string][]string{"while a source is read": {"the Secret db"}, "before the stamp is written": nil} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.facts.Unread = unread
			w.decide()
			w.facts.Unread, w.facts.Evidence.NoneOlder = nil, at(61)
			w.kick()
		})
	}
}
