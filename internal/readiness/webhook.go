package readiness

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"sync/atomic"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// WebhookServing checks that the webhooks answer over TLS, with a certificate that the API server will accept.
type WebhookServing struct {
	Port    int
	CertDir string
	Clock   clock.PassiveClock
}

// Check implements healthz.Checker. The served certificate has to be valid now and match the file. During a renewal the files may not
// form a pair, and the last good pair keeps serving. A certificate that the manager makes has no files.
func (s WebhookServing) Check(r *http.Request) error {
	served, err := s.servedCertificate(r.Context())
	if err != nil {
		return fmt.Errorf("the webhook does not respond: %w", err)
	}
	if now := s.Clock.Now(); now.Before(served.NotBefore) || now.After(served.NotAfter) {
		return fmt.Errorf("the webhook serves a certificate that is valid from %s to %s only", served.NotBefore, served.NotAfter)
	}
	pair, err := tls.LoadX509KeyPair(filepath.Join(s.CertDir, "tls.crt"), filepath.Join(s.CertDir, "tls.key"))
	if err != nil {
		return nil //nolint:nilerr // the last good pair still serves
	}
	if !bytes.Equal(pair.Certificate[0], served.Raw) {
		return errors.New("the webhook has not yet loaded the current certificate from disk")
	}
	return nil
}

// servedCertificate returns the certificate that this replica's own server presents, without verifying it.
func (s WebhookServing) servedCertificate(ctx context.Context) (*x509.Certificate, error) {
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}
	connection, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port)))
	if err != nil {
		return nil, err
	}
	defer func() { _ = connection.Close() }()
	return connection.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// A replica reads only the ValidatingWebhookConfiguration that its readiness depends on.
//
// +kubebuilder:rbac:groups=admissionregistration.k8s.io,resources=validatingwebhookconfigurations,verbs=get,resourceNames=kick

// WebhookTrust checks that the ValidatingWebhookConfiguration has the CA of the served certificate. If a replica were ready earlier, the
// API server would refuse the first policy with "unknown authority".
type WebhookTrust struct {
	Live          client.Reader
	Configuration string
	Port          int
	// succeeded is set once the check has passed. Taking a working replica out of service would not help, so the leader reports a
	// later fault as a failure instead.
	succeeded atomic.Bool
}

// Check implements healthz.Checker.
func (t *WebhookTrust) Check(r *http.Request) error {
	if t.succeeded.Load() {
		return nil
	}
	err := t.Verify(r.Context())
	t.succeeded.Store(err == nil)
	return err
}

// Verify is Check without the memory of an earlier success.
func (t *WebhookTrust) Verify(ctx context.Context) error {
	registered := &admissionv1.ValidatingWebhookConfiguration{}
	if err := t.Live.Get(ctx, types.NamespacedName{Name: t.Configuration}, registered); err != nil {
		return fmt.Errorf("read the ValidatingWebhookConfiguration: %w", err)
	}
	verified := map[tlsSettings]bool{}
	for _, hook := range registered.Webhooks {
		settings := tlsSettingsOf(hook.ClientConfig)
		if verified[settings] {
			continue
		}
		if err := t.handshake(ctx, settings); err != nil {
			return fmt.Errorf("the caBundle of webhook %s does not trust the webhook's certificate: %w", hook.Name, err)
		}
		verified[settings] = true
	}
	return nil
}

// tlsSettings say how the API server verifies the certificate of a webhook. Usually all of KICK's webhooks have the same settings.
type tlsSettings struct {
	caBundle, serverName string
}

func tlsSettingsOf(config admissionv1.WebhookClientConfig) tlsSettings {
	settings := tlsSettings{caBundle: string(config.CABundle)}
	if service := config.Service; service != nil {
		settings.serverName = service.Name + "." + service.Namespace + ".svc"
	}
	return settings
}

// handshake opens a connection to this replica the way the API server does for a webhook.
func (t *WebhookTrust) handshake(ctx context.Context, settings tlsSettings) error {
	rootCAs := x509.NewCertPool()
	if !rootCAs.AppendCertsFromPEM([]byte(settings.caBundle)) {
		return errors.New("it contains no CA certificate yet")
	}
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: rootCAs, ServerName: settings.serverName, MinVersion: tls.VersionTLS12}}
	connection, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort("localhost", strconv.Itoa(t.Port)))
	if err != nil {
		return err
	}
	return connection.Close()
}
