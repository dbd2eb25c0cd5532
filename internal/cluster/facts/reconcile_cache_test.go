package facts

import (
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestARestartWaitsOnlyForTheFirstUnreadVersion(t *testing.T) {
	type check struct {
		current, recorded string
		after             time.Duration
		waits             bool
	}
	for name, checks := range map[string][]check{
		"of a source that is read":                   {{"1", "1", 0, false}},
		"until it is read":                           {{"2", "1", 0, true}, {"2", "1", 0, true}, {"2", "2", 0, false}},
		"and not for what is written meanwhile":      {{"9", "1", 0, true}, {"11", "8", 0, true}, {"12", "10", 0, false}, {"15", "10", 0, false}},
		"and for the next one, once all was read":    {{"2", "1", 0, true}, {"2", "2", 0, false}, {"3", "2", 0, true}},
		"and for the next one, a while later":        {{"2", "1", 0, true}, {"4", "3", 0, false}, {"6", "5", time.Minute, true}},
		"whatever versions look like somewhere else": {{"b", "a", 0, true}, {"c", "b", 0, true}, {"c", "c", 0, false}},
	} {
		t.Run(name, func(t *testing.T) {
			clock := clocktesting.NewFakeClock(time.Now())
			var cache ReconcileCache
			db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
			for i, check := range checks {
				clock.Step(check.after)
				if got := cache.awaitsRead(source.Key{Source: db}, check.current, check.recorded, clock.Now()); got != check.waits {
					t.Errorf("check %d: it waits: %t", i+1, got)
				}
			}
			if !cache.awaitsRead(source.Key{Namespace: "other", Source: db}, "100", "99", clock.Now()) {
				t.Error("the restart does not wait for another source")
			}
		})
	}
}
