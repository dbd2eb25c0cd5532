// Package certificate keeps the webhooks' certificate in clusters without cert-manager.
//
// The usual library, open-policy-agent/cert-controller, does not fit. It lists every webhook configuration of the cluster. It also
// replaces the trusted CA while replicas still serve the old certificate, so calls fail after a lost Secret or a change of issuer.
package certificate

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/selfsigned"
)

const (
	// reconcileInterval is the time between two reconciles.
	reconcileInterval = 10 * time.Second
	// reconcileTimeout keeps a request that hangs from ending all renewals.
	reconcileTimeout = time.Minute
)

// Rotator makes the certificate, renews it, and has the API server trust it. Every replica runs one, because a new replica has to become
// ready while an old replica is the leader. The replicas agree through the Secret: the first write wins.
type Rotator struct {
	// Client must not read from a cache.
	Client client.Client
	Secret client.ObjectKey
	// WebhookConfigName is the name of both webhook configurations.
	WebhookConfigName string
	// Host is the name under which the API server calls the webhooks.
	Host string
	Now  func() time.Time
	Log  logr.Logger

	served atomic.Pointer[tls.Certificate]
	// trusted is the stored certificate of the last reconcile that succeeded.
	trusted *x509.Certificate
}

// GetCertificate is a tls.Config's GetCertificate.
func (r *Rotator) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	if served := r.served.Load(); served != nil {
		return served, nil
	}
	return nil, errors.New("the webhook certificate has not been issued yet")
}

// Expiry returns when the served certificate expires.
func (r *Rotator) Expiry() (time.Time, error) {
	served, err := r.GetCertificate(nil)
	if err != nil {
		return time.Time{}, err
	}
	return served.Leaf.NotAfter, nil
}

// ExpiryIn returns a function that reads when the certificate in a directory expires. Each call reads the file, so a
// renewal shows at once.
func ExpiryIn(dir string) func() (time.Time, error) {
	return func() (time.Time, error) {
		chain, err := cert.CertsFromFile(filepath.Join(dir, "tls.crt"))
		if err != nil {
			return time.Time{}, err
		}
		return chain[0].NotAfter, nil
	}
}

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (*Rotator) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (r *Rotator) Start(ctx context.Context) error {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		err := retry.OnError(retry.DefaultBackoff, isConflict, func() error { return r.reconcile(ctx) })
		if err != nil && ctx.Err() == nil {
			r.Log.Error(err, "cannot issue or renew the webhook certificate")
		}
	}, reconcileInterval)
	return nil
}

func isConflict(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }

// reconcile serves a renewed certificate one reconcile after adding it to the caBundle. By then every API server has seen the new caBundle.
func (r *Rotator) reconcile(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	stored, err := r.ensureSecret(ctx)
	if err != nil {
		return fmt.Errorf("maintain the webhook certificate in Secret %s: %w", r.Secret, err)
	}
	r.served.CompareAndSwap(nil, &stored)
	// Readiness checks the ValidatingWebhookConfiguration, so that configuration is written last.
	for _, kind := range []string{"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"} {
		if err := r.injectCABundle(ctx, kind, r.served.Load().Leaf, stored.Leaf); err != nil {
			return fmt.Errorf("write the caBundle of %s %s: %w", kind, r.WebhookConfigName, err)
		}
	}
	if stored.Leaf.Equal(r.trusted) {
		r.served.Store(&stored)
	}
	r.trusted = stored.Leaf
	return nil
}

// ensureSecret returns the certificate of the Secret. It first replaces a certificate that is missing, damaged or due for renewal.
func (r *Rotator) ensureSecret(ctx context.Context) (tls.Certificate, error) {
	secret := &corev1.Secret{Namespace: r.Secret.Namespace, Name: r.Secret.Name, Type: corev1.SecretTypeTLS}
	if err := client.IgnoreNotFound(r.Client.Get(ctx, r.Secret, secret)); err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	if err == nil && !selfsigned.NeedsRenewal(pair.Leaf, r.Host, r.Now()) {
		return pair, nil
	}
	certificate, key, err := selfsigned.Issue(r.Host, r.Now(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	secret.Data = map[string][]byte{corev1.TLSCertKey: certificate, corev1.TLSPrivateKeyKey: key}
	if secret.ResourceVersion == "" {
		err = r.Client.Create(ctx, secret)
	} else {
		err = r.Client.Update(ctx, secret)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	r.Log.Info("issued a certificate for the webhooks", "secret", r.Secret.Name)
	return tls.X509KeyPair(certificate, key)
}

// injectCABundle adds certificates to the caBundle of every webhook in a configuration. A missing configuration causes no calls, so it does
// not block a renewal.
func (r *Rotator) injectCABundle(ctx context.Context, kind string, certificates ...*x509.Certificate) error {
	webhookConfig := &unstructured.Unstructured{}
	webhookConfig.SetGroupVersionKind(admissionv1.SchemeGroupVersion.WithKind(kind))
	if err := r.Client.Get(ctx, client.ObjectKey{Name: r.WebhookConfigName}, webhookConfig); err != nil {
		return client.IgnoreNotFound(err)
	}
	changed := false
	hooks, _ := webhookConfig.Object["webhooks"].([]any)
	for _, hook := range hooks {
		config := hook.(map[string]any)["clientConfig"].(map[string]any) // The API server requires the field.
		before, _ := config["caBundle"].(string)
		bundle, err := base64.StdEncoding.DecodeString(before)
		if err != nil {
			return err
		}
		if after := base64.StdEncoding.EncodeToString(selfsigned.AddToBundle(bundle, r.Now(), certificates...)); after != before {
			config["caBundle"] = after
			changed = true
		}
	}
	if !changed {
		return nil
	}
	return r.Client.Update(ctx, webhookConfig)
}
