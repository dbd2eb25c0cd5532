package telemetry

import (
	"errors"
	"strings"
	"testing"
)

func TestALineHasTheValuesOfItsOwnLogger(t *testing.T) {
	log, output := loggerWith(t.Context(), t)
	web := log.WithValues("workload", "web")
	api := log.WithValues("workload", "api").WithName("ledger")
	web.Info("restarted", "attempt", 1)
	api.Error(errors.New("no role"), "cannot restart")
	for _, want := range []string{
		`"logger":"events","msg":"restarted","controller":"source","workload":"web","attempt":1}`,
		`"logger":"events.ledger","msg":"cannot restart","controller":"source","workload":"api","error":"no role"}`,
	} {
		if !strings.Contains(output.String(), want) {
			t.Errorf("the log lacks %s:\n%s", want, output)
		}
	}
}

// encodingCounter counts how often a logger has encoded it.
type encodingCounter int

func (c *encodingCounter) String() string {
	*c++
	return "counted"
}

func TestValuesAreEncodedOnlyForALineThatIsWritten(t *testing.T) {
	log, _ := loggerWith(t.Context(), t)
	var encoded encodingCounter
	log.WithValues("workload", &encoded).V(1).Info("below the level")
	log.WithValues("workload", &encoded).Info("written")
	if encoded != 1 {
		t.Errorf("the value was encoded %d times, want 1", encoded)
	}
}
