package explain

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/core/requeststatus"
)

func TestOnlyAReasonThatEndsWithTimeGetsTheAdviceToWait(t *testing.T) {
	declarations, err := os.ReadFile("../../../api/v1alpha1/request_reasons.go")
	reasons := regexp.MustCompile(`Reason\w+ += "(\w+)"`).FindAllStringSubmatch(string(declarations), -1)
	if err != nil || len(reasons) == 0 {
		t.Fatalf("%d reasons: %v", len(reasons), err)
	}
	for _, match := range reasons {
		for _, action := range []Action{ActionWait, ActionFollow} {
			toDo := answerOf(Input{}, Report{Decision: Decision{Action: action, Reason: match[1]}}).ToDo.String()
			if toDo == "" || strings.HasPrefix(toDo, "wait") != requeststatus.RowOf(match[1]).EndsWithTime {
				t.Errorf("%s, %s: %q; check its row in internal/core/requeststatus/reasons.go", match[1], action, toDo)
			}
		}
	}
}
