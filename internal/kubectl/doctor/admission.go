package doctor

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// webhookNames maps each required webhook to the consequence of its absence.
var webhookNames = map[string]string{
	"kickpolicy.kick.dev":  "the API server accepts invalid policies",
	"kickrequest.kick.dev": "nothing checks who requests a restart, or who may use --override",
	"guard.kick.dev":       "kubectl rollout restart can bypass your policies",
	"rollback.kick.dev":    "users can bypass your policies by setting restartedAt to an earlier time",
	"redirect.kick.dev":    "kubectl rollout restart bypasses policies that have guard: Redirect",
	"sources.kick.dev":     "users of kubectl kick wait need permission to read Secrets and KickLedgers",
}

const webhookFix = "run helm upgrade with your current chart and values to restore the webhook configurations"

// registeredWebhooks returns the webhooks of KICK that the API server knows, by name. For a mutating webhook it keeps only the fields that
// the checks read.
func registeredWebhooks(ctx context.Context, c *checker) (map[string]*admissionregistrationv1.ValidatingWebhook, error) {
	found := map[string]*admissionregistrationv1.ValidatingWebhook{}
	add := func(webhook admissionregistrationv1.ValidatingWebhook) {
		if service := webhook.ClientConfig.Service; webhookNames[webhook.Name] != "" && service != nil && service.Namespace == c.Namespace {
			found[webhook.Name] = &webhook
		}
	}
	var validating admissionregistrationv1.ValidatingWebhookConfigurationList
	if err := c.Client.List(ctx, &validating); err != nil {
		return nil, err
	}
	for _, configuration := range validating.Items {
		for _, webhook := range configuration.Webhooks {
			add(webhook)
		}
	}
	var mutating admissionregistrationv1.MutatingWebhookConfigurationList
	err := c.Client.List(ctx, &mutating)
	for _, configuration := range mutating.Items {
		for _, webhook := range configuration.Webhooks {
			add(admissionregistrationv1.ValidatingWebhook{Name: webhook.Name, ClientConfig: webhook.ClientConfig})
		}
	}
	return found, err
}

func checkWebhooks(ctx context.Context, c *checker) {
	if c.manager.WithoutWebhooks() {
		c.report(Warning, "if this is not intended, set the chart value webhook.enabled: true",
			"the webhooks are disabled: KICK does not validate policies and KickRequests, and kubectl rollout restart bypasses your "+
				"policies")
		return
	}
	if registered, err := registeredWebhooks(ctx, c); !c.reportError(err, "the webhook configurations") {
		for _, name := range slices.Sorted(maps.Keys(webhookNames)) {
			if registered[name] == nil {
				c.report(Problem, webhookFix, "the webhook %s is not registered with the API server, so %s", name, webhookNames[name])
			}
		}
		if len(registered) == len(webhookNames) {
			c.ok("the %d required webhooks are registered with the API server", len(webhookNames))
		}
	}
	checkWebhookReachable(ctx, c)
}

// webhookTimeoutPattern matches the API server's errors for a webhook whose packets are dropped. EKS refuses an address outside its
// network.
var webhookTimeoutPattern = regexp.MustCompile(`(?i)failed calling webhook.*(deadline exceeded|timeout\b[^=]|timeout$|timed out|` +
	`address is not allowed)|request did not complete within`)

// noRoutePattern matches the API server's errors for a Service that leads to no Pod. Routes follow a moment after the Pods become ready,
// and so after `helm install --wait` has returned.
var noRoutePattern = regexp.MustCompile(`failed calling webhook.*(connection refused|no endpoints available)`)

var whileRoutesFollow = wait.Backoff{Steps: 10, Duration: time.Second}

// checkWebhookReachable creates an invalid policy in a dry run, which the webhook must refuse.
func checkWebhookReachable(ctx context.Context, c *checker) {
	probe := &v1alpha1.KickPolicy{Namespace: c.Namespace, GenerateName: "kick-doctor-"}
	probe.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "no cron", Duration: "1h"}}
	routeMayFollow := func(err error) bool { return c.manager.Ready() && noRoutePattern.MatchString(err.Error()) }
	err := retry.OnError(whileRoutesFollow, routeMayFollow, func() error { return c.Client.Create(ctx, probe, client.DryRunAll) })
	switch {
	case err == nil:
		c.report(Problem, webhookFix,
			"the API server does not call KICK's policy webhook: it accepted an invalid KickPolicy in a dry run")
	case strings.Contains(err.Error(), `"kickpolicy.kick.dev" denied the request`):
		c.ok("the API server reaches the webhooks (an invalid KickPolicy was rejected in a dry run)")
	case meta.IsNoMatchError(err) || apierrors.IsNotFound(err):
		c.report(Problem, crdFix, "cannot test the webhooks, because the KickPolicy CRD or KICK's namespace is missing: %v", err)
	case apierrors.IsForbidden(err):
		c.skipForbidden("as a user who may create KickPolicies in namespace "+c.Namespace+", run: kubectl kick doctor",
			"cannot check whether the webhooks respond: the test is a dry run that needs permission to create KickPolicies")
	case webhookTimeoutPattern.MatchString(err.Error()):
		port := cmp.Or(c.manager.Argument("webhook-port"), "9443")
		c.report(Problem, "let the control plane reach TCP port "+port+" of KICK's Pods, "+
			"by a firewall rule or on GKE with the chart value "+
			"webhook.port: 10250; if it cannot reach Pod addresses, as on EKS with an overlay network, set hostNetwork: true",
			"the API server cannot reach port %s of KICK's Pods: %v", port, err)
	default:
		c.report(Problem,
			"check that KICK's Pods are ready, that the API server can reach them, and that it trusts the webhook certificate",
			"the API server cannot call KICK's webhooks: %v", err)
	}
}
