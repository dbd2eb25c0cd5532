package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// webhookNames maps each webhook to the consequence of its absence.
var webhookNames = map[string]string{
	"kickpolicy.kick.dev":  "the API server stores invalid policies",
	"kickrequest.kick.dev": "the author and the override of a request are not checked",
	"guard.kick.dev":       "restarts by others are not refused",
	"rollback.kick.dev":    "other users can write an earlier restart date",
	"redirect.kick.dev":    "restarts by others pass under the guard Redirect",
	"sources.kick.dev":     "kubectl kick wait needs rights to Secrets and to the ledger",
}

const webhookRemedy = "helm upgrade --install kick charts/kick, with the values of the installation, brings the registration back"

// registrations are the webhooks of KICK that the API server knows, by name.
func (p *Patient) registrations(ctx context.Context) (map[string]*admissionregistrationv1.ValidatingWebhook, error) {
	var list admissionregistrationv1.ValidatingWebhookConfigurationList
	if err := p.Client.List(ctx, &list); err != nil {
		return nil, err
	}
	found := map[string]*admissionregistrationv1.ValidatingWebhook{}
	for i := range list.Items {
		for j := range list.Items[i].Webhooks {
			webhook := &list.Items[i].Webhooks[j]
			service := webhook.ClientConfig.Service
			if _, ours := webhookNames[webhook.Name]; ours && service != nil && service.Namespace == p.Namespace {
				found[webhook.Name] = webhook
			}
		}
	}
	return found, p.addMutating(ctx, found)
}

// addMutating adds the mutating webhooks, with the fields that the checks read.
func (p *Patient) addMutating(ctx context.Context, found map[string]*admissionregistrationv1.ValidatingWebhook) error {
	var list admissionregistrationv1.MutatingWebhookConfigurationList
	err := p.Client.List(ctx, &list)
	for _, configuration := range list.Items {
		for _, webhook := range configuration.Webhooks {
			service := webhook.ClientConfig.Service
			if webhookNames[webhook.Name] != "" && service != nil && service.Namespace == p.Namespace {
				found[webhook.Name] = &admissionregistrationv1.ValidatingWebhook{Name: webhook.Name, ClientConfig: webhook.ClientConfig}
			}
		}
	}
	return err
}

func (p *Patient) webhooks(ctx context.Context) {
	if p.arguments["webhook"] == "false" {
		p.found(Warning, "set webhook.enabled: true in the values of the chart, if that was not meant",
			"they are switched off: nothing is checked when policies and requests are written, and nothing is guarded")
		return
	}
	registered, err := p.registrations(ctx)
	if err != nil {
		p.failed(err, "the registration of the webhooks")
	} else {
		missing := 0
		for _, name := range slices.Sorted(maps.Keys(webhookNames)) {
			if registered[name] == nil {
				missing++
				p.found(Problem, webhookRemedy, "%s is not registered with the API server, so %s", name, webhookNames[name])
			}
		}
		if missing == 0 {
			p.ok("all %d are registered", len(webhookNames))
		}
	}
	p.answers(ctx)
}

// answers creates an invalid policy in a dry run, which the webhook must refuse.
func (p *Patient) answers(ctx context.Context) {
	probe := &v1alpha1.KickPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, GenerateName: "kick-doctor-"}}
	probe.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "no cron", Duration: "1h"}}
	err := p.Client.Create(ctx, probe, client.DryRunAll)
	switch {
	case err == nil:
		p.found(Problem, webhookRemedy, "the API server took an invalid policy, in a dry run: it asks no webhook")
	case strings.Contains(err.Error(), `"kickpolicy.kick.dev" denied the request`):
		p.ok("the API server asks them and gets answers (it refused an invalid policy, in a dry run)")
	case meta.IsNoMatchError(err) || apierrors.IsNotFound(err):
		p.found(Problem, crdRemedy, "there are no policies to ask about: %v", err)
	case apierrors.IsForbidden(err):
		p.found(Unseen, "run the doctor as somebody who may create policies in namespace "+p.Namespace,
			"whether they answer: you may not create policies, not even in a dry run")
	default:
		p.found(Problem, "see whether the replicas are ready, whether the API server reaches them, and whether it trusts the certificate",
			"the API server does not get an answer: %v", err)
	}
}
