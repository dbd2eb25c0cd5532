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
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/selfsigned"
	"github.com/kick-dev/kick/webhooks/registration"
)

// soon is when a certificate that will expire becomes a warning: cert-manager renews a third of 90 days before.
const soon = 14 * 24 * time.Hour

func checkCertificate(ctx context.Context, e *examination) {
	if e.manager.WithoutWebhooks() {
		return
	}
	registered, err := registrations(ctx, e)
	if !e.failed(err, "the CA that the API server trusts") {
		checkTrust(e, registered)
	}
	if e.manager.Argument(selfSignedFlag) != "" {
		checkRenewal(ctx, e)
		return
	}
	if checkCertManager(ctx, e) && holds(registered[registration.Guard], certManager) {
		e.found(Warning, "set webhook.guard.failurePolicy: Ignore in the values of the chart, "+
			"or add the namespace to webhook.guard.excludedNamespaces",
			"while no replica answers, the guard refuses restarts by hand in namespace %s as well, which KICK may need to come back",
			certManager)
	}
}

// certManager is cert-manager's default namespace.
const certManager = "cert-manager"

// holds reports whether a webhook blocks writes in a namespace while it is unreachable.
func holds(webhook *admissionregistrationv1.ValidatingWebhook, namespace string) bool {
	if webhook == nil || ptr.Deref(webhook.FailurePolicy, "") != admissionregistrationv1.Fail {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(webhook.NamespaceSelector)
	return err == nil && selector.Matches(labels.Set{corev1.LabelMetadataName: namespace})
}

// checkTrust looks at the CA that the API server trusts.
func checkTrust(e *examination, registered map[string]*admissionregistrationv1.ValidatingWebhook) {
	var end time.Time
	for _, name := range slices.Sorted(maps.Keys(registered)) {
		webhook := registered[name]
		roots := selfsigned.Parse(webhook.ClientConfig.CABundle)
		if len(roots) == 0 {
			e.found(Problem,
				issuerRemedy(e, "with cert-manager, see whether its cainjector runs; with a Secret of your own, set webhook.caBundle"),
				"the registration of %s holds no CA, so the API server trusts no answer", webhook.Name)
			return
		}
		last := slices.MaxFunc(roots, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
		if end.IsZero() || last.Before(end) {
			end = last
		}
	}
	if !end.IsZero() {
		checkExpiry(e, "the CA that the API server trusts", end)
	}
}

func checkExpiry(e *examination, what string, end time.Time) {
	left := end.Sub(e.Now())
	shown := end.UTC().Format(time.DateOnly)
	switch {
	case left <= 0:
		e.found(Problem, issuerRemedy(e,
			"renew it: with cert-manager see why the Certificate is not renewed, with one of your own put a new one in place"),
			"%s expired on %s", what, shown)
	case left < soon:
		e.found(Warning, issuerRemedy(e, "see why it has not been renewed"), "%s is valid until %s only", what, shown)
	default:
		e.ok("%s is valid until %s", what, shown)
	}
}

// checkRenewal checks that a manager that makes its own certificate may renew it.
func checkRenewal(ctx context.Context, e *examination) {
	secret, configuration := e.manager.Argument(selfSignedFlag), e.manager.Argument("webhook-configuration")
	for _, p := range []permission{
		{Verb: "update", Resource: "secrets", Name: secret, Namespace: e.Namespace},
		{Verb: "update", Group: admissionregistrationv1.GroupName, Resource: "mutatingwebhookconfigurations", Name: configuration},
		{Verb: "update", Group: admissionregistrationv1.GroupName, Resource: "validatingwebhookconfigurations", Name: configuration},
	} {
		switch allowed, err := e.may(ctx, p); {
		case e.failed(err, "whether KICK may renew its certificate"):
			return
		case !allowed:
			e.found(Problem, "install KICK again with the same settings, which brings the roles back",
				"KICK cannot renew its certificate: it may not %s %s", p, p.Name)
			return
		}
	}
	e.ok("KICK makes and renews its certificate itself, in the Secret %s/%s", e.Namespace, secret)
}

// selfSignedFlag is set on a manager that makes its own certificate.
const selfSignedFlag = "webhook-cert-secret"

// issuerRemedy returns the remedy for an outside issuer, unless the manager is the issuer.
func issuerRemedy(e *examination, outside string) string {
	if e.manager.Argument(selfSignedFlag) == "" {
		return outside
	}
	return fmt.Sprintf("KICK keeps its certificate itself; its log says why it cannot: kubectl -n %s logs -l %s", e.Namespace, e.pods())
}

// checkCertManager checks cert-manager's Certificates and reports whether there are any.
func checkCertManager(ctx context.Context, e *examination) bool {
	var list certmanagerv1.CertificateList
	err := e.Client.List(ctx, &list, client.InNamespace(e.Namespace))
	switch {
	case meta.IsNoMatchError(err) || apierrors.IsNotFound(err):
		e.ok("cert-manager is not installed, so the certificate is one of your own; check its expiry in its Secret")
		return false
	case e.failed(err, "the Certificates of cert-manager"):
		return false
	}
	for i := range list.Items {
		certificate := &list.Items[i]
		name := "the Certificate " + certificate.Name
		if ready, message := readiness(certificate); !ready {
			e.found(Problem, fmt.Sprintf("look at kubectl -n %s describe certificate %s", e.Namespace, certificate.Name),
				"%s is not ready: %s", name, message)
		} else if end := certificate.Status.NotAfter; end != nil {
			checkExpiry(e, name, end.Time)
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
