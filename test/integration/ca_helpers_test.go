//go:build cluster

package integration

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/test/testbed"
)

// testCA is a test's private CA.
type testCA struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// keyPair is a certificate and a key in PEM. The key may belong to another certificate.
type keyPair struct{ certificate, key []byte }

// existingSecret is the Secret from which the chart takes a certificate that cert-manager has not made.
const existingSecret = "from-elsewhere"

func newTestCA() testCA {
	GinkgoHelper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	Expect(err).NotTo(HaveOccurred())
	ca := testCA{key: key}
	ca.certificate = ca.sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "the CA of a test"}, NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}, key)
	return ca
}

// sign makes a certificate for a key. The first certificate that a CA signs is its own.
func (ca testCA) sign(template *x509.Certificate, key *ecdsa.PrivateKey) *x509.Certificate {
	GinkgoHelper()
	var err error
	template.NotBefore = time.Now().Add(-time.Hour)
	template.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 100))
	Expect(err).NotTo(HaveOccurred())
	parent := ca.certificate
	if parent == nil {
		parent = template
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), ca.key)
	Expect(err).NotTo(HaveOccurred())
	signed, err := x509.ParseCertificate(der)
	Expect(err).NotTo(HaveOccurred())
	return signed
}

// issue makes a certificate with a key of its own for the webhook of an installation.
func (ca testCA) issue(home string, valid time.Duration) keyPair {
	GinkgoHelper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	Expect(err).NotTo(HaveOccurred())
	certificate := ca.sign(&x509.Certificate{
		DNSNames: []string{release + "-webhook." + home + ".svc"}, NotAfter: time.Now().Add(valid),
	}, key)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	Expect(err).NotTo(HaveOccurred())
	return keyPair{
		certificate: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}),
		key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
	}
}

// bundle returns the CA's certificate in PEM.
func (ca testCA) bundle() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.certificate.Raw}))
}

// values returns the chart values for a certificate of the CA.
func (ca testCA) values() string {
	return "webhook: {existingSecret: " + existingSecret + ", caBundle: " + base64.StdEncoding.EncodeToString([]byte(ca.bundle())) + "}"
}

// leaf is the certificate.
func (p keyPair) leaf() *x509.Certificate {
	GinkgoHelper()
	block, _ := pem.Decode(p.certificate)
	certificate, err := x509.ParseCertificate(block.Bytes)
	Expect(err).NotTo(HaveOccurred())
	return certificate
}

func (p keyPair) secret(home string) *corev1.Secret {
	return &corev1.Secret{
		Namespace: home, Name: existingSecret,
		Type: corev1.SecretTypeTLS,
		Data: map[string][]byte{corev1.TLSCertKey: p.certificate, corev1.TLSPrivateKeyKey: p.key},
	}
}

// ownCertificate stores a webhook certificate from a private CA, and returns the chart values for it.
func ownCertificate(ctx context.Context, home string) string {
	GinkgoHelper()
	ca := newTestCA()
	create(ctx, ca.issue(home, 24*time.Hour).secret(home))
	return ca.values()
}

// partialRenewals are the states of a renewal that is half done.
var partialRenewals = map[string]func(old, next keyPair) keyPair{
	"the certificate comes before its key": func(old, next keyPair) keyPair { return keyPair{certificate: next.certificate, key: old.key} },
	"the key comes before its certificate": func(old, next keyPair) keyPair { return keyPair{certificate: old.certificate, key: next.key} },
	"the key is cut off":                   func(_, next keyPair) keyPair { return keyPair{certificate: next.certificate, key: next.key[:50]} },
}

// replacePair stores a certificate and a key, whether or not they belong together.
func replacePair(ctx context.Context, stored *corev1.Secret, p keyPair) {
	GinkgoHelper()
	change(ctx, stored, func(s *corev1.Secret) { s.Data = p.secret(s.Namespace).Data })
}

// keyPairErrors counts, for each Pod, how often it has found no valid key pair.
func keyPairErrors(ctx context.Context, pods []testbed.PodProcess) []int {
	GinkgoHelper()
	var errors []int
	for _, pod := range pods {
		errors = append(errors, total(scrape(ctx, pod), "certwatcher_read_certificate_errors_total"))
	}
	return errors
}

// servedByAll returns the certificate that each Pod serves, verified against the CA.
func servedByAll(ctx context.Context, pods []testbed.PodProcess, ca testCA) ([]*x509.Certificate, error) {
	var served []*x509.Certificate
	for _, pod := range pods {
		certificate, err := servedBy(ctx, pod, []string{ca.bundle()})
		if err != nil {
			return nil, err
		}
		served = append(served, certificate)
	}
	return served, nil
}

// waitSince waits until the time has passed since the beginning.
func waitSince(ctx context.Context, began time.Time, passed time.Duration) {
	GinkgoHelper()
	Eventually(func() time.Duration { return time.Since(began) }).WithContext(ctx).WithTimeout(passed + pollTimeout).
		Should(BeNumerically(">=", passed))
}
