package kubectl

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

// parses reports whether the plugin accepts a command line, and would connect to the namespace shop for it.
func parses(t *testing.T, line string) (accepted bool, stderr string) {
	open := func(flags *genericclioptions.ConfigFlags, _ string) (*connection.Cluster, error) {
		accepted = *flags.Namespace == "shop"
		return nil, errors.New("no cluster")
	}
	streams, _, _, errOut := genericiooptions.NewTestIOStreams()
	RunWith(t.Context(), open, "test", streams, strings.Fields(line))
	return accepted, errOut.String()
}

func TestEachReasonHasARowWhoseCommandThePluginAccepts(t *testing.T) {
	declarations, err := os.ReadFile("../../api/v1alpha1/request_reasons.go")
	reasons := regexp.MustCompile(`Reason\w+ += "(\w+)"`).FindAllStringSubmatch(string(declarations), -1)
	if err != nil || len(reasons) == 0 {
		t.Fatalf("%d reasons: %v", len(reasons), err)
	}
	target := advice.In("shop", "deployment/web")
	var steps advice.Steps
	for _, match := range reasons {
		ofRow := requeststatus.RowOf(match[1]).Advice(target)
		if len(ofRow) == 0 {
			t.Errorf("%s needs a row in internal/core/requeststatus/reasons.go", match[1])
		}
		steps = append(steps, ofRow...)
	}
	for _, action := range []advice.Action{advice.Explain, advice.Status, advice.ScanWide, advice.Wait, advice.OverrideSuspend, advice.ProceedOverride} {
		steps = append(steps, action.On(target, "")...)
	}
	for _, step := range steps {
		if line, ofPlugin := strings.CutPrefix(step.Command(), "kubectl kick "); ofPlugin {
			if accepted, stderr := parses(t, line); !accepted {
				t.Errorf("%s: %s", step.Command(), stderr)
			}
		}
	}
}
