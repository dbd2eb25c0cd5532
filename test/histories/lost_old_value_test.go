package histories

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The first attempt leaves the old password in a URI. The retry has lost the old value, and takes the Secret's password instead.
func TestTheScanOfARetryRefusesTheNewPasswordAsTheOldValue(t *testing.T) {
	for name, beforeRetry := range map[string]func(*kickCluster){
		"the same version": func(*kickCluster) {},
		"a new annotation": func(c *kickCluster) { c.annotate(db, false) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			storeInBothKeys := func(password string) { s.c.write(db, map[string]string{passwordKey: password, "b": uriWith(password)}) }
			storeInBothKeys(contentMark + "-1")
			s.startLeader()
			s.c.advance(time.Hour)
			g := s.scanBeforeRotation()
			g.storeValue("2")
			s.expectNoRevocation(g, "the key b")

			beforeRetry(s.c)
			s.c.advance(time.Minute)
			if err := g.scanAgainFor(g.newValue); !strings.Contains(fmt.Sprint(err), "the value with which this rotation began") {
				t.Fatalf("the scan for the new password ends with %v", err)
			}

			if err := g.scanAgainFor(g.oldValue); err != nil {
				t.Fatalf("the scan for the old password ends with %v", err)
			}
			storeInBothKeys(g.newValue)
			s.expectRevocation(g)
		})
	}
}
