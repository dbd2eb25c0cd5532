package kubectl

import (
	"io"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func TestWaitRejectsArgumentsWithoutWorkloads(t *testing.T) {
	for want, tc := range map[string]struct {
		options   waitOptions
		arguments []string
	}{
		"wait needs a workload":                {waitOptions{namespaces: namespaceFlags{all: true}}, nil},
		"names of the workloads":               {waitOptions{}, []string{"deployment"}},
		"or -l SELECTOR":                       {waitOptions{selector: " "}, nil},
		"is not a label selector":              {waitOptions{selector: "a b"}, nil},
		"cannot be combined with -l":           {waitOptions{selector: "a=b"}, []string{"deployment/web"}},
		"-A cannot be combined":                {waitOptions{namespaces: namespaceFlags{all: true}}, []string{"deployment/web"}},
		"no workload matches in any namespace": {waitOptions{namespaces: namespaceFlags{all: true}, selector: "a=b"}, nil},
	} {
		s := plugintest.NewSession(fake.NewClientBuilder().WithScheme(connection.Scheme()).Build(), time.Unix(0, 0), io.Discard, io.Discard)
		if err := waitForWorkloads(t.Context(), s, tc.options, tc.arguments); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestTheHelpOfWaitFitsOnAScreen(t *testing.T) {
	if _, help, _ := runCommandLine(t, "wait --help"); len(strings.Fields(help)) >= 300 || !strings.Contains(help, "--state") {
		t.Errorf("%d words: %s", len(strings.Fields(help)), help)
	}
}

func TestTheFlagsOfASearchSayWhatToWrite(t *testing.T) {
	for line, want := range map[string]string{
		"wait secret/db --state rotation.json":   "add --old-value-file",
		"wait deployment/web --unrelated cm/*":   "add --old-value-file",
		"wait secret/db --state=":                "the path of one file",
		"scan --unrelated settings":              "configmap/NAME",
		"scan --unrelated configmap/a,secret/ca": "repeat the flag",
	} {
		if code, _, stderr := runCommandLine(t, line); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d with %s", line, code, stderr)
		}
	}
}
