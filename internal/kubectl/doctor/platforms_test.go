package doctor_test

import (
	"errors"
	"strings"
	"testing"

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
		output := h.output(t)
		for _, advice := range []string{"port 9444", "firewall", "webhook.port: 10250", "hostNetwork: true"} {
			if strings.Contains(output, advice) != unreachable {
				t.Errorf("after %q, want %q in the output: %t\n%s", response, advice, unreachable, output)
			}
		}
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
