package doctor_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func (h *fakeCluster) output(t *testing.T) string {
	t.Helper()
	var out strings.Builder
	if err := doctor.WriteText(&out, doctor.Run(t.Context(), h.input(t))); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestUnreachableWebhookReportsPortAndBothFixes(t *testing.T) {
	const call = `failed calling webhook "kickpolicy.kick.dev": Post "https://kick-webhook.kick-system.svc:443/validate?timeout=10s": `
	for response, unreachable := range map[string]bool{
		call + "context deadline exceeded":                                            true,
		call + "dial tcp 10.4.0.7:9444: i/o timeout":                                  true,
		call + "request canceled (Client.Timeout exceeded while awaiting headers)":    true,
		call + "Address is not allowed":                                               true,
		"Timeout: request did not complete within requested timeout":                  true,
		call + `no endpoints available for service "kick-webhook"`:                    false,
		call + "tls: failed to verify certificate: x509: signed by unknown authority": false,
	} {
		h := healthy(t)
		h.probeErr = errors.New(response)
		get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0].Args = []string{"--webhook-port=9444"}
		var output string
		synctest.Test(t, func(t *testing.T) { output = h.output(t) })
		for _, advice := range []string{"port 9444", "firewall", "webhook.port: 10250", "hostNetwork: true"} {
			if strings.Contains(output, advice) != unreachable {
				t.Errorf("after %q, want %q in the output: %t\n%s", response, advice, unreachable, output)
			}
		}
	}
}

func TestTheRouteToReadyPodsMayFollowAMomentLater(t *testing.T) {
	const refused = "dial tcp 10.96.52.201:443: connect: connection refused"
	for name, tc := range map[string]struct {
		response string
		times    int
		ready    int32
		problem  bool
	}{
		"refused at first":      {refused, 3, 2, false},
		"no endpoints at first": {`no endpoints available for service "kick-webhook"`, 3, 2, false},
		"refused for long":      {refused, 100, 2, true},
		"no ready Pod":          {refused, 1, 0, true},
		"another error":         {"x509: certificate signed by unknown authority", 1, 2, true},
	} {
		t.Run(name, func(t *testing.T) {
			h := healthy(t)
			h.earlierProbeErrs = slices.Repeat([]error{errors.New(`failed calling webhook "kickpolicy.kick.dev": ` + tc.response)}, tc.times)
			get[*appsv1.Deployment](h).Status.ReadyReplicas = tc.ready
			synctest.Test(t, func(t *testing.T) {
				if output := h.output(t); strings.Contains(output, "cannot call KICK's webhooks") != tc.problem {
					t.Errorf("want a problem: %t\n%s", tc.problem, output)
				}
			})
		})
	}
}

func TestForbiddenClusterPoliciesDoNotCountAsNone(t *testing.T) {
	h := healthy(t)
	removeObject[*v1alpha1.KickPolicy](h)
	h.forbiddenKinds["clusterkickpolicies"] = true
	get[*appsv1.Deployment](h).Name = "restarter"
	if output := h.output(t); !strings.Contains(output, "restarter-cluster-view") || strings.Contains(output, "no policy exists") {
		t.Errorf("want the role to bind, and no claim that there is no policy:\n%s", output)
	}
}
