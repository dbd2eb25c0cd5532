package doctor

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	certmanagermeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/selfsigned"
	"github.com/kick-dev/kick/webhooks/registration"
)

// soon is when a certificate that will expire becomes a warning: cert-manager renews a third of 90 days before.
const soon = 14 * 24 * time.Hour

func (p *Patient) certificate(ctx context.Context) {
	if p.arguments["webhook"] == "false" {
		return
	}
	registered, err := p.registrations(ctx)
	if err != nil {
		p.failed(err, "the CA that the API server trusts")
	} else {
		p.trust(registered)
	}
	if p.arguments[selfSignedFlag] != "" {
		p.renews(ctx)
		return
	}
	if p.issued(ctx) && holds(registered[registration.Guard], certManager) {
		p.found(Warning, "set webhook.guard.failurePolicy: Ignore in the values of the chart, "+
			"or add the namespace to webhook.guard.excludedNamespaces",
			"while no replica answers, the guard refuses restarts by hand in namespace %s as well, which KICK may need to come back",
			certManager)
	}
}

// certManager is cert-manager's default namespace.
const certManager = "cert-manager"

// holds reports whether a webhook blocks writes in a namespace while it is unreachable.
func holds(webhook *admissionregistrationv1.ValidatingWebhook, namespace string) bool {
	if webhook == nil || webhook.FailurePolicy == nil || *webhook.FailurePolicy != admissionregistrationv1.Fail {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(webhook.NamespaceSelector)
	return err == nil && selector.Matches(labels.Set{corev1.LabelMetadataName: namespace})
}

// trust looks at the CA that the API server trusts.
func (p *Patient) trust(registered map[string]*admissionregistrationv1.ValidatingWebhook) {
	var end time.Time
	for _, name := range slices.Sorted(maps.Keys(registered)) {
		webhook := registered[name]
		roots := selfsigned.Parse(webhook.ClientConfig.CABundle)
		if len(roots) == 0 {
			p.found(Problem,
				p.issuerRemedy("with cert-manager, see whether its cainjector runs; with a Secret of your own, set webhook.caBundle"),
				"the registration of %s holds no CA, so the API server trusts no answer", webhook.Name)
			return
		}
		if last := lastOf(roots); end.IsZero() || last.Before(end) {
			end = last
		}
	}
	if !end.IsZero() {
		p.validUntil("the CA that the API server trusts", end)
	}
}

// lastOf is when the last of some certificates expires.
func lastOf(certificates []*x509.Certificate) time.Time {
	var last time.Time
	for _, certificate := range certificates {
		if certificate.NotAfter.After(last) {
			last = certificate.NotAfter
		}
	}
	return last
}

func (p *Patient) validUntil(what string, end time.Time) {
	left := end.Sub(p.Now())
	shown := end.UTC().Format(time.DateOnly)
	switch {
	case left <= 0:
		p.found(Problem, p.issuerRemedy(
			"renew it: with cert-manager see why the Certificate is not renewed, with one of your own put a new one in place"),
			"%s expired on %s", what, shown)
	case left < soon:
		p.found(Warning, p.issuerRemedy("see why it has not been renewed"), "%s is valid until %s only", what, shown)
	default:
		p.ok("%s is valid until %s", what, shown)
	}
}

// renews checks that a manager that makes its own certificate may renew it.
func (p *Patient) renews(ctx context.Context) {
	secret, configuration := p.arguments[selfSignedFlag], p.arguments["webhook-configuration"]
	account := fmt.Sprintf("system:serviceaccount:%s:%s", p.Namespace, p.manager.Spec.Template.Spec.ServiceAccountName)
	for _, r := range []right{
		{verb: "update", resource: "secrets", name: secret, own: true},
		{verb: "update", group: admissionregistrationv1.GroupName, resource: "mutatingwebhookconfigurations", name: configuration},
		{verb: "update", group: admissionregistrationv1.GroupName, resource: "validatingwebhookconfigurations", name: configuration},
	} {
		namespace := metav1.NamespaceAll
		if r.own {
			namespace = p.Namespace
		}
		switch allowed, err := p.may(ctx, account, namespace, r); {
		case err != nil:
			p.failed(err, "whether KICK may renew its certificate")
			return
		case !allowed:
			p.found(Problem, "install KICK again with the same settings, which brings the roles back",
				"KICK cannot renew its certificate: it may not %s %s", r, r.name)
			return
		}
	}
	p.ok("KICK makes and renews its certificate itself, in the Secret %s/%s", p.Namespace, secret)
}

// selfSignedFlag is set on a manager that makes its own certificate.
const selfSignedFlag = "webhook-cert-secret"

// issuerRemedy returns the remedy for an outside issuer, unless the manager is the issuer.
func (p *Patient) issuerRemedy(outside string) string {
	if p.arguments[selfSignedFlag] == "" {
		return outside
	}
	return fmt.Sprintf("KICK keeps its certificate itself; its log says why it cannot: kubectl -n %s logs -l %s", p.Namespace, p.pods())
}

// issued checks cert-manager's Certificates and reports whether there are any.
func (p *Patient) issued(ctx context.Context) bool {
	var list certmanagerv1.CertificateList
	err := p.Client.List(ctx, &list, client.InNamespace(p.Namespace))
	switch {
	case meta.IsNoMatchError(err) || apierrors.IsNotFound(err):
		p.ok("cert-manager is not installed, so the certificate is one of your own; check its expiry in its Secret")
		return false
	case err != nil:
		p.failed(err, "the Certificates of cert-manager")
		return false
	}
	for i := range list.Items {
		certificate := &list.Items[i]
		name := "the Certificate " + certificate.Name
		if ready, message := readiness(certificate); !ready {
			p.found(Problem, fmt.Sprintf("look at kubectl -n %s describe certificate %s", p.Namespace, certificate.Name),
				"%s is not ready: %s", name, message)
		} else if end := certificate.Status.NotAfter; end != nil {
			p.validUntil(name, end.Time)
		}
	}
	return len(list.Items) > 0
}

func readiness(certificate *certmanagerv1.Certificate) (ready bool, message string) {
	for _, condition := range certificate.Status.Conditions {
		if condition.Type == certmanagerv1.CertificateConditionReady {
			return condition.Status == certmanagermeta.ConditionTrue, condition.Message
		}
	}
	return false, "it has no condition Ready"
}
