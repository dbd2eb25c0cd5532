//go:build cluster

package integration

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/internal/loopback"
	"github.com/kick-dev/kick/test/testbed"
)

// The ports on which the manager serves in its Pod.
const (
	webhookPort = 9443
	healthPort  = 8081
)

// callInterval is the time between two calls of the webhook during a renewal.
const callInterval = 100 * time.Millisecond

// webhookCalls are dry runs of a policy, for which the API server calls the webhook. Each comes with a TLS handshake with every replica,
// because the API server keeps its connections, and a certificate only matters to a new connection.
type webhookCalls struct {
	end    context.CancelFunc
	ended  chan struct{}
	made   atomic.Int64
	failed []error
}

// startCalling calls the webhook until stop.
func startCalling(ctx context.Context, home, namespace string) *webhookCalls {
	GinkgoHelper()
	trusted := trustedCAs(ctx)
	running := kickPods(home)
	ctx, cancel := context.WithCancel(ctx)
	c := &webhookCalls{end: cancel, ended: make(chan struct{})}
	go func() {
		defer close(c.ended)
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(callInterval):
			}
			err := k8s.Create(ctx, selectAllPolicy(namespace), client.DryRunAll)
			for _, pod := range running {
				_, handshakeErr := servedBy(ctx, pod, trusted)
				err = errors.Join(err, handshakeErr)
			}
			if ctx.Err() != nil {
				return
			}
			c.made.Add(1)
			if err != nil {
				c.failed = append(c.failed, err)
			}
		}
	}()
	return c
}

// more waits for a number of further calls.
func (c *webhookCalls) more(ctx context.Context, calls int64) {
	GinkgoHelper()
	Eventually(c.made.Load).WithContext(ctx).Should(BeNumerically(">=", c.made.Load()+calls))
}

// stop returns the errors of the calls that failed.
func (c *webhookCalls) stop() []error {
	c.end()
	<-c.ended
	return c.failed
}

// renew has cert-manager renew the webhook's certificate, as `cmctl renew` does, and returns the new one.
func renew(ctx context.Context, home string) *x509.Certificate {
	GinkgoHelper()
	before := storedCertificate(ctx, home)
	certificate := &certmanagerv1.Certificate{Namespace: home, Name: release + "-webhook"}
	Eventually(func(g Gomega) {
		g.Expect(k8s.Get(ctx, client.ObjectKeyFromObject(certificate), certificate)).To(Succeed())
		certificate.Status.Conditions = append(certificate.Status.Conditions, certmanagerv1.CertificateCondition{
			Type: certmanagerv1.CertificateConditionIssuing, Status: "True", Reason: "ManuallyTriggered",
			LastTransitionTime: new(metav1.Now()),
		})
		g.Expect(k8s.Status().Update(ctx, certificate)).To(Succeed())
	}).WithContext(ctx).Should(Succeed())

	var renewed *x509.Certificate
	Eventually(func() *x509.Certificate {
		renewed = storedCertificate(ctx, home)
		return renewed
	}).WithContext(ctx).ShouldNot(Equal(before))
	return renewed
}

func storedCertificate(ctx context.Context, home string) *x509.Certificate {
	GinkgoHelper()
	stored := &corev1.Secret{}
	Expect(k8s.Get(ctx, client.ObjectKey{Namespace: home, Name: release + "-webhook-cert"}, stored)).To(Succeed())
	return keyPair{certificate: stored.Data[corev1.TLSCertKey]}.leaf()
}

// servedBy is the certificate that a Pod shows to an API server that trusts these CAs.
func servedBy(ctx context.Context, pod testbed.PodProcess, trusted []string) (*x509.Certificate, error) {
	authorities := x509.NewCertPool()
	for _, bundle := range trusted {
		authorities.AppendCertsFromPEM([]byte(bundle))
	}
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: authorities, ServerName: release + "-webhook." + pod.Namespace + ".svc"}}
	connection, err := dialer.DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", pod.Ports[webhookPort]))
	if err != nil {
		return nil, err
	}
	defer func() { _ = connection.Close() }()
	return connection.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// trustedCAs returns the CA bundles of the webhook registration.
func trustedCAs(ctx context.Context) []string {
	GinkgoHelper()
	registration := &admissionv1.ValidatingWebhookConfiguration{}
	Expect(k8s.Get(ctx, client.ObjectKey{Name: release}, registration)).To(Succeed())
	var bundles []string
	for _, hook := range registration.Webhooks {
		bundles = append(bundles, string(hook.ClientConfig.CABundle))
	}
	return bundles
}

// removeCABundles takes the CAs out of the registration of the webhooks.
func removeCABundles(ctx context.Context) {
	GinkgoHelper()
	registration := &admissionv1.ValidatingWebhookConfiguration{Name: release}
	change(ctx, registration, func(r *admissionv1.ValidatingWebhookConfiguration) {
		for i := range r.Webhooks {
			r.Webhooks[i].ClientConfig.CABundle = nil
		}
	})
}

// readinessChecks are the readiness checks of the only Pod, with their results.
func readinessChecks(ctx context.Context, home string) (string, error) {
	running, err := bed.Pods(home, kickSelector)
	if err != nil {
		return "", err
	}
	if len(running) != 1 {
		return "", fmt.Errorf("%d Pods, want one", len(running))
	}
	_, page, err := loopback.Get(ctx, "http://"+loopback.Address(running[0].Ports[healthPort])+"/readyz?verbose=1", nil)
	return page, err
}
