package request_test

import "testing"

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
