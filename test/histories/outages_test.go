package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

const webIsDown = "deployment/web in namespace shop is down"

// expectOutage checks the commands that report an outage unasked.
func (s *scenario) expectOutage(reported bool) {
	s.Helper()
	phrase := webIsDown
	if !reported {
		phrase = "!" + phrase
	}
	for _, command := range []string{"status", "status -o json", "scan", "explain secret/db"} {
		s.expectOutput(command, phrase)
	}
	s.expectFromWait(runner.WaitForDB, phrase)
	s.expectFromWait(runner.WaitFor(s.w), phrase)
	s.c.Managers[0].Scrape()
	if counted := s.c.Trace.Scrapes[len(s.c.Trace.Scrapes)-1].Down[simulator.Namespace]; (counted == 1) != reported {
		s.Errorf("the gauge counts %d", counted)
	}
}

func TestAFixThatWaitsDoesNotHideTheOutage(t *testing.T) {
	s := recreating(t).withLeader()
	s.expectOutage(false)
	s.rotate("2" + string(simulator.StaysNotReady))
	s.c.Advance(2 * time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.expectOutage(true)
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseFailed)
	s.closeWindow()
	s.fixSecret()
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseWaitingForGate)
	s.expectOutage(true)
	s.expectOutput("explain deployment/web", "State:  "+webIsDown, "To do:  if the waiting change is the fix", "--override")

	s.askForOverride()
	s.c.Advance(5 * time.Minute)
	s.expectOutage(false)
	s.expectOutput("explain deployment/web -o json", `"down": false`)
}

func TestOnlyExplainReportsAnOutageAfterASuccessfulRestart(t *testing.T) {
	s := runningDeployment(t)
	s.rotate("2")
	s.c.Advance(10 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.w.TakeDown()
	s.c.Advance(time.Minute)
	s.expectOutage(false)
	s.expectOutput("explain deployment/web", "State:  "+webIsDown, "!To do:  nothing")
	s.expectOutput("explain deployment/web -o json", `"down": true`)
}

func TestAWorkloadThatIsScaledToZeroIsNotDown(t *testing.T) {
	s := recreating(t).withLeader()
	s.rotateToCrash()
	s.c.Advance(5 * time.Minute)
	s.expectOutage(true)
	s.w.ScaleToZero()
	s.c.Advance(time.Minute)
	s.expectOutage(false)
}
