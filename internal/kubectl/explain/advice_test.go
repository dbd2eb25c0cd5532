package explain

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func TestOnlyAReasonThatTimeEndsGetsTheAdviceToWait(t *testing.T) {
	endedByTime := []string{
		"OutsideSchedule", "HelmInProgress", "QuietPeriod", "MinInterval", "ConcurrencyLimit", "RolloutInProgress", "Stamping", "RollingOut",
		"Soaking",
	}
	declarations, err := os.ReadFile("../../../api/v1alpha1/request_reasons.go")
	reasons := regexp.MustCompile(`Reason\w+ += "(\w+)"`).FindAllStringSubmatch(string(declarations), -1)
	if err != nil || len(reasons) < len(endedByTime) {
		t.Fatalf("%d reasons: %v", len(reasons), err)
	}
	for _, match := range reasons {
		reason := match[1]
		atGate := gate.Block{Wait: requeststatus.Wait{Reason: reason}}
		for where, r := range map[string]Report{
			"waiting":          {Decision: Decision{Action: ActionWait, Reason: reason}},
			"restarting":       {Decision: Decision{Action: ActionFollow, Reason: reason}},
			"at the gate":      {Decision: Decision{Action: ActionWait, Reason: reason}, block: atGate},
			"behind a rollout": {Decision: Decision{Action: ActionFollow, Reason: "RollingOut"}, block: atGate},
		} {
			if toDo := answerOf(Input{}, r).ToDo; toDo == "" || strings.HasPrefix(toDo, "wait") != slices.Contains(endedByTime, reason) {
				t.Errorf("%s, %s: %q", reason, where, toDo)
			}
		}
	}
}

func TestTheAdviceLooksPastAWindowToACheckThatNeedsTheUser(t *testing.T) {
	r := Report{block: gate.Block{Wait: requeststatus.OutsideSchedule}, Gate: []GateCheck{{Reason: "OutsideSchedule"}, {Reason: "OwnerSuspended"}}}
	if advice := r.advice(); !strings.HasPrefix(advice, "resume") {
		t.Error(advice)
	}
}
