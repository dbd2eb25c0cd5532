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
