package kubectl

import (
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericiooptions"
)

func TestEmptyOrConflictingFlagsAreRejected(t *testing.T) {
	for command, want := range map[string]string{
		"wait secret/db --namespaces=":                           "write the names of namespaces",
		"wait secret/db --namespaces=team=shop":                  "use --namespace-selector for labels",
		"wait secret/db --namespace-selector=":                   "or use -A",
		"wait secret/db --namespaces=a --namespace-selector=a=b": "remove one of them",
		"wait secret/db --namespaces=a -n b":                     "remove -n",
		"scan -n a,b":                                            "write --namespaces a,b",
		"wait secret/db --key=":                                  "write the name of a key",
		"wait secret/db --key=password=x":                        "write only the name of the key",
		"wait deployment/web --key=password":                     "--key needs a Secret",
		"explain deployment/web -A":                              "use -n NAMESPACE",
		"restart --all -A":                                       "in the whole cluster",
		"restart deployment/web --namespace-selector=a=b":        "use -n or --namespaces",
		"restart secret/db --override-suspend":                   "add --override",
		"restart secret/db -l app=web":                           "remove -l",
		"restart secret/db --withdraw":                           "--withdraw needs workloads",
		"restart pod/web-0":                                      "does not restart single Pods",
	} {
		streams, _, _, errOut := genericiooptions.NewTestIOStreams()
		if code := Run(t.Context(), "test", streams, strings.Fields(command)); code != 1 || !strings.Contains(errOut.String(), want) {
			t.Errorf("%s: exit code %d, %q", command, code, errOut)
		}
	}
}
