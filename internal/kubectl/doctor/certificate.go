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

// expiryWarningPeriod is how long before its expiry a certificate causes a warning. cert-manager renews a 90-day certificate 30 days before
// it expires.
const expiryWarningPeriod = 14 * 24 * time.Hour

func checkCertificate(ctx context.Context, c *checker) {
	if c.manager.WithoutWebhooks() {
		return
	}
	registered, err := registeredWebhooks(ctx, c)
	if !c.reportError(err, "the CA of the webhook certificate") {
		checkCABundle(c, registered)
	}
	if c.manager.Argument(selfSignedFlag) != "" {
		checkRenewal(ctx, c)
		return
	}
	if checkCertManager(ctx, c) && failsClosedIn(registered[registration.Guard], certManagerNamespace) {
		c.report(Warning, "set the chart value webhook.guard.failurePolicy: Ignore, "+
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
func checkCABundle(c *checker, registered map[string]*admissionregistrationv1.ValidatingWebhook) {
	var notAfter time.Time
	for _, name := range slices.Sorted(maps.Keys(registered)) {
		webhook := registered[name]
		roots := selfsigned.Parse(webhook.ClientConfig.CABundle)
		if len(roots) == 0 {
			c.report(Problem,
				issuerFix(c, "with cert-manager, check that its cainjector is running; with your own Secret, set webhook.caBundle"),
				"the webhook %s has no CA in its caBundle, so the API server does not trust it", webhook.Name)
			return
		}
		last := slices.MaxFunc(roots, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
		if notAfter.IsZero() || last.Before(notAfter) {
			notAfter = last
		}
	}
	if !notAfter.IsZero() {
		checkExpiry(c, "the CA of the webhook certificate", notAfter)
	}
}

func checkExpiry(c *checker, what string, notAfter time.Time) {
	remaining := notAfter.Sub(c.Now())
	date := notAfter.UTC().Format(time.DateOnly)
	switch {
	case remaining <= 0:
		c.report(Problem, issuerFix(c,
			"with cert-manager, check why the Certificate was not renewed; if you provide the certificate yourself, replace it"),
			"%s expired on %s", what, date)
	case remaining < expiryWarningPeriod:
		c.report(Warning, issuerFix(c, "check why the certificate has not been renewed"), "%s expires soon, on %s", what, date)
	default:
		c.ok("%s is valid until %s", what, date)
	}
}

// checkRenewal checks that a manager that makes its own certificate may renew it.
func checkRenewal(ctx context.Context, c *checker) {
	secret := c.manager.Argument(selfSignedFlag)
	configuration := c.manager.Argument("webhook-configuration")
	for _, p := range []permission{
		{Verb: "update", Resource: "secrets", Name: secret, Namespace: c.Namespace},
		{Verb: "update", Group: admissionregistrationv1.GroupName, Resource: "mutatingwebhookconfigurations", Name: configuration},
		{Verb: "update", Group: admissionregistrationv1.GroupName, Resource: "validatingwebhookconfigurations", Name: configuration},
	} {
		switch allowed, err := c.isAllowed(ctx, p); {
		case c.reportError(err, "whether KICK may renew its certificate"):
			return
		case !allowed:
			c.report(Problem, "run helm upgrade with your current chart and values to restore KICK's RBAC roles",
				"KICK cannot renew its webhook certificate: it lacks the permission to %s %s", p, p.Name)
			return
		}
	}
	c.ok("KICK issues and renews its own webhook certificate, in the Secret %s/%s", c.Namespace, secret)
}

// selfSignedFlag is set on a manager that makes its own certificate.
const selfSignedFlag = "webhook-cert-secret"

// issuerFix returns the given fix for an external issuer, unless the manager issues its own certificate.
func issuerFix(c *checker, externalFix string) string {
	if c.manager.Argument(selfSignedFlag) == "" {
		return externalFix
	}
	return fmt.Sprintf("KICK manages its own certificate, so check its log for the cause: kubectl -n %s logs -l %s",
		c.Namespace, c.podSelector())
}

// checkCertManager checks cert-manager's Certificates and reports whether there are any.
func checkCertManager(ctx context.Context, c *checker) bool {
	var list certmanagerv1.CertificateList
	err := c.Client.List(ctx, &list, client.InNamespace(c.Namespace))
	switch withoutCertManager := meta.IsNoMatchError(err) || apierrors.IsNotFound(err); {
	case withoutCertManager && c.manager == nil: // Only the manager's settings show whether it issues its own certificate.
		return false
	case withoutCertManager:
		c.ok("cert-manager is not installed, so you provide the webhook certificate; check its expiry date in your Secret")
		return false
	case c.reportError(err, "cert-manager's Certificates"):
		return false
	}
	for i := range list.Items {
		certificate := &list.Items[i]
		name := "the Certificate " + certificate.Name
		if ready, message := readiness(certificate); !ready {
			c.report(Problem, fmt.Sprintf("run kubectl -n %s describe certificate %s", c.Namespace, certificate.Name),
				"%s is not ready: %s", name, message)
		} else if notAfter := certificate.Status.NotAfter; notAfter != nil {
			checkExpiry(c, name, notAfter.Time)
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
