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

	"github.com/kick-dev/kick/internal/cluster/registration"
	"github.com/kick-dev/kick/internal/core/selfsigned"
)

// expiryWarningPeriod is when a certificate that will expire becomes a warning: cert-manager renews a third of 90 days before.
const expiryWarningPeriod = 14 * 24 * time.Hour

func checkCertificate(ctx context.Context, e *checker) {
	if e.manager.WithoutWebhooks() {
		return
	}
	registered, err := registeredWebhooks(ctx, e)
	if !e.reportError(err, "the CA of the webhook certificate") {
		checkCABundle(e, registered)
	}
	if e.manager.Argument(selfSignedFlag) != "" {
		checkRenewal(ctx, e)
		return
	}
	if checkCertManager(ctx, e) && failsClosedIn(registered[registration.Guard], certManagerNamespace) {
		e.report(Warning, "set the chart value webhook.guard.failurePolicy: Ignore, "+
			"or add the namespace to webhook.guard.excludedNamespaces",
			"while KICK is down, its webhook rejects kubectl rollout restart in namespace %s, but KICK may need cert-manager to recover",
			certManagerNamespace)
	}
}

// certManagerNamespace is cert-manager's default namespace.
const certManagerNamespace = "cert-manager"

// failsClosedIn reports whether a webhook blocks writes in a namespace while it is unreachable.
func failsClosedIn(webhook *admissionregistrationv1.ValidatingWebhook, namespace string) bool {
	if webhook == nil || ptr.Deref(webhook.FailurePolicy, "") != admissionregistrationv1.Fail {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(webhook.NamespaceSelector)
	return err == nil && selector.Matches(labels.Set{corev1.LabelMetadataName: namespace})
}

// checkCABundle checks the CA that the API server trusts.
func checkCABundle(e *checker, registered map[string]*admissionregistrationv1.ValidatingWebhook) {
	var notAfter time.Time
	for _, name := range slices.Sorted(maps.Keys(registered)) {
		webhook := registered[name]
		roots := selfsigned.Parse(webhook.ClientConfig.CABundle)
		if len(roots) == 0 {
			e.report(Problem,
				issuerFix(e, "with cert-manager, check that its cainjector is running; with your own Secret, set webhook.caBundle"),
				"the webhook %s has no CA in its caBundle, so the API server does not trust it", webhook.Name)
			return
		}
		last := slices.MaxFunc(roots, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
		if notAfter.IsZero() || last.Before(notAfter) {
			notAfter = last
		}
	}
	if !notAfter.IsZero() {
		checkExpiry(e, "the CA of the webhook certificate", notAfter)
	}
}

func checkExpiry(e *checker, what string, notAfter time.Time) {
	left := notAfter.Sub(e.Now())
	date := notAfter.UTC().Format(time.DateOnly)
	switch {
	case left <= 0:
		e.report(Problem, issuerFix(e,
			"with cert-manager, check why the Certificate was not renewed; if you provide the certificate yourself, replace it"),
			"%s expired on %s", what, date)
	case left < expiryWarningPeriod:
		e.report(Warning, issuerFix(e, "check why the certificate has not been renewed"), "%s expires soon, on %s", what, date)
	default:
		e.ok("%s is valid until %s", what, date)
	}
}

// checkRenewal checks that a manager that makes its own certificate may renew it.
func checkRenewal(ctx context.Context, e *checker) {
	secret := e.manager.Argument(selfSignedFlag)
	configuration := e.manager.Argument("webhook-configuration")
	for _, p := range []permission{
		{Verb: "update", Resource: "secrets", Name: secret, Namespace: e.Namespace},
		{Verb: "update", Group: admissionregistrationv1.GroupName, Resource: "mutatingwebhookconfigurations", Name: configuration},
		{Verb: "update", Group: admissionregistrationv1.GroupName, Resource: "validatingwebhookconfigurations", Name: configuration},
	} {
		switch allowed, err := e.isAllowed(ctx, p); {
		case e.reportError(err, "whether KICK may renew its certificate"):
			return
		case !allowed:
			e.report(Problem, "run helm upgrade with your current chart and values to restore KICK's RBAC roles",
				"KICK cannot renew its webhook certificate: it lacks the permission to %s %s", p, p.Name)
			return
		}
	}
	e.ok("KICK issues and renews its own webhook certificate, in the Secret %s/%s", e.Namespace, secret)
}

// selfSignedFlag is set on a manager that makes its own certificate.
const selfSignedFlag = "webhook-cert-secret"

// issuerFix returns the remedy for an outside issuer, unless the manager is the issuer.
func issuerFix(e *checker, outside string) string {
	if e.manager.Argument(selfSignedFlag) == "" {
		return outside
	}
	return fmt.Sprintf("KICK manages its own certificate, so check its log for the cause: kubectl -n %s logs -l %s", e.Namespace, e.podSelector())
}

// checkCertManager checks cert-manager's Certificates and reports whether there are any.
func checkCertManager(ctx context.Context, e *checker) bool {
	var list certmanagerv1.CertificateList
	err := e.Client.List(ctx, &list, client.InNamespace(e.Namespace))
	switch {
	case meta.IsNoMatchError(err) || apierrors.IsNotFound(err):
		e.ok("cert-manager is not installed, so you provide the webhook certificate; check its expiry date in your Secret")
		return false
	case e.reportError(err, "cert-manager's Certificates"):
		return false
	}
	for i := range list.Items {
		certificate := &list.Items[i]
		name := "the Certificate " + certificate.Name
		if ready, message := readiness(certificate); !ready {
			e.report(Problem, fmt.Sprintf("run kubectl -n %s describe certificate %s", e.Namespace, certificate.Name),
				"%s is not ready: %s", name, message)
		} else if notAfter := certificate.Status.NotAfter; notAfter != nil {
			checkExpiry(e, name, notAfter.Time)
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
	return false, "it has no Ready condition"
}
