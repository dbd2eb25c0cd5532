package readiness

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// registration returns a webhook configuration that calls a Service in KICK's namespace.
func registration(bundle string) *admissionv1.ValidatingWebhookConfiguration {
	return &admissionv1.ValidatingWebhookConfiguration{
		Name: "kick",
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name: "kickpolicy.kick.dev",
			ClientConfig: admissionv1.WebhookClientConfig{
				Service:  &admissionv1.ServiceReference{Namespace: "kick-system", Name: "kick-webhook"},
				CABundle: []byte(bundle),
			},
		}},
	}
}

func TestAReplicaIsReadyOnceItsCertificateIsTrusted(t *testing.T) {
	ours := newKeyPair(t, "kick-webhook.kick-system.svc")
	elsewhere := newKeyPair(t, "kick-webhook.default.svc")
	withSecond := func(bundle, service string) *admissionv1.ValidatingWebhookConfiguration {
		registered := registration(ours.authority)
		registered.Webhooks = append(registered.Webhooks, registration(bundle).Webhooks...)
		registered.Webhooks[1].ClientConfig.Service.Name = service
		return registered
	}
	for name, tc := range map[string]struct {
		serving    keyPair
		registered *admissionv1.ValidatingWebhookConfiguration
		want       string // in the error; empty for ready
	}{
		"its CA":                  {ours, registration(ours.authority), ""},
		"no CA yet":               {ours, registration(""), "it contains no CA certificate yet"},
		"the CA of another":       {ours, registration(elsewhere.authority), "unknown authority"},
		"a name that is not ours": {elsewhere, registration(elsewhere.authority), "not kick-webhook.kick-system.svc"},
		"no registration":         {ours, nil, "not found"},
		"two equal webhooks":      {ours, withSecond(ours.authority, "kick-webhook"), ""},
		"a second CA":             {ours, withSecond(elsewhere.authority, "kick-webhook"), "unknown authority"},
		"a second Service":        {ours, withSecond(ours.authority, "other"), "not other.kick-system.svc"},
	} {
		t.Run(name, func(t *testing.T) {
			objects := []client.Object{}
			if tc.registered != nil {
				objects = append(objects, tc.registered)
			}
			check := &WebhookTrust{
				Live:          fake.NewClientBuilder().WithObjects(objects...).Build(),
				Configuration: "kick",
				Port:          tc.serving.serve(t),
			}
			err := check.Check(httptest.NewRequest(http.MethodGet, "/readyz", nil))
			if tc.want == "" && err != nil {
				t.Errorf("error %v", err)
			}
			matches := err != nil && strings.Contains(err.Error(), tc.want)
			if tc.want != "" && !matches {
				t.Errorf("error %v, want %q", err, tc.want)
			}
		})
	}
}

func TestAReplicaOnceReadyStaysSoWithoutAskingAgain(t *testing.T) {
	ours := newKeyPair(t, "kick-webhook.kick-system.svc")
	live := fake.NewClientBuilder().WithObjects(registration(ours.authority)).Build()
	check := &WebhookTrust{Live: live, Configuration: "kick", Port: ours.serve(t)}
	probe := httptest.NewRequest(http.MethodGet, "/readyz", nil)
	if err := check.Check(probe); err != nil {
		t.Fatal(err)
	}
	if err := live.Delete(t.Context(), registration("")); err != nil {
		t.Fatal(err)
	}
	if err := check.Check(probe); err != nil {
		t.Errorf("error %v after the registration is gone", err)
	}
}
