package histories

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// The first attempt leaves the old password in a URI. The retry has lost the old value, and takes the Secret's password instead.
func TestTheScanOfARetryRefusesTheNewPasswordAsTheOldValue(t *testing.T) {
	for name, beforeRetry := range map[string]func(*runner.Cluster){
		"the same version": func(*runner.Cluster) {},
		"a new annotation": func(c *runner.Cluster) { c.Annotate(simulator.DB, false) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			storeInBothKeys := func(password string) {
				s.c.Write(simulator.DB, map[string]string{runner.PasswordKey: password, "b": runner.URIWith(password)})
			}
			storeInBothKeys(simulator.ContentMark + "-1")
			s.startLeader()
			s.c.Advance(time.Hour)
			g := s.scanBeforeRotation()
			g.StoreValue("2")
			s.expectNoRevocation(g, "the key b")

			beforeRetry(s.c)
			s.c.Advance(time.Minute)
			if err := g.ScanAgainFor(g.NewValue); !strings.Contains(fmt.Sprint(err), "the value with which this rotation began") {
				t.Fatalf("the scan for the new password ends with %v", err)
			}

			if err := g.ScanAgainFor(g.OldValue); err != nil {
				t.Fatalf("the scan for the old password ends with %v", err)
			}
			storeInBothKeys(g.NewValue)
			s.expectRevocation(g)
		})
	}
}
