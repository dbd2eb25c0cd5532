package kubectl

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func TestJSONHasStandardOutputToItself(t *testing.T) {
	web := plugintest.Request("web", v1alpha1.PhaseSucceeded)
	keys := []workload.Key{connection.TargetOf(web), {Namespace: "shop", Kind: v1alpha1.Deployment, Name: "without-request"}}
	var out, stderr bytes.Buffer
	s := plugintest.NewSession(fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(web).Build(), time.Unix(0, 0), &out, &stderr)
	progressSession(s, formatJSON).PrintLine("waiting")
	if err := writeRequestsOf(t.Context(), s, formatJSON, keys); err != nil {
		t.Fatal(err)
	}
	var list v1alpha1.KickRequestList
	if err := json.Unmarshal(out.Bytes(), &list); err != nil || len(list.Items) != 1 || list.Items[0].Kind != "KickRequest" || stderr.String() != "waiting\n" {
		t.Errorf("%v\n%s\nand on standard error\n%s", err, &out, &stderr)
	}
}

func TestVersionPrintsJSON(t *testing.T) {
	if _, out, _ := runCommandLine(t, "version -o json"); !json.Valid([]byte(out)) || !strings.Contains(out, "v1.2.3") {
		t.Error(out)
	}
}
