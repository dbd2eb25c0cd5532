package main

import (
	"crypto/tls"
	"errors"
	"flag"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"github.com/kick-dev/kick/internal/cluster/certificate"
)

// selfSignedOptions make the manager issue the certificate of its webhooks. The chart's selfsigned.yaml grants the rights for that.
// They have no markers, because other installations must not get them.
type selfSignedOptions struct {
	secret, service string
}

func (s *selfSignedOptions) bind(flags *flag.FlagSet) {
	flags.StringVar(&s.secret, "webhook-cert-secret", "",
		"Secret in KICK's namespace in which the manager keeps a certificate that it makes and renews itself; empty means that the "+
			"certificate is in --webhook-cert-dir.")
	flags.StringVar(&s.service, "webhook-service", "",
		"Service of the webhooks in KICK's namespace, for which the certificate in --webhook-cert-secret is issued.")
}

func (o options) validateSelfSigned() error {
	if o.selfSigned.secret != "" && (o.selfSigned.service == "" || o.webhookConfiguration == "") {
		return errors.New("--webhook-cert-secret needs --webhook-service and --webhook-configuration: " +
			"name the webhooks' Service and their registration")
	}
	return nil
}

// serveSelfSigned makes the webhook server take its certificate from a keeper. The certificate stays in memory: a mounted Secret
// lags by a minute, and an emptyDir holds up `kubectl drain`.
func (p *parts) serveSelfSigned(settings *ctrl.Options) error {
	o := p.options
	if o.selfSigned.secret == "" {
		return nil
	}
	live, err := client.New(p.config, client.Options{Scheme: settings.Scheme, Mapper: p.kinds})
	if err != nil {
		return err
	}
	p.keeper = &certificate.Keeper{
		Client:       live,
		Secret:       client.ObjectKey{Namespace: o.namespace, Name: o.selfSigned.secret},
		Registration: o.webhookConfiguration,
		Host:         o.selfSigned.service + "." + o.namespace + ".svc",
		Now:          p.clock.Now,
		Log:          ctrl.Log.WithName("certificate"),
	}
	settings.WebhookServer = webhook.NewServer(webhook.Options{
		Port: o.webhookPort, TLSOpts: []func(*tls.Config){func(config *tls.Config) { config.GetCertificate = p.keeper.Serve }},
	})
	return nil
}
