package kubectl

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/testing/plugintest"
)

func TestJSONHasStandardOutputToItself(t *testing.T) {
	web := plugintest.Request("web", v1alpha1.PhaseSucceeded)
	keys := []workload.Key{workload.TargetOf(web), {Namespace: "shop", Kind: v1alpha1.Deployment, Name: "without-request"}}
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

func TestAnEmptyListSaysWhyItMayLackRestarts(t *testing.T) {
	for want, found := range map[string]connection.Health{
		"exceeded quota":  {Failures: health.Summary{Failures: []health.Failure{{Namespace: "shop", Message: "exceeded quota"}}}},
		"may not ask":     {NotPermitted: true},
		"is not running":  {NotRunning: "it has no leader"},
		"does not answer": {Unknown: "its webhook does not answer"},
	} {
		var out bytes.Buffer
		s := plugintest.NewSession(nil, time.Unix(0, 0), &out, &out)
		s.HealthAtStart = found
		var list requestList
		if err := errors.Join(writeRequests(s, formatJSON, nil), json.Unmarshal(out.Bytes(), &list)); err != nil {
			t.Fatal(err)
		}
		if list.Kind != "KickRequestList" || len(list.Warnings) != 1 || !strings.Contains(list.Warnings[0], want) {
			t.Errorf("want a warning with %q:\n%s", want, &out)
		}
		if claimsOutage := strings.Contains(out.String(), "restarts nothing"); claimsOutage != (found.NotRunning != "") {
			t.Errorf("%+v:\n%s", found, &out)
		}
	}
}
