//go:build cluster

package integration

import (
	"context"

	. "github.com/onsi/ginkgo/v2"
	admissionv1 "k8s.io/api/admissionregistration/v1"
)

// extendWebhookTimeouts gives the webhooks of the shared installation the longest timeout that Kubernetes allows. On a busy machine an
// answer can take longer than the chart's two seconds, and the API server then admits the write. Each upgrade restores the chart's values.
func extendWebhookTimeouts(ctx context.Context) {
	GinkgoHelper()
	longest := new(int32(30))
	name := metadata("", release)
	change(ctx, &admissionv1.ValidatingWebhookConfiguration{ObjectMeta: name}, func(c *admissionv1.ValidatingWebhookConfiguration) {
		for i := range c.Webhooks {
			c.Webhooks[i].TimeoutSeconds = longest
		}
	})
	change(ctx, &admissionv1.MutatingWebhookConfiguration{ObjectMeta: name}, func(c *admissionv1.MutatingWebhookConfiguration) {
		for i := range c.Webhooks {
			c.Webhooks[i].TimeoutSeconds = longest
		}
	})
}

// restoreWebhookTimeouts is for a spec about a webhook that does not answer.
func restoreWebhookTimeouts(ctx context.Context) {
	GinkgoHelper()
	helm(ctx, "upgrade", release, chart, "--namespace", kickNamespace, "--reuse-values", "--force-conflicts", "--wait", "--timeout", "3m")
}
