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
	type look struct {
		shown, recorded string
		after           time.Duration
		waits           bool
	}
	for name, looks := range map[string][]look{
		"of a source that is read":                   {{"1", "1", 0, false}},
		"until it is read":                           {{"2", "1", 0, true}, {"2", "1", 0, true}, {"2", "2", 0, false}},
		"and not for what is written meanwhile":      {{"9", "1", 0, true}, {"11", "8", 0, true}, {"12", "10", 0, false}, {"15", "10", 0, false}},
		"and for the next one, once all was read":    {{"2", "1", 0, true}, {"2", "2", 0, false}, {"3", "2", 0, true}},
		"and for the next one, a while later":        {{"2", "1", 0, true}, {"4", "3", 0, false}, {"6", "5", time.Minute, true}},
		"whatever versions look like somewhere else": {{"b", "a", 0, true}, {"c", "b", 0, true}, {"c", "c", 0, false}},
	} {
		t.Run(name, func(t *testing.T) {
			clock := clocktesting.NewFakeClock(time.Now())
			var notes ReconcileCache
			db := sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}
			for i, look := range looks {
				clock.Step(look.after)
				if got := notes.awaitsRead(source.Key{Source: db}, look.shown, look.recorded, clock.Now()); got != look.waits {
					t.Errorf("look %d: it waits: %t", i+1, got)
				}
			}
			if !notes.awaitsRead(source.Key{Namespace: "other", Source: db}, "100", "99", clock.Now()) {
				t.Error("the restart does not wait for another source")
			}
		})
	}
}
