package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/schedule"
)

// UsePolicies gives the drawing what requests do not record, from the policies of a namespace: the time zone of the windows, and the soak
// time of canaries. A request does not name its policies, so a value is used only if the policies agree on it.
func (t *Timeline) UsePolicies(namespace string, policies []policy.Policy) {
	var (
		windows []schedule.Window
		soaks   []time.Duration
	)
	for i := range policies {
		windows = append(windows, policies[i].Schedule.Windows()...)
		if policies[i].Canaries > 0 {
			soaks = append(soaks, policies[i].CanarySoak)
		}
	}
	windows = slices.CompactFunc(windows, func(a, b schedule.Window) bool { return a.Zone().String() == b.Zone().String() })
	otherNamespaces := slices.ContainsFunc(t.Lanes, func(l Lane) bool { return l.Namespace != namespace })
	if len(windows) == 1 && !otherNamespaces {
		t.zone = windows[0].Zone()
	}
	soaks = slices.Compact(soaks)
	for i := range t.Lanes {
		if len(soaks) == 1 && t.Lanes[i].Namespace == namespace {
			t.Lanes[i].soak = soaks[0]
		}
	}
}

// location is the time zone of the drawing and the page.
func (t Timeline) location() *time.Location { return cmp.Or(t.zone, time.UTC) }

// soakStart returns when the soak began that completed a canary's rollout, and false if the item did not end with a known soak.
func (l Lane) soakStart(item Item) (time.Time, bool) {
	if !item.passedAsCanary || l.soak == 0 || item.To.Sub(item.From) < l.soak {
		return time.Time{}, false
	}
	return item.To.Add(-l.soak), true
}
